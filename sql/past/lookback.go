package past

import (
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/keyed"
)

// A window with HOLD needs the readings that are still valid when the range begins. So the leaves
// below such a window also take early records, which arrived before the range. The window holds
// their values but does not count them, and the results of adjacent ranges add up.

// planLookback notes for each leaf of a tree how long before the range its records are needed.
func (q *Query) planLookback(plan *sql.Query, span windows.Tick) {
	if hold, ok := plan.Operator.(sql.Hold); ok {
		span = hold.Lookback
	} else if plan.Total {
		span = 0
	} else if span > 0 {
		span += plan.Reach() // the held row of an earlier step must be complete
	}
	for _, part := range plan.Parts() {
		if part.IsLeaf() {
			q.lookback[part] = span
		}
		for _, in := range part.Reads() {
			q.planLookback(in.Query, span)
		}
	}
}

// readsBefore returns how long before the range the query reads a source.
func (q *Query) readsBefore(source string) (longest windows.Tick) {
	for _, leaf := range q.leaves {
		if leaf.Source == source {
			longest = max(longest, q.lookback[leaf]+leaf.Within())
		}
	}
	return longest
}

// sideOf returns the side on which the node's window takes a row with the time t. A row that an
// earlier stage has made has no arrival time. It is early if no record of the range can have caused it.
func (n *node) sideOf(t windows.Tick) int {
	g := n.g
	if n.held != nil && (g.early || g.precedesRange(t)) {
		return keyed.Early
	}
	return 0
}

// precedesRange reports whether no record of the range can have caused a row with a time.
func (g *graph) precedesRange(t windows.Tick) bool { return t < g.oldest && t <= tickOf(g.run.o.From) }
