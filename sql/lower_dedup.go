package sql

import (
	"slices"

	"github.com/gemello/gemello/windows"
)

// Deduplicate is the operator that finds duplicates across partitions. Its only input is a leaf that
// gives one row for each record.
type Deduplicate struct{ *Dedup }

// The first columns of the input of [Deduplicate]. The leaf leaves them NULL, and a pipeline fills them.
const (
	DedupKeyColumn = iota
	DedupTimeColumn
	DedupReportColumn
)

// Name implements Operator.
func (Deduplicate) Name() string { return "deduplicate" }

// Reach implements Operator. The operator looks back in arrival time only: see [Query.Within].
func (Deduplicate) Reach() windows.Tick { return 0 }

// Delay implements Operator.
func (Deduplicate) Delay() windows.Tick { return 0 }

func (Deduplicate) waiting() Waiting { return Waiting{} }

func (Deduplicate) describe(line planLines) { line("deduplicate 1") }

// defersDedup reports whether the compiled leaf cannot find all duplicates by itself, because they may be
// in other partitions, or because a finite query does not read its records in their order.
func (c *compiler) defersDedup() bool {
	d := c.q.Dedup
	if d == nil || d.Deferred || c.checking || len(c.compilation.faults.list) > 0 || c.tooComplex != nil {
		return false
	}
	return c.o.Finite || !c.o.SinglePartition && (d.PartitionKey == nil || c.regroups() && !c.o.Revises)
}

// lowerDedup compiles a leaf again, as a carrier, a [Deduplicate] and the rest. APPLY and WHERE are in
// the rest, because a record that they leave out is still the first copy.
//
// Unlike other lowerings, this one comes after all steps are put in, because it depends on the number
// of partitions. A script must compile and mean the same for any such number.
func (u *compilation) lowerDedup(s *selectStmt, leaf *Query) *Query {
	s, err := u.resolve(s)
	if u.faults.add(err); err != nil {
		return leaf
	}
	from, rest := *s.from, *s
	from.dedup.deferred, from.partition = true, nil
	c := u.carrier(&selectStmt{pos: s.pos, from: &from, group: s.group}, "")
	c.query.fits, c.query.branches = s.fits, s.branches
	for _, name := range [...]string{"duplicate key", "event time", "report"} {
		c.query.items = append(c.query.items, selectItem{pos: s.pos, alias: c.name(name), expr: &literal{Pos: s.pos}})
	}
	rest.from, rest.fits, rest.items = &sourceItem{pos: from.pos, name: from.name}, nil, explicitStars(s.items)
	if len(leaf.rowKeys) > 0 {
		rest.from.partition = s.from.partition
	}
	replace := u.liftingSteps(c)
	for _, g := range s.group { // first, so that the members of a key find it
		c.lift(g.expr, replace)
	}
	whole, column := c.lifting(replace)
	lifted, _ := rewriteClauses(&rest, whole, column, column) // column returns no errors
	node := &selectStmt{pos: s.pos, from: &from, resolved: true, operation: &operation{keys: 1, sides: [][]*selectStmt{{c.query}}}}
	u.planners[node.operation] = func(c *compiler) Operator { return Deduplicate{c.q.Inputs[0].Query.Dedup} }
	for _, name := range c.columns() {
		node.items = append(node.items, selectItem{pos: s.pos, alias: name, expr: rowColumn(s.pos, name)})
	}
	q := u.compile(lifted.reading(node), false)
	q.Warnings, q.earliest = leaf.Warnings, leaf.earliest
	return q
}

// explicitStars returns a copy of items in which * names the record of the source, so that it is carried.
func explicitStars(items []selectItem) []selectItem {
	items = slices.Clone(items)
	for i := range items {
		if item := &items[i]; item.star && item.expr == nil {
			item.expr = &columnRef{Pos: item.pos, own: true}
		}
	}
	return items
}

// liftingSteps returns the replacer for a query whose steps are put in. The column of a step is lifted
// once and remains shared.
func (u *compilation) liftingSteps(c *carrier) (replace replacer) {
	lifted := map[expr]expr{}
	return func(x expr) (expr, bool) {
		if y, begun := lifted[x]; y != nil {
			return y, true
		} else if name := u.stepColumns[x]; name != "" && !begun {
			lifted[x] = nil
			y = c.lift(x, replace)
			if lifted[x] = y; !isLeaf(y) {
				u.stepColumns[y] = name
			}
			return y, true
		}
		switch x := x.(type) {
		case *columnRef:
			if x.item != nil {
				return &columnRef{Pos: x.Pos, path: x.path, item: c.lift(x.item, replace)}, true
			}
			return x, x.apply > 0
		case *recordExpr:
			items := explicitStars(x.items)
			for i := range items {
				items[i].expr = c.lift(items[i].expr, replace)
			}
			return &recordExpr{x.Pos, items}, true
		}
		return nil, false
	}
}
