package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/syntax"
)

// isState reports whether a path means [syntax.StateColumn]. A row's state changes later, so a pipeline cannot read it.
func (c *compiler) isState(path []string) bool {
	overPast := c.o.Finite && !c.o.Replay
	return overPast && !c.devices && len(path) == 1 && syntax.EqualNames(path[0], syntax.StateColumn)
}

// ReadsState reports whether a leaf needs [Envelope.State].
func (q *Query) ReadsState() bool {
	return slices.ContainsFunc(q.fields, func(f field) bool { return f.builtin == builtinState })
}
