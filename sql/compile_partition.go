package sql

import "slices"

// partitioned compiles PARTITION BY of the source. Rows don't depend on it: which partitions
// a group needs follows from GROUP BY. Rows without windows get the key that it names, and so
// lie together on the result topic. INTO n was a hint to Azure's scheduler.
func (c *compiler) partitioned(s *selectStmt) {
	var keys []*Expr
	for _, x := range s.from.partition {
		r, isColumn := released(x).(*columnRef)
		if isColumn = isColumn && r.apply == 0; isColumn && c.q.Input == nil {
			if f, err := c.resolve(r); err == nil && f.builtin == builtinPartition {
				continue
			}
		}
		if isColumn && c.q.Input != nil {
			if _, err := c.inputColumn(r); err != nil { // such as PartitionId, which only records have
				c.usesNew(idlePartitionKey)
				continue
			}
		}
		if len(s.group) > 0 {
			if _, isKey := c.groups[c.folded(x)]; !isKey && !c.isPartitionKey(x) {
				c.usesNew(idlePartitionKey)
				c.warn(x.position(), "the PARTITION BY key "+clip(printExpr(x))+" is not in GROUP BY, so it has no effect; add it to GROUP BY if you want one row for each of its values")
			}
			continue
		}
		if !c.isPartitionKey(x) {
			keys = append(keys, c.compileExpr(x))
		}
	}
	c.q.rowKeys = keys
}

const idlePartitionKey = "PARTITION BY a column that is not selected or grouped by"

// withoutMissingKeys drops the keys of PARTITION BY that a step does not select from a resolved
// query that reads the step. Scripts for Azure repeat the clause in every step to keep the job
// parallel, whether or not the key is still a column.
func (u *compilation) withoutMissingKeys(q, inner *selectStmt, st *step) *selectStmt {
	missing := func(x expr) bool {
		r, ok := x.(*columnRef)
		if !ok || r.apply > 0 {
			return false
		}
		if _, err := inner.column(r, st); err == nil {
			return false
		}
		u.usesNew(idlePartitionKey)
		u.warnings = append(u.warnings, Warning{r.Pos, "the step " + clip(st.name) + " has no column " + clip(r.path[0]) + ", so this PARTITION BY key has no effect"})
		return true
	}
	c, from := *q, *q.from
	from.partition = slices.DeleteFunc(slices.Clone(from.partition), missing)
	c.from = &from
	return &c
}
