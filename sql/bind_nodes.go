package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// joinNode joins the rows of two blocks that only filter.
type joinNode struct {
	sides [2]*block
	keeps [2]bool
	on    syntax.Expr

	compiled *compiledJoin // the newest
}

// compiledJoin is one stage of a join. A join has several stages with different columns if a subquery refers to it.
type compiledJoin struct {
	stage *Stage
	keys  [2][]syntax.Expr // the columns of each side that must be equal
	below [2]*compiledJoin // the joins that the sides read in this stage, or nil
}

// newestJoin returns the newest stage of the join that a block reads, or nil.
func (k *block) newestJoin() *compiledJoin {
	if n, joins := k.input.(*joinNode); joins {
		return n.compiled
	}
	return nil
}

func (n *joinNode) provides(name string) bool {
	return n.sides[0].provides(name) || n.sides[1].provides(name)
}

func (n *joinNode) size() int { return max(n.sides[0].size(), n.sides[1].size()) }

// sideOf returns the side that has all columns of an expression, or -1.
func (n *joinNode) sideOf(x syntax.Expr) int {
	refs := references(x)
	return slices.IndexFunc(n.sides[:], func(side *block) bool {
		return len(refs) > 0 && !slices.ContainsFunc(refs, func(ref syntax.Expr) bool { return !side.provides(syntax.ColumnPath(ref)[0]) })
	})
}

// comparisons returns the comparisons of the join's condition that have the held side on their left, and the
// other side on their right.
func (n *joinNode) comparisons(held int) (list []*syntax.BinaryExpr) {
	add := func(op string, x, y syntax.Expr) {
		if n.sideOf(y) == held {
			op, x, y = mirrored[op], y, x
		}
		if op != "" && n.sideOf(x) == held && n.sideOf(y) == 1-held {
			list = append(list, &syntax.BinaryExpr{Pos: x.Position(), Op: op, X: x, Y: y})
		}
	}
	for _, x := range conjuncts(nil, n.on, map[syntax.Expr]bool{}) {
		if c, ok := x.(*syntax.BinaryExpr); ok && mirrored[c.Op] != "" {
			add(c.Op, c.X, c.Y)
		} else if c, ok := x.(*syntax.Between); ok && !c.Not {
			add(">=", c.X, c.Lo)
			add("<=", c.X, c.Hi)
		}
	}
	return list
}

func (n *joinNode) stage(b *binder, needed []syntax.Expr) *Stage {
	n.compiled = nil
	if empty := b.pruneJoin(n, needed); empty != nil {
		return empty
	}
	at, held := n.sides[1].pos, 1
	left, right := n.sides[0], n.sides[1]
	bothLarge := min(left.size(), right.size()) == rowsOfRecords
	n.on = and(n.on, syntax.AlwaysTrue(at))
	if left.size() < right.size() || (left.size() == right.size() && left.scans && left.where != nil && right.where == nil) {
		held = 0
	}
	// The columns by which the join finds candidates, by side. One range in each direction is enough.
	var keys, ascending, descending [2][]syntax.Expr
	for _, c := range n.comparisons(held) {
		columns := map[byte]*[2][]syntax.Expr{'=': &keys, '<': &ascending, '>': &descending}[c.Op[0]]
		if columns != &keys && columns[held] != nil {
			continue
		}
		for _, x := range [...]syntax.Expr{c.X, c.Y} {
			side := n.sideOf(x)
			if len(syntax.ColumnPath(x)) != 1 {
				x = b.export(n.sides[side], b.inside(n.sides[side], x))
			}
			columns[side], needed = append(columns[side], x), append(needed[:len(needed):len(needed)], x)
		}
	}
	join := &TableJoin{Keeps: n.keeps, Held: held, BothLarge: bothLarge, Lookup: len(b.out.Subqueries)}
	b.out.Subqueries = append(b.out.Subqueries, &Subquery{Pos: at})
	stage, all := &Stage{Join: join}, references(append([]syntax.Expr{n.on}, needed...)...)
	n.compiled = &compiledJoin{stage: stage, keys: keys}
	for i := range n.sides {
		input := b.withKnownKeys(n, join, i).stage(b, slices.DeleteFunc(slices.Clone(all), func(ref syntax.Expr) bool { return n.sideOf(ref) != i }))
		n.compiled.below[i] = n.sides[i].newestJoin() // the other side may compile the same join again
		stage.Inputs, stage.columns, join.Keys[i] = append(stage.Inputs, input), append(stage.columns, input.columns...), input.places(keys[i])
		join.Ascending[i], join.Descending[i] = append(input.places(ascending[i]), NoColumn)[0], append(input.places(descending[i]), NoColumn)[0]
	}
	from := &syntax.SourceItem{Pos: at}
	s := &syntax.Select{Pos: at, Items: numbered([]syntax.Expr{syntax.IntegerAt(at, 1)}), From: from, Where: n.on, Resolved: true}
	s.Input = &syntax.Select{Pos: at, From: from, Feed: stage.feed()}
	if b.clausesOf(s); b.err == nil {
		join.Condition = b.compile(s, false)
		b.warnings = append(b.warnings, join.Condition.Warnings...)
	}
	return stage
}

// overNode computes the window functions that have the same sort order. Its input sorts by its keys.
type overNode struct {
	input      *block
	keys       []syntax.Expr
	partitions int // how many of the keys are those of PARTITION BY
	descending bool
	calls      []overCall
}

type overCall struct {
	OverCall
	value, otherwise, result syntax.Expr
}

func isColumn(ref syntax.Expr, name string) bool {
	return ref != nil && syntax.ColumnPath(ref)[0] == name
}

func (n *overNode) computes(name string) bool {
	return slices.ContainsFunc(n.calls, func(c overCall) bool { return isColumn(c.result, name) })
}

func (n *overNode) provides(name string) bool { return n.computes(name) || n.input.provides(name) }
func (n *overNode) size() int                 { return n.input.size() }

func (n *overNode) stage(b *binder, needed []syntax.Expr) *Stage {
	needed = slices.DeleteFunc(references(needed...), func(ref syntax.Expr) bool { return n.computes(syntax.ColumnPath(ref)[0]) })
	for _, c := range n.calls {
		needed = append(needed, c.value, c.otherwise)
	}
	input := n.sortedInput(b).stage(b, slices.Concat(needed, n.keys))
	keys := input.places(n.keys)
	stage := appending(input)
	stage.Over = &Over{Partition: keys[:n.partitions], Order: keys[n.partitions:], Descending: n.descending}
	place := func(x syntax.Expr) int {
		if x == nil {
			return NoColumn
		}
		return input.place(x)
	}
	for _, c := range n.calls {
		c.Value, c.Default = place(c.value), place(c.otherwise)
		stage.Over.Calls = append(stage.Over.Calls, c.OverCall)
		b.addColumn(stage, c.result)
	}
	return stage
}

// appending returns a stage that has the columns of its input, and will have more.
func appending(input *Stage) *Stage {
	return &Stage{Inputs: []*Stage{input}, columns: slices.Clone(input.columns)}
}

func (b *binder) addColumn(s *Stage, ref syntax.Expr) {
	name := syntax.ColumnPath(ref)[0]
	s.columns = append(s.columns, Column{Name: name, Type: b.columnTypes[strings.ToLower(name)]})
}

// seriesNode computes generate_series for each row of a block.
type seriesNode struct {
	Series
	input               *block
	start, stop, result syntax.Expr
}

func (n *seriesNode) provides(name string) bool {
	return isColumn(n.result, name) || n.input.provides(name)
}

func (n *seriesNode) size() int { return max(n.input.size(), rowsOfGroups) }

func (n *seriesNode) stage(b *binder, needed []syntax.Expr) *Stage {
	if b.err != nil {
		return &Stage{}
	}
	needed = slices.DeleteFunc(references(needed...), func(ref syntax.Expr) bool { return isColumn(n.result, syntax.ColumnPath(ref)[0]) })
	input := n.input.stage(b, append(needed, n.start, n.stop))
	stage := appending(input)
	stage.Series = new(n.Series)
	stage.Series.Start, stage.Series.Stop = input.place(n.start), input.place(n.stop)
	b.addColumn(stage, n.result)
	return stage
}

// unionNode has the rows of several blocks.
type unionNode struct {
	parts   []*block
	columns []syntax.Expr
	values  [][]syntax.Expr // by column and part
}

func (n *unionNode) provides(name string) bool {
	return slices.ContainsFunc(n.columns, func(ref syntax.Expr) bool { return isColumn(ref, name) })
}

func (n *unionNode) size() (largest int) {
	for _, part := range n.parts {
		largest = max(largest, part.size())
	}
	return largest
}

func (n *unionNode) stage(b *binder, needed []syntax.Expr) *Stage {
	stage, values, refs := &Stage{}, make([][]syntax.Expr, len(n.parts)), references(needed...)
	for i, column := range n.columns {
		if i == 0 || slices.ContainsFunc(refs, func(ref syntax.Expr) bool { return isColumn(column, syntax.ColumnPath(ref)[0]) }) {
			b.addColumn(stage, column)
			for part := range n.parts {
				values[part] = append(values[part], n.values[i][part])
			}
		}
	}
	for i, part := range n.parts {
		stage.Inputs = append(stage.Inputs, b.project(part, numbered(values[i])))
	}
	return stage
}

// valuesNode has rows that are known in advance.
type valuesNode struct {
	columns []syntax.Expr
	rows    [][]windows.Value
}

func (n *valuesNode) provides(name string) bool {
	return slices.ContainsFunc(n.columns, func(ref syntax.Expr) bool { return isColumn(ref, name) })
}

func (n *valuesNode) size() int { return fewRows }

func (n *valuesNode) stage(b *binder, _ []syntax.Expr) *Stage {
	stage := &Stage{Rows: n.rows}
	for _, ref := range n.columns {
		b.addColumn(stage, ref)
	}
	return stage
}
