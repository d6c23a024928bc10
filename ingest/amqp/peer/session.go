package peer

import (
	"github.com/gemello/gemello/ingest/amqp/codec"
)

// maxHandle bounds the links of one session. One session may have all links of its connection, because
// an edge gateway attaches the links of all its children to the same session.
const maxHandle = 8191

// session is what the peer began on a channel. Ours has the same number, and links have
// the same handles on both sides.
//
// Frames with messages are counted on both sides: who sends may have so many under way as
// the other's window has room for. Deliveries are numbered by who sends them.
type session struct {
	c       *Conn
	channel uint16
	links   map[uint32]*Link // nil before the first
	ended   bool             // if by us, what comes until the peer's end was sent before it knew

	// The peer sends.
	nextIncoming uint32 // number of its next frame with a message
	incoming     uint32 // how many of them it may send before it is told of more room
	first, last  uint32 // deliveries that were accepted and of which it wasn't told
	accepted     bool   // there are such

	// We send.
	owesDrains   bool // a link's drain waits for the held frames
	nextOutgoing uint32
	outgoing     uint32 // frames with messages that the peer has room for
	nextDelivery uint32
	sent         map[uint32]sent // that the peer hasn't settled; nil before the first
	held         [][]byte        // frames of a message that found no room in the window
}

// sent is a message whose outcome is awaited.
type sent struct {
	link *Link
	done func(codec.State)
}

func newSession(c *Conn, channel uint16, b *codec.Begin) *session {
	return &session{
		c: c, channel: channel, nextIncoming: b.NextOutgoingID, incoming: incomingWindow, outgoing: b.IncomingWindow,
	}
}

// frame acts on a frame of the session. The error ends the connection.
func (s *session) frame(body codec.Body) error {
	switch f := body.(type) {
	case *codec.Transfer:
		return s.transfer(f)
	case *codec.Attach:
		return s.attach(f)
	case *codec.Detach:
		return s.detach(f)
	}
	s.c.mu.Lock()
	defer s.c.unlock()
	switch f := body.(type) {
	case *codec.Flow:
		s.flowLocked(f)
	case *codec.Disposition:
		s.dispositionLocked(f)
	case *codec.End:
		s.closeLocked()
		s.ended = true
		delete(s.c.sessions, s.channel)
		s.c.frameLocked(s.channel, &codec.End{})
	}
	s.c.flushLocked()
	return nil
}

// failLocked ends the session for a fault of the peer. Its channel is free again after the peer's end.
func (s *session) failLocked(e *codec.Error) {
	s.c.reportAcceptedLocked()
	s.closeLocked()
	s.ended = true
	s.c.frameLocked(s.channel, &codec.End{Error: e})
	s.c.flushLocked()
}

// partLocked tells the peer that the session ends with its connection. Azure's SDK for Node waits
// 45 s for that, and then fails with an error that nobody can catch. It takes up again what the
// application listens for after amqp:link:detach-forced, and not after amqp:connection:forced.
func (s *session) partLocked(e *codec.Error) {
	if s.ended {
		return
	}
	s.settleLocked()
	if e.Condition == ConnectionForced {
		e = Errorf(DetachForced, "%s", e.Description)
	}
	s.c.frameLocked(s.channel, &codec.End{Error: e})
}

// closeLocked ends all links.
func (s *session) closeLocked() {
	for _, l := range s.links {
		l.endLocked()
	}
	s.c.links -= len(s.links)
	clear(s.links)
}

// flowLocked takes the peer's credit and window.
func (s *session) flowLocked(f *codec.Flow) {
	next := uint32(0) // what we began with, if it has not seen our begin yet
	if f.NextIncomingID != nil {
		next = *f.NextIncomingID
	}
	s.outgoing = remaining(f.IncomingWindow, next, s.nextOutgoing)
	for len(s.held) > 0 && s.outgoing > 0 {
		s.c.out = append(s.c.out, s.held[0]...)
		s.held = s.held[1:]
		s.countOutgoing()
		if len(s.held) == 0 && s.owesDrains {
			s.finishOwedDrainsLocked()
		}
	}
	if f.Handle == nil {
		if f.Echo {
			s.c.frameLocked(s.channel, s.state())
		}
		s.c.wakeLocked()
		return
	}
	switch l := s.links[*f.Handle]; {
	case l == nil:
	case l.state == attached:
		l.flowLocked(f)
	case l.state == asked && l.out != nil: // clients may give credit together with their attach
		l.out.early = f
	}
	s.c.wakeLocked()
}

func (s *session) countOutgoing() {
	s.nextOutgoing++
	s.outgoing--
}

// state is a flow of the session alone; it opens the window again.
func (s *session) state() *codec.Flow {
	s.incoming = incomingWindow
	next := s.nextIncoming
	return &codec.Flow{NextIncomingID: &next, IncomingWindow: incomingWindow, NextOutgoingID: s.nextOutgoing, OutgoingWindow: incomingWindow}
}

// countIncomingLocked takes note of a frame with a message; ok is false when the peer had no room.
func (s *session) countIncomingLocked() (ok bool) {
	if s.incoming == 0 {
		return false
	}
	s.nextIncoming++
	if s.incoming--; s.incoming < incomingWindow/2 {
		s.c.frameLocked(s.channel, s.state())
		s.c.flushLocked()
	}
	return true
}

// acceptLocked notes that a delivery was accepted. Neighbours are told together when the next
// frames leave.
func (s *session) acceptLocked(id uint32) {
	if s.accepted && id == s.last+1 {
		s.last = id
		return
	}
	if !s.accepted {
		s.c.accepting = append(s.c.accepting, s)
	}
	s.settleLocked()
	s.first, s.last, s.accepted = id, id, true
}

// settleLocked tells the peer which deliveries were accepted.
func (s *session) settleLocked() {
	if !s.accepted || s.ended {
		return
	}
	s.accepted = false
	s.c.makeRoomLocked(transferOverhead)
	s.c.frameLocked(s.channel, &codec.Disposition{Receiver: true, First: s.first, Last: s.last, Settled: true, State: codec.State{Outcome: codec.Accepted}})
}

// dispositionLocked takes the outcomes of messages that we sent.
func (s *session) dispositionLocked(d *codec.Disposition) {
	if !d.Receiver || d.State.Outcome <= codec.Received && !d.Settled {
		return
	}
	settle := func(id uint32) {
		m, ok := s.sent[id]
		if !ok {
			return
		}
		delete(s.sent, id)
		s.c.later(func() { m.done(d.State) })
	}
	if n := d.Last - d.First; n < uint32(len(s.sent)) {
		for id := d.First; ; id++ {
			settle(id)
			if id == d.Last {
				break
			}
		}
	} else { // a range without end costs no more than what there is
		for id := range s.sent {
			if id-d.First <= n {
				settle(id)
			}
		}
	}
	if !d.Settled { // Azure says so that it has taken the outcome, whichever; to its SDKs for .NET all else is a failure
		s.c.frameLocked(s.channel, &codec.Disposition{First: d.First, Last: d.Last, Settled: true, State: codec.State{Outcome: codec.Accepted}})
	}
}
