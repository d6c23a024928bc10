package sql

import (
	"cmp"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/library"
	"github.com/gemello/gemello/sql/syntax"
)

// Every function that returns rows, except generate_series, is bound as the elements of some arrays. For example,
// jsonb_each(x) has those of the array of x's keys, and those of the array of its values. One [Unnest] then
// steps through all arrays of a SELECT side by side.
const (
	eachElement = "rows of"
	// severalColumns has the columns of a function that can only stand after FROM.
	severalColumns = "columns of"
)

func isUnnestCall(x syntax.Expr) bool {
	f, ok := x.(*syntax.Call)
	return ok && f.Name == eachElement
}

// setCall binds a call of a function that returns rows. It returns nil for any other call.
func (b *binder) setCall(x *syntax.Call, name string) syntax.Expr {
	at, args := x.Pos, x.Args
	each := func(t syntax.Type, function string, args ...syntax.Expr) syntax.Expr {
		element := b.typed(syntax.CallOf(at, eachElement, b.fromLibrary(at, function, args...)), t)
		if t == syntax.TypeJSON && strings.HasSuffix(name, "_text") {
			return b.fromLibrary(at, library.JSONText, element)
		}
		return element
	}
	switch {
	case name == "generate_subscripts":
		return each(syntax.TypeInteger, library.Subscripts, args...)
	case len(args) != 1:
		return nil
	}
	switch value := args[0]; name {
	case "unnest":
		return each(b.types[value].Element(), library.Elements, value)
	case "json_array_elements", "json_array_elements_text":
		if b.isUntyped(value) {
			value = b.convertElement(value, syntax.TypeJSON)
		}
		return each(syntax.TypeJSON, library.Elements, value)
	case "json_object_keys", "json_each", "json_each_text":
		if !syntax.EqualNames(x.Name, name) {
			value = b.fromLibrary(at, library.SortedKeys, value)
		}
		keys := each(syntax.TypeText, library.Keys, value)
		if name == "json_object_keys" {
			return keys
		}
		return syntax.CallOf(at, severalColumns, keys, each(syntax.TypeJSON, library.Values, b.shared(value)))
	}
	return nil
}

// unnestNode runs an [Unnest] over the rows of a block.
type unnestNode struct {
	*block
	arrays     []syntax.Expr
	keepsEmpty bool
}

func (n *unnestNode) stage(b *binder, needed []syntax.Expr) *Stage {
	input := n.block.stage(b, slices.Concat(needed, n.arrays))
	stage := appending(input)
	stage.Unnest = &Unnest{Columns: input.places(n.arrays), KeepsEmpty: n.keepsEmpty}
	return stage
}

// ownColumn is like export, but always adds a column, whose values an operator can replace with those of a type.
func (b *binder) ownColumn(k *block, x syntax.Expr, t syntax.Type) syntax.Expr {
	ref := b.newColumn(x.Position(), syntax.PrintExpr(x), t)
	k.exports = append(k.exports, syntax.SelectItem{Pos: x.Position(), Expr: x, Alias: syntax.ColumnPath(ref)[0]})
	return ref
}

// expandSets moves the functions that return rows from the columns of a relation into an operator.
func (b *binder) expandSets(r *relation, keepsEmpty bool) {
	if r.has(isUnnestCall) && r.has(isSeriesCall) {
		b.fail(syntax.ErrorAt(r.block.pos, "WITH ORDINALITY, or generate_subscripts", "generate_series cannot stand beside another function that returns rows"))
	}
	n := &unnestNode{block: r.block, keepsEmpty: keepsEmpty}
	b.splitAt(r, isUnnestCall, func(f *syntax.Call) syntax.Expr {
		n.arrays = append(n.arrays, b.ownColumn(n.block, f.Args[0], b.types[f]))
		return n.arrays[len(n.arrays)-1]
	}, func() *block { return b.newBlock(n.pos, n) })
	b.expandSeries(r)
}

// functionColumns binds a function after FROM, and returns a relation that has no block yet.
func (b *binder) functionColumns(item *syntax.SourceItem, sc *scope) *relation {
	name, x := strings.ToLower(item.Function.Name), b.clause(item.Function, sc)
	r := &relation{alias: cmp.Or(item.Alias, name)}
	switch f, _ := x.(*syntax.Call); {
	case f != nil && f.Name == severalColumns:
		r.columns = []column{{name: "key", x: f.Args[0]}, {name: "value", x: f.Args[1]}}
	case strings.Contains(name, "_array_elements"):
		r.columns = []column{{name: "value", x: x}, {name: r.alias, x: x, hidden: true}}
	default:
		r.columns = []column{{name: r.alias, x: x}}
	}
	if item.Ordinality {
		f, ok := syntax.FindExpr(x, isUnnestCall).(*syntax.Call)
		if !ok {
			b.fail(syntax.ErrorAt(item.Pos, "row_number() OVER ()", "%s does not take WITH ORDINALITY", syntax.Clip(name)))
			return r
		}
		numbers := b.fromLibrary(item.Pos, library.Subscripts, b.shared(f.Args[0]), b.integer(item.Pos, 1))
		r.columns = append(r.columns, column{name: "ordinality", x: b.typed(syntax.CallOf(item.Pos, eachElement, numbers), syntax.TypeBigint)})
	}
	b.rename(r, item.Pos, item.Columns)
	return r
}

// joinFunction adds a function to a scope. If the arguments come from the sources before the function, it runs
// for each of their rows.
func (b *binder) joinFunction(j *syntax.Join, sc *scope) {
	r, below := b.functionColumns(j.Item, sc), sc.block
	x := r.columns[0].x
	if len(sc.tables) > 0 && len(references(x)) == 0 {
		r.block = b.oneRow(j.Pos)
		b.expandSets(r, false)
		b.joinRelation(j, r, nil, sc)
		return
	}
	if !isLateralJoin(j) || (j.Left && isSeriesCall(x)) {
		b.fail(syntax.ErrorAt(j.Pos, "CROSS JOIN, or for arrays and JSON also LEFT JOIN … ON true", "a function that depends on other sources cannot be joined in this way"))
	}
	r.block = below
	b.expandSets(r, j.Left)
	if r.block != below {
		b.exportScope(sc, r.block)
		filterEarly(r, below)
	}
	sc.tables = append(sc.tables, r)
	b.filter(sc.block, b.localCondition(j.On, sc))
}

// isLateralJoin reports whether a join can be computed for each row of its left side, with ON as a filter.
func isLateralJoin(j *syntax.Join) bool {
	return j.Kind != "RIGHT" && j.Kind != "FULL" && j.Using == nil && (!j.Left || isAlwaysTrue(j.On))
}

func isAlwaysTrue(x syntax.Expr) bool {
	v, ok := valueOfConstant(x)
	return ok && truth(&v) == isTrue
}

// earlyFilter is a node that adds columns to the rows of the block below it. It repeats the conditions of the
// block above it there, if they need none of the added columns, so that they select the files of the history.
type earlyFilter struct {
	planNode
	above, below *block
	added        []syntax.Expr
}

// filterEarly puts an earlyFilter under the block of a relation that has only added columns.
func filterEarly(r *relation, below *block) {
	n := &earlyFilter{planNode: r.block.input, above: r.block, below: below}
	if unnest, ok := n.planNode.(*unnestNode); ok {
		n.added = unnest.arrays
	}
	r.block.input = n
}

func (n *earlyFilter) stage(b *binder, needed []syntax.Expr) *Stage {
	isAdded := func(ref syntax.Expr) bool {
		name := syntax.ColumnPath(ref)[0]
		return !n.below.provides(name) || slices.ContainsFunc(n.added, func(x syntax.Expr) bool { return isColumn(x, name) })
	}
	for _, x := range conjuncts(nil, n.above.where, map[syntax.Expr]bool{}) {
		if refs := references(x); len(refs) > 0 && !slices.ContainsFunc(refs, isAdded) {
			b.filter(n.below, b.inside(n.below, x))
		}
	}
	return n.planNode.stage(b, needed)
}
