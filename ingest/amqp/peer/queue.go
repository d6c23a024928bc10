package peer

import (
	"context"
	"sync"

	"github.com/gemello/gemello/ingest/amqp/codec"
)

// Queue keeps messages of a link until its peer takes them: while it has given no credit, or the
// connection has much to write.
type Queue struct {
	Link *Link
	Most int // bytes that may wait
	// Drain and Drained are like those of Outbound, for messages that wait elsewhere until the link
	// has credit. Both may be nil.
	Drain   func(ctx context.Context)
	Drained func()

	mu      sync.Mutex // guards the following
	waiting []Message
	bytes   int
	closed  bool
	emptied chan struct{} // closed when no message waits any more; nil unless a drain waits for that
}

// Give accepts the link. ready is called when the peer takes messages and none waits; it may be nil.
// Those that wait when the link ends are done without an outcome.
func (q *Queue) Give(ready, closed func()) bool {
	return q.Link.Give(Outbound{
		Ready: func() {
			if q.flush() && ready != nil {
				ready()
			}
		},
		Closed: func() {
			q.close()
			closed()
		},
		Drain:   q.drain,
		Drained: q.Drained,
	})
}

// drain waits until all waiting messages have been sent.
func (q *Queue) drain(ctx context.Context) {
	if q.Drain != nil {
		q.Drain(ctx)
	}
	q.mu.Lock()
	if len(q.waiting) == 0 {
		q.mu.Unlock()
		return
	}
	emptied := make(chan struct{})
	q.emptied = emptied
	q.mu.Unlock()
	select {
	case <-emptied:
	case <-ctx.Done():
	}
}

// Send sends a message, now or later. It is false when too much waits, or the link has ended.
func (q *Queue) Send(m Message) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed || q.bytes+len(m.Payload) > q.Most {
		return false
	}
	if len(q.waiting) > 0 || !q.Link.Send(m) {
		q.waiting = append(q.waiting, m)
		q.bytes += len(m.Payload)
	}
	return true
}

// waitingBytes returns the size of the messages that wait.
func (q *Queue) waitingBytes() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.bytes
}

// flush sends what can go, and reports whether that was all.
func (q *Queue) flush() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.waiting) > 0 && q.Link.Send(q.waiting[0]) {
		q.bytes -= len(q.waiting[0].Payload)
		q.waiting[0] = Message{}
		q.waiting = q.waiting[1:]
	}
	if len(q.waiting) == 0 && q.emptied != nil {
		close(q.emptied)
		q.emptied = nil
	}
	return len(q.waiting) == 0
}

func (q *Queue) close() {
	q.mu.Lock()
	left := q.waiting
	q.waiting, q.closed = nil, true
	q.mu.Unlock()
	for _, m := range left {
		if m.Done != nil {
			m.Done(codec.State{})
		}
	}
}
