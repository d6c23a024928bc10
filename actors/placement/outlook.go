package placement

import (
	"slices"
	"time"
)

// Successor returns the process that takes a partition first if its owner dies, "" if
// there is no other that may.
func (t *Table) Successor(p int32) string {
	list := slices.DeleteFunc(t.inOrder(p, true), func(m Member) bool { return m.Process == t.parts[p].owner })
	if len(list) == 0 {
		return ""
	}
	return list[0].Process
}

// Move is a partition on its way to this process, which should have it.
type Move struct {
	Partition int32
	From      string        // the owner
	Asked     bool          // it was asked for the partition
	In        time.Duration // until this process asks for it, unless Cold
	Cold      bool          // this process does not ask before it has a copy
}

// Moves returns the moves to this process that are under way or to come. warm is that of
// Steps.
func (t *Table) Moves(now time.Duration, warm func(p int32) bool) []Move {
	var moves []Move
	for i := range t.parts {
		p, at := int32(i), &t.parts[i]
		owner := t.member(at.owner)
		if at.taken || !t.mayTake() || owner == nil || owner.Process == t.self.Process || t.out(at.owner) {
			continue
		}
		if list := t.candidates(p); len(list) == 0 || list[0].Process != t.self.Process {
			continue
		}
		m := Move{Partition: p, From: at.owner, Asked: now-at.asked < askAgain}
		if !owner.Leaving && !owner.Full {
			m.In = max(0, t.changed+steady-now, at.notBefore-now)
		}
		m.Cold = !warm(p) && (!owner.Leaving || now-t.leaving[owner.Process] < leaveCold)
		moves = append(moves, m)
	}
	return moves
}
