package peer

import (
	"context"
	"time"
)

// drainTime bounds how long a drain waits for Outbound.Drain.
const drainTime = 20 * time.Second

// drain is the state of a receiver's request to use up its credit (AMQP 1.0, 2.6.7). The sender
// first sends the messages that are waiting, then gives up the remaining credit and reports that
// in a flow frame. A drain ends when the credit is used up, or when Outbound.Drain returns.
//
// The credit cannot be given up at once. Messages wait at their source until there is credit, so
// a receiver that only gives credit together with a drain would never get a message.
type drain struct {
	ctx     context.Context    // of the current drain; nil if there is none
	cancel  context.CancelFunc // cancels ctx
	serving bool               // a goroutine is running serveDrains
	owed    bool               // the final flow frame waits behind the session's held frames
}

// startDrainLocked starts a drain, unless the link is already draining.
func (l *Link) startDrainLocked() {
	switch {
	case l.credit == 0 || !l.out.drains:
		l.finishDrainLocked()
	case l.out.drain.ctx == nil:
		l.out.drain.ctx, l.out.drain.cancel = context.WithTimeout(context.Background(), drainTime)
		if !l.out.drain.serving {
			l.out.drain.serving = true
			l.s.c.s.wg.Go(l.serveDrains)
		}
	}
}

// serveDrains calls Outbound.Drain for one drain after the other, so that a link never has more
// than one such goroutine.
func (l *Link) serveDrains() {
	c := l.s.c
	for {
		c.mu.Lock()
		ctx := l.out.drain.ctx
		l.out.drain.serving = ctx != nil
		c.unlock()
		if ctx == nil {
			return
		}
		l.out.sender.Drain(ctx, l)
		c.mu.Lock()
		if l.out.drain.ctx == ctx {
			l.finishDrainLocked()
			c.flushLocked()
			c.later(func() { l.out.sender.Drained(l) })
		}
		c.unlock()
	}
}

// cancelDrainLocked abandons the current drain without notifying the receiver.
func (l *Link) cancelDrainLocked() {
	if l.out.drain.ctx != nil {
		l.out.drain.cancel()
	}
	l.out.drain.ctx, l.out.drain.cancel, l.out.drain.owed = nil, nil, false
}

// finishDrainLocked gives up the remaining credit and notifies the receiver.
func (l *Link) finishDrainLocked() {
	l.cancelDrainLocked()
	l.count += l.credit
	l.credit = 0
	if len(l.s.held) > 0 { // the flow frame must not overtake the last message
		l.out.drain.owed, l.s.owesDrains = true, true
		return
	}
	l.reportLocked(true)
}

// finishOwedDrainsLocked finishes the drains that waited for the session's held frames.
func (s *session) finishOwedDrainsLocked() {
	s.owesDrains = false
	for _, l := range s.links {
		if l.out != nil && l.out.drain.owed {
			l.finishDrainLocked()
		}
	}
}
