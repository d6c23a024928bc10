package sql

// partitioned compiles PARTITION BY of the source. Rows don't depend on it: which partitions
// a group needs follows from GROUP BY. Rows without windows get the key that it names, and so
// lie together on the result topic. INTO n was a hint to Azure's scheduler.
func (c *compiler) partitioned(s *selectStmt) {
	var keys []*Expr
	for _, x := range s.from.partition {
		if r, ok := released(x).(*columnRef); ok && r.apply == 0 && c.q.Input == nil {
			if f, err := c.resolve(r); err == nil && f.builtin == builtinPartition {
				continue
			}
		}
		if len(s.group) > 0 {
			if _, isKey := c.groups[c.folded(x)]; !isKey && !c.isPartitionKey(x) {
				c.faults.add(errorAt(x.position(), "", "the PARTITION BY key %s is missing from GROUP BY; add it there, or remove PARTITION BY", printExpr(x)))
			}
			continue
		}
		if !c.isPartitionKey(x) {
			keys = append(keys, c.compileExpr(x))
		}
	}
	c.q.rowKeys = keys
}
