package peer

import "github.com/gemello/gemello/ingest/amqp/codec"

// Delivery is a message of the peer. Payload is the handler's until Take returns.
type Delivery struct {
	Payload []byte // as codec.ReadMessage reads it
	Format  uint32

	link    *Link
	id      uint32
	size    int
	settled bool
}

// part is what has come of a message.
type part struct {
	payload []byte
	id      uint32
	format  uint32
	settled bool
}

// transfer takes a frame with a message or a part of one. It waits while the handler has too
// much to do: the connection is not read then, and its peer slows down.
func (s *session) transfer(t *codec.Transfer) error {
	c := s.c
	c.mu.Lock()
	l := s.links[t.Handle]
	switch {
	case !s.countIncomingLocked():
		s.failLocked(Errorf(WindowViolation, "the client sent more transfer frames than the session window allows"))
		c.unlock()
		return nil
	case l == nil || l.out != nil:
		s.failLocked(Errorf(UnattachedHandle, "handle %d is not a link that accepts messages", t.Handle))
		c.unlock()
		return nil
	case l.state != attached: // it does not know yet
		c.unlock()
		return nil
	}
	d, whole := l.joinLocked(t)
	defer c.holdLess(c.unfinished) // the message, if it is whole, has been taken by then
	if !whole {
		c.unlock()
		return nil
	}
	for c.unsettled > c.s.limits.Unsettled && !c.closing {
		c.space.Wait()
	}
	c.unsettled += d.size
	c.unlock()
	c.handling = d.size
	l.receiver.Take(d)
	return nil
}

// joinLocked puts a frame to those before it. whole is true with the last one.
func (l *Link) joinLocked(t *codec.Transfer) (d Delivery, whole bool) {
	c := l.s.c
	p, begun := l.takePartLocked()
	if !begun {
		switch {
		case t.DeliveryID == nil:
			l.detachLocked(Errorf(Framing, "the AMQP transfer has no delivery ID"))
			return d, false
		case l.credit == 0:
			l.detachLocked(Errorf(TransferLimit, "the client sent a message without link credit"))
			return d, false
		}
		l.credit--
		l.count++
		p = part{id: *t.DeliveryID, format: t.MessageFormat}
	}
	p.settled = p.settled || t.Settled
	switch size := len(p.payload) + len(t.Payload); {
	case t.Aborted:
		l.creditLocked()
		c.flushLocked()
	case l.maxSize > 0 && size > int(l.maxSize+l.slack):
		l.detachLocked(Errorf(TooLarge, "the message is larger than the limit of %d bytes", l.maxSize))
	case t.More && c.unfinished+size > c.s.limits.Unfinished:
		l.detachLocked(Errorf(LimitExceeded, "the partly sent messages on this connection exceed %d bytes; finish sending some messages before starting others", c.s.limits.Unfinished))
	case !l.holdLocked(c.unfinished + size):
	case t.More:
		p.payload = append(p.payload, t.Payload...)
		l.part = new(p)
		c.unfinished += size
	default:
		d = Delivery{Payload: t.Payload, Format: p.format, link: l, id: p.id, size: size, settled: p.settled}
		if begun {
			p.payload = append(p.payload, t.Payload...)
			d.Payload = p.payload
		}
		l.open++
		return d, true
	}
	return d, false
}

// takePartLocked takes from the link what has come of its unfinished message, if it has one.
func (l *Link) takePartLocked() (p part, ok bool) {
	if l.part == nil {
		return p, false
	}
	p, l.part = *l.part, nil
	l.s.c.unfinished -= len(p.payload)
	return p, true
}

// Settle tells the peer what became of a message, from any goroutine, once. The outcome reaches the
// peer before any message that is sent later, so settle a request before you answer it.
func (d Delivery) Settle(state codec.State) {
	l := d.link
	c := l.s.c
	c.mu.Lock()
	defer c.unlock()
	c.unsettled -= d.size
	c.space.Signal()
	l.open--
	if l.s.ended || c.sessions[l.s.channel] != l.s {
		return
	}
	switch {
	case d.settled:
	case state.Outcome == codec.Accepted:
		l.s.acceptLocked(d.id)
	default:
		c.frameLocked(l.s.channel, &codec.Disposition{Receiver: true, First: d.id, Last: d.id, Settled: true, State: state})
	}
	if l.state == attached {
		l.creditLocked()
	}
	c.flushLocked()
}

// creditLocked gives the peer credit anew when half of it is used up.
func (l *Link) creditLocked() {
	full := l.fullCredit
	if l.open >= full || l.credit > full/2 {
		return
	}
	l.credit = full - l.open
	f := l.s.state()
	f.Handle, f.DeliveryCount, f.LinkCredit = &l.handle, l.count, l.credit
	l.s.c.frameLocked(l.s.channel, f)
}
