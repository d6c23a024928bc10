package router

import (
	"slices"

	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/mqtttopic"
)

// inherit gives the connection the inherited queues of its stored session. The connection keeps its place
// in the queues that it knows. Router.mu must be held.
func (s *session) inherit(stored *state.Session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	known := s.inherited
	s.inherited = nil
	for _, q := range stored.Inherited {
		if i := slices.IndexFunc(known, func(k state.Queue) bool { return k.ID == q.ID }); i >= 0 {
			q = known[i]
		}
		q.Backlog = slices.Clone(q.Backlog)
		s.inherited = append(s.inherited, q)
	}
}

// unsentInheritedLocked is unsentLocked for each inherited queue, by its ID.
func (s *session) unsentInheritedLocked() map[int32]int64 {
	if len(s.inherited) == 0 {
		return nil
	}
	next := map[int32]int64{}
	for _, q := range s.inherited {
		if next[q.ID] = s.router.state.Position(); len(q.Backlog) > 0 {
			next[q.ID] = q.Backlog[0].From
		}
	}
	return next
}

// offerInheritedLocked is offerLocked for a message within the spans of an inherited queue.
func (s *session) offerInheritedLocked(b *batch, m *bus.Message, q *state.Queue) bool {
	if m.QoS == 0 || !mqtttopic.Match(q.Subscription.Pattern, m.Topic) {
		return true
	}
	d, taken := s.describe(b, m, []*state.Subscription{q.Subscription})
	return !taken || s.offerFromLocked(b, d, false, q.ID)
}

// offerFromLocked is offerLocked that also notes which queue the message comes from.
func (s *session) offerFromLocked(b *batch, d bus.Delivery, retained bool, queue int32) bool {
	n := len(s.inflight.list)
	offered := s.offerLocked(b, d, retained)
	if len(s.inflight.list) > n {
		s.inflight.list[n].Queue = queue
	}
	return offered
}
