package router

import "sync"

// readyQueue lists the sessions that may have something to send, each at most once. A few goroutines
// serve them in turn, so a subscriber needs no goroutine, and a long backlog holds up nobody else.
type readyQueue struct {
	mu       sync.Mutex // guards the following; no other lock is taken under it
	wake     sync.Cond
	sessions []*session
	closed   bool
}

// wake gives the session a turn to deliver.
func (s *session) wake() {
	if s.queued.Swap(true) {
		return
	}
	q := &s.router.ready
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.closed {
		q.sessions = append(q.sessions, s)
		q.wake.Signal()
	}
}

// take waits for a session, and returns nil when the queue is closed.
func (q *readyQueue) take() *session {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.sessions) == 0 && !q.closed {
		q.wake.Wait()
	}
	if q.closed {
		return nil
	}
	s := q.sessions[0]
	q.sessions[0] = nil
	q.sessions = q.sessions[1:]
	return s
}

func (q *readyQueue) close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.closed, q.sessions = true, nil
	q.wake.Broadcast()
}

// deliverAll serves sessions until the queue is closed.
func (r *Router) deliverAll() {
	var b batch
	for s := r.ready.take(); s != nil; s = r.ready.take() {
		s.queued.Store(false)
		s.deliver(&b, chunk{})
	}
}
