package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/syntax"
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
// in other partitions, or because a query over the past does not read its records in their order.
func (c *compiler) defersDedup() bool {
	d := c.q.Dedup
	if d == nil || d.Deferred || c.checking || len(c.compilation.faults.list) > 0 || c.tooComplex != nil {
		return false
	}
	scattered := d.PartitionKey == nil || (c.regroups() && !c.o.Revises)
	return c.o.Finite || c.o.Replay || (!c.o.SinglePartition && scattered)
}

// lowerDedup compiles a leaf again, as a carrier, a [Deduplicate] and the rest. APPLY and WHERE are in
// the rest, because a record that they leave out is still the first copy.
//
// Unlike other lowerings, this one comes after all steps are put in, because it depends on the number
// of partitions. A script must compile and mean the same for any such number.
func (u *compilation) lowerDedup(s *syntax.Select, leaf *Query) *Query {
	s, err := u.resolve(s)
	if u.faults.add(err); err != nil {
		return leaf
	}
	from, rest := *s.From, *s
	from.Dedup.Deferred, from.Partition = true, nil
	c := u.carrier(&syntax.Select{Pos: s.Pos, From: &from, Group: s.Group}, "")
	c.query.Fits, c.query.Branches = s.Fits, s.Branches
	for _, name := range [...]string{"duplicate key", "event time", "report"} {
		c.query.Items = append(c.query.Items, syntax.SelectItem{Pos: s.Pos, Alias: c.name(name), Expr: &syntax.Literal{Pos: s.Pos}})
	}
	rest.From, rest.Fits, rest.Items = &syntax.SourceItem{Pos: from.Pos, Name: from.Name}, nil, explicitStars(s.Items)
	if len(leaf.rowKeys) > 0 {
		rest.From.Partition = s.From.Partition
	}
	replace := u.liftingSteps(c)
	for _, g := range s.Group { // first, so that the members of a key find it
		c.lift(g.Expr, replace)
	}
	whole, column := c.lifting(replace)
	lifted, _ := syntax.RewriteClauses(&rest, whole, column, column) // column returns no errors
	node := &syntax.Select{Pos: s.Pos, From: &from, Resolved: true, Operation: &syntax.Operation{Keys: 1, Sides: [][]*syntax.Select{{c.query}}}}
	u.planners[node.Operation] = func(c *compiler) Operator { return Deduplicate{c.q.Inputs[0].Query.Dedup} }
	for _, name := range c.columns() {
		node.Items = append(node.Items, syntax.SelectItem{Pos: s.Pos, Alias: name, Expr: rowColumn(s.Pos, name)})
	}
	q := u.compile(readingFrom(lifted, node), false)
	q.Warnings, q.earliest = leaf.Warnings, leaf.earliest
	return q
}

// explicitStars returns a copy of items in which * names the record of the source, so that it is carried.
func explicitStars(items []syntax.SelectItem) []syntax.SelectItem {
	items = slices.Clone(items)
	for i := range items {
		if item := &items[i]; item.Star && item.Expr == nil {
			item.Expr = &syntax.ColumnRef{Pos: item.Pos, Own: true}
		}
	}
	return items
}

// liftingSteps returns the replacer for a query whose steps are put in. The column of a step is lifted
// once and remains shared.
func (u *compilation) liftingSteps(c *carrier) (replace replacer) {
	lifted := map[syntax.Expr]syntax.Expr{}
	return func(x syntax.Expr) (syntax.Expr, bool) {
		if y, begun := lifted[x]; y != nil {
			return y, true
		} else if name := u.stepColumns[x]; name != "" && !begun {
			lifted[x] = nil
			y = c.lift(x, replace)
			if lifted[x] = y; !syntax.IsLeaf(y) {
				u.stepColumns[y] = name
			}
			return y, true
		}
		switch x := x.(type) {
		case *syntax.ColumnRef:
			if x.Item != nil {
				return &syntax.ColumnRef{Pos: x.Pos, Path: x.Path, Item: c.lift(x.Item, replace)}, true
			}
			return x, x.Apply > 0
		case *syntax.RecordExpr:
			items := explicitStars(x.Items)
			for i := range items {
				items[i].Expr = c.lift(items[i].Expr, replace)
			}
			return &syntax.RecordExpr{Pos: x.Pos, Items: items}, true
		}
		return nil, false
	}
}
