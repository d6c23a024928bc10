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
	case l.credit == 0 || l.outbound.Drain == nil:
		l.finishDrainLocked()
	case l.drain.ctx == nil:
		l.drain.ctx, l.drain.cancel = context.WithTimeout(context.Background(), drainTime)
		if !l.drain.serving {
			l.drain.serving = true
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
		ctx := l.drain.ctx
		l.drain.serving = ctx != nil
		c.unlock()
		if ctx == nil {
			return
		}
		l.outbound.Drain(ctx)
		c.mu.Lock()
		if l.drain.ctx == ctx {
			l.finishDrainLocked()
			c.flushLocked()
			c.later(l.outbound.Drained)
		}
		c.unlock()
	}
}

// cancelDrainLocked abandons the current drain without notifying the receiver.
func (l *Link) cancelDrainLocked() {
	if l.drain.ctx != nil {
		l.drain.cancel()
	}
	l.drain.ctx, l.drain.cancel, l.drain.owed = nil, nil, false
}

// finishDrainLocked gives up the remaining credit and notifies the receiver.
func (l *Link) finishDrainLocked() {
	l.cancelDrainLocked()
	l.count += l.credit
	l.credit = 0
	if len(l.s.held) > 0 { // the flow frame must not overtake the last message
		l.drain.owed = true
		return
	}
	l.reportLocked(true)
}

// finishOwedDrainsLocked finishes the drains that waited for the session's held frames.
func (s *session) finishOwedDrainsLocked() {
	for _, l := range s.links {
		if l.drain.owed {
			l.finishDrainLocked()
		}
	}
}
