package state

import (
	"cmp"
	"slices"
)

// Queue holds the messages that a member of a share group has inherited from a member that has left.
//
// Adding the offsets to the heir's own backlog would not do. The heir has passed them already, and would
// get its own messages among them again.
type Queue struct {
	ID int32 `json:"id"` // counts the queues that the session has inherited, from 1
	// Subscription has the heir's options, and the turns of the member that has left.
	Subscription *Subscription `json:"subscription"`
	Backlog      Spans         `json:"backlog,omitempty"`
}

// maxInherited is the number of queues at which a session begins to merge the queues of the same share group.
const maxInherited = 32

// unacknowledged returns a queue's backlog with its messages in flight. The session's own queue has the ID
// 0. A delivery with QoS 2 that has begun must not go to another client [MQTT-4.8.2-5].
func (s *Session) unacknowledged(id int32, backlog Spans) Spans {
	return backlog.Union(spansOf(s.Inflight, func(f Inflight) bool { return f.Queue == id && f.QoS == 1 }), maxBacklogSpans)
}

// advanceInherited moves the inherited queues to the offsets in next, and deletes those that are done.
func (s *Session) advanceInherited(next map[int32]int64) {
	for i := range s.Inherited {
		q := &s.Inherited[i]
		q.Backlog = q.Backlog.From(next[q.ID])
	}
	s.Inherited = slices.DeleteFunc(s.Inherited, func(q Queue) bool {
		return len(q.Backlog) == 0 && !slices.ContainsFunc(s.Inflight, func(f Inflight) bool { return f.Queue == q.ID })
	})
}

// bequeathAll passes on the shared messages of a session that ends.
func (s *State) bequeathAll(session *Session) {
	for _, q := range session.Inherited {
		s.bequeath(session, q.Subscription, session.unacknowledged(q.ID, q.Backlog))
	}
	session.Inherited = nil
	backlog := session.unacknowledged(0, session.Backlog)
	for _, filter := range session.filters() {
		s.bequeath(session, session.Subscriptions[filter], backlog)
	}
}

// bequeath gives the messages that a shared subscription takes from a backlog to another member of its
// group. It does nothing for any other subscription, or for nil.
func (s *State) bequeath(from *Session, sub *Subscription, backlog Spans) {
	if !s.upgraded || sub == nil || sub.Group == "" || len(backlog) == 0 {
		return
	}
	heir := s.heirOf(from, sub.Text)
	if heir == nil {
		return
	}
	taken := *sub
	taken.Filter = heir.Subscriptions[sub.Text].Filter
	heir.LastQueue++
	q := Queue{ID: heir.LastQueue, Subscription: &taken, Backlog: slices.Clone(backlog)}
	if len(heir.Inherited) >= maxInherited || !s.sessionBytes.allows(heir.Who(), sub.Size(), s.Limits().SessionBytes) {
		if i := slices.IndexFunc(heir.Inherited, func(old Queue) bool { return old.Subscription.Text == sub.Text }); i >= 0 {
			// The merged queue takes every message in its spans: a repeat is better than a loss.
			old := heir.Inherited[i]
			taken.Since, taken.Turns = min(taken.Since, old.Subscription.Since), []Turn{{Of: 1}}
			q.Backlog = q.Backlog.Union(heir.unacknowledged(old.ID, old.Backlog), maxBacklogSpans)
			heir.Inherited = slices.Delete(heir.Inherited, i, i+1)
		}
	}
	heir.Inherited = append(heir.Inherited, q)
	heir.Uncopied = heir.Uncopied.Union(from.Uncopied, MaxUncopiedSpans)
	s.effect.Heirs = append(s.effect.Heirs, heir.Ref)
	s.settle(heir)
}

// heirOf returns the other member of a group that has the least to do, or nil. Connected members come first.
func (s *State) heirOf(from *Session, filter string) *Session {
	members := s.groups[groupOf(from.Key, filter)]
	online := slices.ContainsFunc(members, func(m *Session) bool { return m != from && m.Connected() })
	members = slices.DeleteFunc(slices.Clone(members), func(m *Session) bool { return m == from || online && !m.Connected() })
	if len(members) == 0 {
		return nil
	}
	return slices.MinFunc(members, func(a, b *Session) int { return cmp.Compare(a.Queued(), b.Queued()) })
}

// Queued returns an upper bound for the messages that the client has not acknowledged.
func (s *Session) Queued() int64 {
	n := s.Backlog.Len() + int64(len(s.Inflight))
	for _, q := range s.Inherited {
		n += q.Backlog.Len()
	}
	return n
}
