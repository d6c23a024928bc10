package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/syntax"
)

// StateColumn says how far the row of a window can be trusted: see package windows/doubts.
//
// Unlike $time, it is no keyword, and a member of that name comes first. Payloads had such members before there
// was the column, for example by the Homie convention.
const StateColumn = "$state"

// isState reports whether a path means [StateColumn]. A row's state changes later, so a pipeline cannot read it.
func (c *compiler) isState(path []string) bool {
	overPast := c.o.Finite && !c.o.Replay
	return overPast && !c.devices && len(path) == 1 && syntax.EqualNames(path[0], StateColumn)
}

// ReadsState reports whether a leaf needs [Envelope.State].
func (q *Query) ReadsState() bool {
	return slices.ContainsFunc(q.fields, func(f field) bool { return f.builtin == builtinState })
}
