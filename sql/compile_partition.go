package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/syntax"
)

// partitioned compiles PARTITION BY of the source. Rows don't depend on it: which partitions
// a group needs follows from GROUP BY. Rows without windows get the key that it names, and so
// lie together on the result topic. INTO n was a hint to Azure's scheduler.
func (c *compiler) partitioned(s *syntax.Select) {
	var keys []*Expr
	for _, x := range s.From.Partition {
		r, isColumn := syntax.InPlan(x).(*syntax.ColumnRef)
		if isColumn = isColumn && r.Apply == 0; isColumn && c.q.Input == nil {
			if f, err := c.resolve(r); err == nil && f.builtin == builtinPartition {
				continue
			}
		}
		if isColumn && c.q.Input != nil {
			if _, err := c.inputColumn(r); err != nil { // such as PartitionId, which only records have
				continue
			}
		}
		if len(s.Group) > 0 {
			if _, isKey := c.groups[c.folded(x)]; !isKey && !c.isPartitionKey(x) {
				c.warn(x.Position(), "the PARTITION BY key "+syntax.Clip(syntax.PrintExpr(x))+" is not in GROUP BY, so it has no effect; add it to GROUP BY if you want one row for each of its values")
			}
			continue
		}
		if !c.isPartitionKey(x) {
			keys = append(keys, c.compileExpr(x))
		}
	}
	c.q.rowKeys = keys
}

// withoutMissingKeys drops the keys of PARTITION BY that a step does not select from a resolved
// query that reads the step. Scripts for Azure repeat the clause in every step to keep the job
// parallel, whether or not the key is still a column.
func (u *compilation) withoutMissingKeys(q, inner *syntax.Select, st *step) *syntax.Select {
	missing := func(x syntax.Expr) bool {
		r, ok := x.(*syntax.ColumnRef)
		if !ok || r.Apply > 0 {
			return false
		}
		if _, err := selectedColumn(inner, r, st); err == nil {
			return false
		}
		u.warnings = append(u.warnings, syntax.WarningAt(r.Pos, "the step "+syntax.Clip(st.name)+" has no column "+syntax.Clip(r.Path[0])+", so this PARTITION BY key has no effect"))
		return true
	}
	c, from := *q, *q.From
	from.Partition = slices.DeleteFunc(slices.Clone(from.Partition), missing)
	c.From = &from
	return &c
}
