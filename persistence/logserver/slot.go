package logserver

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gemello/gemello/internal/invariants"
	"github.com/gemello/gemello/internal/pause"
)

// slot is the place of a request in the order of responses. Who serves the request
// sets size, last and release before it finishes the slot, and does not touch it after.
type slot struct {
	conn          *conn
	correlationID int32
	pipelined     bool
	size          int      // about, of the response; 0 is small
	last          bool     // the connection ends after the response
	release       []func() // called when the response is written or dropped

	resp     kmsg.Response // guarded by the connection's mu until finished
	finished bool          // and this always
}

// finish gives the slot its response; nil sends none. Any goroutine may call it, once,
// and is not held up by a client that does not read.
func (s *slot) finish(resp kmsg.Response) {
	c := s.conn
	c.mu.Lock()
	if s.finished {
		c.mu.Unlock()
		invariants.Check(false, "Kafka request %d was answered twice", s.correlationID)
		return
	}
	s.resp, s.finished = resp, true
	if s.pipelined {
		c.produces--
		pause.Wake(c.room)
	}
	head := len(c.queue) > 0 && c.queue[0] == s
	gone := c.closed
	c.mu.Unlock()
	if gone {
		// Nobody writes any more.
		s.drop()
	} else if head {
		pause.Wake(c.wake)
	}
}

// onDone has f called when the response is written, or dropped because the
// connection has ended. It must be called before finish.
func (s *slot) onDone(f func()) {
	if f != nil {
		s.release = append(s.release, f)
	}
}

// drop gives back what the slot held.
func (s *slot) drop() {
	for _, f := range s.release {
		f()
	}
	s.release, s.resp = nil, nil
}
