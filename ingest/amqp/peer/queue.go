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
	// Pooled says that the waiting bytes also count toward a limit for the whole server. That suits
	// twins, of which a client can request any amount with a few bytes.
	Pooled bool

	owner Sender

	mu      sync.Mutex // guards the following
	waiting []Message
	bytes   int
	closed  bool
	emptied chan struct{} // closed when no message waits any more; nil unless a drain waits for that
}

// Give accepts the link, and reports false if the link has ended. The owner's Ready is called when the
// peer takes messages and none waits. Its Drain is for messages that wait elsewhere until the link has
// credit. Messages that wait here when the link ends are done without an outcome.
func (q *Queue) Give(owner Sender) bool {
	q.owner = owner
	given := q.Link.give(queueSender{q}, true, codec.Attach{})
	if !given {
		q.close()
	}
	return given
}

// queueSender is a queue as its link sees it.
type queueSender struct{ q *Queue }

func (s queueSender) Ready(l *Link) {
	if s.q.flush() {
		s.q.owner.Ready(l)
	}
}

func (s queueSender) Closed(l *Link) {
	s.q.close()
	s.q.owner.Closed(l)
}

func (s queueSender) Drained(l *Link) { s.q.owner.Drained(l) }

// Drain waits until all waiting messages have been sent.
func (s queueSender) Drain(ctx context.Context, l *Link) {
	q := s.q
	q.owner.Drain(ctx, l)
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

// Send sends a message, now or later. It is false when the link has ended, or when too much waits
// in this queue or in the client's share of the pool.
func (q *Queue) Send(m Message) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed || q.bytes+len(m.Payload) > q.Most {
		return false
	}
	if len(q.waiting) > 0 || !q.Link.Send(m) {
		if !q.count(len(m.Payload) + queuedOverhead) {
			return false
		}
		q.waiting = append(q.waiting, m)
		q.bytes += len(m.Payload)
	}
	return true
}

func (q *Queue) count(bytes int) bool { return !q.Pooled || q.Link.Conn().countQueued(bytes) }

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
		q.count(-len(q.waiting[0].Payload) - queuedOverhead)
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
		q.count(-len(m.Payload) - queuedOverhead)
		if m.Done != nil {
			m.Done(codec.State{})
		}
	}
}
