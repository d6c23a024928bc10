package peer

import (
	"crypto/rand"
	"encoding/binary"

	"github.com/gemello/gemello/ingest/amqp/codec"
)

// flowLocked takes the peer's state of the link, with credit if we are to send.
func (l *Link) flowLocked(f *codec.Flow) {
	if l.out != nil {
		l.credit = remaining(f.LinkCredit, f.DeliveryCount, l.count)
		if l.out.waits {
			l.waitLocked()
		}
		if f.Drain {
			l.startDrainLocked() // the end of the drain also answers an echo
			return
		}
		l.cancelDrainLocked()
	}
	if f.Echo || f.Drain {
		l.reportLocked(f.Drain)
	}
}

// reportLocked sends our state of the link to the peer.
func (l *Link) reportLocked(drain bool) {
	f := l.s.state()
	f.Handle, f.DeliveryCount, f.LinkCredit, f.Drain = &l.handle, l.count, l.credit, drain
	l.s.c.frameLocked(l.s.channel, f)
}

// remaining is what is left of a window or credit that the peer granted when it had seen so many of
// what we have sent. The two counts wrap around; a grant does not, and may take all 32 bits.
func remaining(granted, seen, sent uint32) uint32 {
	underWay := uint32(max(0, int32(sent-seen)))
	return granted - min(granted, underWay)
}

// canSendLocked reports whether a message of that size can go.
func (l *Link) canSendLocked(size int) bool {
	return l.state == attached && l.credit > 0 && l.s.outgoing > 0 && len(l.s.held) == 0 && l.s.c.roomLocked(size) && !l.s.c.closing
}

// Credit is how many messages the peer would take now.
func (l *Link) Credit() int {
	c := l.s.c
	c.mu.Lock()
	defer c.unlock()
	if l.state != attached {
		return 0
	}
	return int(l.credit)
}

// Send sends a message. It is false when the peer has given no credit, does not read, or
// the link has ended: Ready is called when it can be tried again.
func (l *Link) Send(m Message) bool {
	c, s := l.s.c, l.s
	c.mu.Lock()
	defer c.unlock()
	if !l.canSendLocked(len(m.Payload)) {
		l.waitLocked()
		return false
	}
	id := s.nextDelivery
	s.nextDelivery++
	l.credit--
	l.count++
	switch {
	case m.Done == nil: // nothing is kept of it: readers of events may never settle
	case m.Settled:
		c.later(func() { m.Done(codec.State{Outcome: codec.Accepted}) })
	default:
		if s.sent == nil {
			s.sent = make(map[uint32]sent)
		}
		s.sent[id] = sent{l, m.Done}
	}
	c.reportAcceptedLocked()
	c.makeRoomLocked(len(m.Payload) + transferOverhead)
	l.splitLocked(id, m)
	if l.credit == 0 && l.out.drain.ctx != nil {
		l.finishDrainLocked()
	}
	c.flushLocked()
	return true
}

// transferOverhead is the most that a frame has beside its part of the payload.
const transferOverhead = 64

// deliveryTag names a message within its link. Azure's SDKs for .NET make the lock token of a command
// or a notice from it: it has to have the 16 bytes of a UUID, and not come again on a later link.
func deliveryTag(id uint32, m *Message) []byte {
	if m.Done == nil {
		return binary.BigEndian.AppendUint32(nil, id)
	}
	var tag codec.UUID
	rand.Read(tag[:])
	return tag[:]
}

// splitLocked queues a message in frames that the peer takes. What its window has no room for
// is held until it says that there is.
func (l *Link) splitLocked(id uint32, m Message) {
	s, c := l.s, l.s.c
	t := codec.Transfer{Handle: l.handle, DeliveryID: &id, DeliveryTag: deliveryTag(id, &m), Settled: m.Settled}
	for left := m.Payload; ; {
		n := min(len(left), c.maxFrame-transferOverhead)
		t.Payload, left = left[:n], left[n:]
		t.More = len(left) > 0
		if s.outgoing > 0 && len(s.held) == 0 {
			s.countOutgoing()
			c.frameLocked(s.channel, &t)
		} else {
			b, at := codec.BeginFrame(nil, codec.FrameAMQP, s.channel)
			s.held = append(s.held, codec.EndFrame(t.Append(b), at))
		}
		if !t.More {
			return
		}
		t.DeliveryID, t.DeliveryTag = nil, nil
	}
}

// Wake has Ready called when a message can be sent, at once if that is now.
func (l *Link) Wake() {
	c := l.s.c
	c.mu.Lock()
	defer c.unlock()
	l.waitLocked()
	c.wakeLocked()
}

// waitLocked arranges for Ready to be called when a message can be sent. Every write visits the links
// in Conn.waiting, so a link without credit joins them only when its credit arrives.
func (l *Link) waitLocked() {
	if l.state != attached {
		return
	}
	l.out.waits = true
	if l.credit > 0 && !l.out.listed {
		l.out.listed = true
		l.s.c.waiting = append(l.s.c.waiting, l)
	}
}
