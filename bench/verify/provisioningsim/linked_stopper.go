package provisioningsim

import (
	"context"
	"sync"
)

// The two moments of a step at which the node can be killed.
const (
	before = "before" // the hub has not seen the request
	after  = "after"  // the hub has carried out the request, and the node has not seen the response
)

// stopper holds moves at the steps where the provisioning node is to be killed. Holding many moves and
// then killing the node once is the same for each move as a kill of its own, and needs far fewer restarts.
type stopper struct {
	mu       sync.Mutex
	moves    map[string]*stoppedMove // nil between rounds
	released chan struct{}           // closed when the round ends
}

// stoppedMove is a move during one round.
type stoppedMove struct {
	*move
	cancel context.CancelFunc // makes the device stop polling
}

// watch adds a move to the round, which begins with the first move. cancel is called when the move is held.
func (s *stopper) watch(m *move, cancel context.CancelFunc) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.moves == nil {
		s.moves, s.released = map[string]*stoppedMove{}, make(chan struct{})
	}
	m.heldAt, s.moves[m.id] = "", &stoppedMove{m, cancel}
}

// hold blocks until the round ends if the device's move is to stop at this moment, or has stopped already.
// It reports whether it has blocked.
func (s *stopper) hold(id string, q *hubRequest, moment string) bool {
	s.mu.Lock()
	m, released := s.moves[id], s.released
	held := m != nil && m.reach(q, moment)
	s.mu.Unlock()
	if held {
		m.cancel()
		<-released
	}
	return held
}

// held returns the moves of the round that are being held.
func (s *stopper) held(all []*move) (held []*move) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range all {
		if s.moves[m.id] != nil && m.heldAt != "" {
			held = append(held, m)
		}
	}
	return held
}

// release ends the round.
func (s *stopper) release() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.moves != nil {
		close(s.released)
		s.moves = nil
	}
}
