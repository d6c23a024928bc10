package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// tableKey is an equality in ON whose one side is a column of reference data.
type tableKey struct {
	pos    syntax.Pos
	column string
	probe  string       // the text of the other side
	kind   windows.Kind // of the other side, or anyKind
	times  bool         // a string can match a datetime
}

// tableKeys returns what KeyWarnings needs to know about the ON condition of a join.
func (c *compiler) tableKeys(j *tableJoin, on syntax.Expr) (keys []tableKey) {
	if on == nil || j.steps != nil || c.checking {
		return nil
	}
	for _, x := range conjuncts(nil, on, map[syntax.Expr]bool{}) {
		if probe, key := j.sides(operandsOfEquality(x)); len(syntax.ColumnPath(key)) == 1 {
			keys = append(keys, tableKey{key.Position(), syntax.ColumnPath(key)[0], c.text(probe), c.kindOf(probe), matchesTimes(probe, key)})
		}
	}
	return keys
}

// KeyWarnings returns warnings about the join keys that match no row of the current reference data,
// because the data lacks their column or has values of another type. table returns the data of a
// reference, or nil.
func KeyWarnings(queries []*Query, table func(name string) *Table) (warnings []syntax.Warning) {
	for _, q := range queries {
		for _, n := range q.Nodes() {
			for _, a := range n.applies {
				if len(a.keys) == 0 {
					continue
				}
				t := table(a.table.name)
				for _, k := range a.keys {
					if w := syntax.WarningAt(k.pos, k.mismatch(a.table.name, t)); w.Message != "" && !slices.Contains(warnings, w) {
						warnings = append(warnings, w)
					}
				}
			}
		}
	}
	return warnings
}

// mismatch says why no row of a table can match the key, or returns "".
func (k *tableKey) mismatch(reference string, t *Table) string {
	if t == nil || t.Len() == 0 || len(t.Columns()) == maxTableColumns {
		return ""
	}
	var names []string
	var kinds []windows.Kind
	found := false
	for _, c := range t.Columns() {
		if names = append(names, c.Name); syntax.EqualNames(c.Name, k.column) {
			found, kinds = true, append(kinds, c.Kinds...)
		}
	}
	joins := func(kind windows.Kind) bool {
		return kind == k.kind || numberKind(kind) != anyKind && numberKind(k.kind) != anyKind ||
			k.times && kind == windows.String && k.kind == windows.Datetime
	}
	switch {
	case !found:
		return "the reference data " + syntax.Clip(reference) + " has no column " + syntax.Clip(k.column) + ", so no row matches; its columns are " + syntax.Clip(strings.Join(names, ", "))
	case k.kind == anyKind || len(kinds) == 0 || slices.ContainsFunc(kinds, joins):
		return ""
	}
	return "the column " + syntax.Clip(k.column) + " of the reference data " + syntax.Clip(reference) + " has the type " + kinds[0].String() + " and " + syntax.Clip(k.probe) +
		" has the type " + k.kind.String() + ", so no row matches; join keys are not cast, so CAST one of them to the type of the other"
}

// withdrawUse takes back the use of a payload field at the place of a column of reference data. The
// name there has no alias and may belong to either side, so it is no mistake if payloads lack it.
func (c *compiler) withdrawUse(at syntax.Pos) {
	for i := range c.q.uses {
		if c.q.uses[i].at == at {
			c.q.uses[i].path = nil
		}
	}
}
