package peer

import (
	"github.com/gemello/gemello/ingest/amqp/codec"
)

// linkState says how far a link has come.
type linkState uint8

const (
	asked    linkState = iota // the handler has not answered yet
	attached                  // messages may go
	detached                  // we have ended it; the peer's answer is awaited
	ended
)

// Link is one link that the peer began. All but Attach is guarded by the connection's lock.
type Link struct {
	// Attach is how the peer asked for it. Receiver is the peer's role: we send then.
	// It is nil after [Link.ForgetAttach].
	Attach *codec.Attach

	s         *session
	successor *codec.Attach // that waits for the handle of this detached link
	out       *sending      // nil if the peer sends

	handle uint32
	count  uint32 // deliveries so far
	// credit is how many more there may be: of the peer's, or given by it to us.
	credit uint32
	state  linkState

	// The peer sends. A connection has thousands of links, so a link keeps only these parts of its Inbound.
	receiver                   Receiver
	fullCredit, maxSize, slack uint32
	open                       uint32 // deliveries that are not settled
	part                       *part  // of a message that goes on in the next frame
}

// sending is the state of a link by which we send.
type sending struct {
	sender Sender
	early  *codec.Flow // that came before the link was accepted
	drain  drain
	drains bool // messages may be waiting for a drain
	waits  bool // Ready must be called once a message can be sent
	listed bool // the link is in Conn.waiting
}

// ForgetAttach frees the Attach of a link that has been answered. With its names and properties, the
// frame is several times as large as the link.
func (l *Link) ForgetAttach() {
	l.s.c.mu.Lock()
	defer l.s.c.mu.Unlock()
	if l.state != asked {
		l.Attach = nil
	}
}

// Conn is the connection that has the link.
func (l *Link) Conn() *Conn { return l.s.c }

// attach begins a link and asks the handler about it.
func (s *session) attach(a *codec.Attach) error {
	c := s.c
	c.mu.Lock()
	most := c.s.limits.Links
	if c.trust != nil {
		most = c.s.limits.Untrusted
	}
	switch old := s.links[a.Handle]; {
	case old != nil && old.state == detached && old.successor == nil:
		// go-amqp reuses a handle as soon as it has read our detach, so this attach can overtake its
		// answer. Until that answer, frames with the handle still belong to the old link.
		old.successor = a
		c.unlock()
		return nil
	case old != nil:
		s.failLocked(Errorf(HandleInUse, "handle %d is already in use by another link", a.Handle))
		c.unlock()
		return nil
	case a.Handle > maxHandle:
		c.unlock()
		return Errorf(Framing, "link handle %d exceeds the maximum of %d", a.Handle, maxHandle)
	case c.links >= most:
		c.unlock()
		return Errorf(LimitExceeded, "this AMQP connection has reached its limit of %d links", most)
	}
	l := &Link{Attach: a, s: s, handle: a.Handle}
	if a.Receiver {
		l.out = new(sending)
	}
	if s.links == nil {
		s.links = make(map[uint32]*Link)
	}
	s.links[a.Handle] = l
	c.links++
	c.unlock()
	c.handler.Attach(l)
	return nil
}

// answerLocked sends our side of the attach. It confirms the peer's settle modes, because clients
// such as go-amqp fail a link that gets other modes than they asked for. In either mode we settle
// a received message together with its outcome: uamqp asks for the mode "second", but ignores
// outcomes that are not settled.
func (l *Link) answerLocked(a codec.Attach) {
	a.Name, a.Handle, a.Receiver = l.Attach.Name, l.handle, !l.Attach.Receiver
	a.SendSettleMode, a.ReceiveSettleMode = l.Attach.SendSettleMode, l.Attach.ReceiveSettleMode
	l.s.c.frameLocked(l.s.channel, &a)
}

// Take accepts a link by which the peer sends. It is false when the link has ended.
func (l *Link) Take(in Inbound) bool {
	c := l.s.c
	c.mu.Lock()
	defer c.unlock()
	if l.state != asked || l.out != nil {
		return false
	}
	if l.state, l.receiver = attached, in.Receiver; l.receiver == nil {
		l.receiver = inboundFuncs{in.Take, in.Closed}
	}
	l.fullCredit, l.maxSize, l.slack = uint32(in.Credit), uint32(in.MaxSize), uint32(in.Slack)
	l.answerLocked(codec.Attach{Source: l.Attach.Source, Target: l.Attach.Target, MaxMessageSize: uint64(in.MaxSize), Properties: in.Properties})
	l.count = l.Attach.InitialDeliveryCount
	l.creditLocked()
	c.flushLocked()
	return true
}

// Give accepts a link by which we send. It is false when the link has ended.
func (l *Link) Give(out Outbound) bool {
	return l.give(outboundFuncs{out}, out.Drain != nil, codec.Attach{OfferedCapabilities: out.Capabilities, Properties: out.Properties})
}

func (l *Link) give(sender Sender, drains bool, answer codec.Attach) bool {
	c := l.s.c
	c.mu.Lock()
	defer c.unlock()
	if l.state != asked || l.out == nil {
		return false
	}
	l.state, l.out.sender, l.out.drains = attached, sender, drains
	l.waitLocked()
	answer.Source, answer.Target = l.Attach.Source, l.Attach.Target
	l.answerLocked(answer)
	if l.out.early != nil {
		l.flowLocked(l.out.early)
		l.out.early = nil
		c.wakeLocked()
	}
	c.flushLocked()
	return true
}

// Refuse answers that there is no such link.
func (l *Link) Refuse(e *codec.Error) {
	c := l.s.c
	c.mu.Lock()
	defer c.unlock()
	if l.state == asked {
		l.refuseLocked(e)
	}
}

func (l *Link) refuseLocked(e *codec.Error) {
	a := codec.Attach{Source: l.Attach.Source, Target: l.Attach.Target}
	if l.Attach.Receiver { // the end that is ours is missing
		a.Source = nil
	} else {
		a.Target = nil
	}
	l.answerLocked(a)
	l.detachLocked(e)
}

// End ends a link, or refuses one that has no answer yet.
func (l *Link) End(e *codec.Error) {
	c := l.s.c
	c.mu.Lock()
	defer c.unlock()
	switch l.state {
	case asked:
		l.refuseLocked(e)
	case attached:
		l.detachLocked(e)
	}
}

// EndSession ends the link's session for a reason, unless it has other links than those that mine
// names. It is false then. A session that a client has for one device ends as a whole: Azure's SDK
// for Java begins it anew after the first link that ends, and breaks the connection of all its
// devices if it hears more of the old one.
func (l *Link) EndSession(mine func(*Link) bool, e *codec.Error) bool {
	c, s := l.s.c, l.s
	c.mu.Lock()
	defer c.unlock()
	if s.ended || c.sessions[s.channel] != s {
		return true
	}
	for _, other := range s.links {
		if (other.state == asked || other.state == attached) && !mine(other) {
			return false
		}
	}
	s.failLocked(e)
	return true
}

func (l *Link) detachLocked(e *codec.Error) {
	l.s.c.reportAcceptedLocked()
	l.endLocked()
	l.state = detached
	l.s.c.frameLocked(l.s.channel, &codec.Detach{Handle: l.handle, Closed: true, Error: e})
	l.s.c.flushLocked()
}

// detach takes the peer's detach, and then the attach that has waited for the handle, if there is one.
func (s *session) detach(d *codec.Detach) error {
	s.c.mu.Lock()
	successor := s.detachLocked(d)
	s.c.flushLocked()
	s.c.unlock()
	if successor == nil {
		return nil
	}
	return s.attach(successor)
}

// detachLocked ends a link, or takes the answer to our detach. It returns the link's successor.
func (s *session) detachLocked(d *codec.Detach) *codec.Attach {
	l := s.links[d.Handle]
	if l == nil {
		return nil
	}
	delete(s.links, d.Handle)
	s.c.links--
	if l.state != detached {
		l.endLocked()
		s.c.frameLocked(s.channel, &codec.Detach{Handle: d.Handle, Closed: d.Closed})
	}
	l.state = ended
	return l.successor
}

// endLocked tells whom it concerns that no more messages go.
func (l *Link) endLocked() {
	if l.state != attached {
		if l.state == asked {
			l.state = ended
		}
		return
	}
	l.state = ended
	l.takePartLocked()
	if l.out == nil {
		l.s.c.later(func() { l.receiver.Closed(l) })
		return
	}
	l.cancelDrainLocked()
	for id, m := range l.s.sent {
		if m.link != l {
			continue
		}
		delete(l.s.sent, id)
		l.s.c.later(func() { m.done(codec.State{}) })
	}
	l.s.c.later(func() { l.out.sender.Closed(l) })
}
