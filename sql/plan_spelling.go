package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/syntax"
)

// storedSpelling chooses what the text of a plan has for an expression: see [syntax.Spelled]. That text is a stored
// format, because the IDs of pipelines are its hashes.
func storedSpelling(s syntax.Spelled) syntax.Expr { return s.InPlan }

// foldedSpelling chooses both the expression and its spelling, unless the two mean the same.
func (c *compiler) foldedSpelling(s syntax.Spelled) syntax.Expr {
	if c.differ(s) {
		return nil
	}
	return s.InPlan
}

// differ reports whether an expression means something else than its spelling.
func (c *compiler) differ(s syntax.Spelled) bool {
	differ, known := c.differs[s]
	if !known {
		differ = c.folded(s.InPlan) != c.folded(s.X)
		c.differs[s] = differ
	}
	return differ
}

// spelled compiles an expression that has a spelling for plans. It compiles the spelling first, because the
// aggregates in that spelling have their places in stored windows.
func (c *compiler) spelled(s syntax.Spelled, compile func(syntax.Expr) (code, error)) (code, error) {
	before := len(c.q.uses)
	inPlan, planErr := compile(s.InPlan)
	after := len(c.q.uses)
	if planErr == nil && !c.differ(s) {
		return inPlan, nil
	}

	defer func(repeats bool) { c.repeats = repeats }(c.repeats)
	c.repeats = c.repeats && planErr != nil
	v, err := compile(s.X)

	switch {
	case planErr != nil:
		return v, err
	case err != nil: // only the spelling is valid here, for example as a group key
		return inPlan, nil
	}

	c.q.uses = slices.Delete(c.q.uses, before, after) // nobody has meant the columns of the spelling

	// The plan does not show which column or key the value is, so no decision about the plan may rely on that.
	return code{eval: v.eval, on: min(inPlan.on, v.on, onWindow)}, nil
}
