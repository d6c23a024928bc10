package state

import (
	"cmp"
	"slices"
)

// groupKey names a share group. Groups belong to their user, so nobody can draw off another's messages.
type groupKey struct {
	owner  Key // without a client ID
	filter string
}

func groupOf(key Key, filter string) groupKey {
	key.ClientID = ""
	return groupKey{key, filter}
}

// GroupSize returns the number of members of the share group that a client would join with a filter.
func (s *State) GroupSize(key Key, filter string) int { return len(s.groups[groupOf(key, filter)]) }

// join keeps the members sorted, so that all nodes give them the same places.
func (s *State) join(session *Session, filter string) {
	key := groupOf(session.Key, filter)
	members := s.groups[key]
	at, found := slices.BinarySearchFunc(members, session, func(a, b *Session) int { return cmp.Compare(a.ClientID, b.ClientID) })
	if !found {
		s.groups[key] = slices.Insert(members, at, session)
	}
}

func (s *State) leave(session *Session, filter string) {
	s.dropMember(session, filter)
	s.rebalance(groupOf(session.Key, filter))
}

func (s *State) dropMember(session *Session, filter string) {
	key := groupOf(session.Key, filter)
	if s.groups[key] = slices.DeleteFunc(s.groups[key], func(m *Session) bool { return m == session }); len(s.groups[key]) == 0 {
		delete(s.groups, key)
	}
}

// rebalanceAll follows a connect or a disconnect of a session.
func (s *State) rebalanceAll(session *Session) {
	for _, filter := range session.filters() {
		if session.Subscriptions[filter].Group != "" {
			s.rebalance(groupOf(session.Key, filter))
		}
	}
}

// rebalance divides the group's next messages among its connected members, or among all members if none
// is connected.
func (s *State) rebalance(key groupKey) {
	members := s.groups[key]
	connected := 0
	for _, m := range members {
		if m.Connected() {
			connected++
		}
	}
	place := 0
	for _, m := range members {
		turn := Turn{From: s.position}
		if m.Connected() || connected == 0 {
			turn.Index, turn.Of = place, cmp.Or(connected, len(members))
			place++
		}
		old := m.Subscriptions[key.filter]
		if next := old.withTurn(turn); next != old {
			s.put(m, next)
			s.touch(m)
		}
	}
}
