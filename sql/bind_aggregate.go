package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/library"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// listAggregate types array_agg and string_agg.
func (b *binder) listAggregate(x *syntax.Call, name string) syntax.Expr {
	if x.Over != nil {
		b.settleSortKeys(x, true)
	}

	if name == "COLLECT" {
		if b.types[x.Args[0]].IsArray() {
			return b.typed(x, syntax.TypeJSON)
		}
		return b.typed(x, b.types[x.Args[0]].ArrayAsJSON())
	}

	for i := range x.Args {
		x.Args[i] = b.asText(x.Args[i])
		if v, isConstant := valueOfConstant(x.Args[i]); isConstant && i == 1 { // NULL is no separator
			x.Args[i] = syntax.TextAt(x.Pos, v.Str())
		}
	}
	return b.typed(x, syntax.TypeText)
}

// statistic binds an aggregate of two variables as an expression of sums: see [library.Term].
func (b *binder) statistic(f *syntax.Call, name string) syntax.Expr {
	if err := syntax.CheckArgs(f, f.Name, 2, 2); err != nil {
		return b.fail(err)
	}
	at := f.Pos
	y, x := b.number(f.Args[0]), b.number(f.Args[1])
	total := func(aggregate string, m library.Moment, part library.Part) syntax.Expr {
		call := *f
		call.Name = aggregate
		call.Args = []syntax.Expr{b.fromLibrary(at, library.Term, b.shared(y), b.shared(x), b.integer(at, int64(m)), b.integer(at, int64(part)))}
		return b.typed(&call, syntax.TypeDouble)
	}
	count := total("SUM", library.One, library.Whole)
	covariance := func(moments ...library.Moment) syntax.Expr {
		sums := []syntax.Expr{count}
		for _, m := range moments {
			sums = append(sums, total("SUM", m, library.High), total("SUM", m, library.Low))
		}
		return b.fromLibrary(at, library.Covariance, sums...)
	}
	call := func(name string, args ...syntax.Expr) syntax.Expr {
		return b.typed(syntax.CallOf(at, name, args...), syntax.TypeDouble)
	}
	zero, one := b.integer(at, 0), b.integer(at, 1)
	// Unlike a difference of sums, VARP is exactly 0 if all values are equal.
	varX, varY := total("VARP", library.X, library.Whole), total("VARP", library.Y, library.Whole)
	xVaries, yVaries := b.operation(">", varX, zero), b.operation(">", varY, zero)
	xy := covariance(library.XY, library.X, library.Y)
	slope := b.choice(xVaries, b.operation("/", xy, covariance(library.XX, library.X, library.X)), nil)
	r := b.operation("/", xy, b.operation("*", call("SQRT", varX), call("SQRT", varY)))
	r = call("GREATEST", call("LEAST", r, one), b.integer(at, -1))
	switch name {
	case "REGR_COUNT":
		return b.convertElement(call("COALESCE", count, zero), syntax.TypeBigint)
	case "COVAR_POP":
		return xy
	case "COVAR_SAMP":
		return b.choice(b.operation(">", count, one), b.operation("/", b.operation("*", xy, count), b.operation("-", count, one)), nil)
	case "REGR_SLOPE":
		return slope
	case "REGR_INTERCEPT":
		return b.operation("-", total("AVG", library.Y, library.Whole), b.operation("*", slope, total("AVG", library.X, library.Whole)))
	case "REGR_R2":
		return b.choice(xVaries, b.choice(yVaries, call("SQUARE", r), one), nil)
	}
	return b.choice(and(xVaries, yVaries), r, nil)
}

// aboveGroups returns a function that moves an expression of a block with groups to a later block. It exports the
// group keys, and asks replace about the other nodes, as substitute does.
func (b *binder) aboveGroups(k *block, replace func(syntax.Expr) syntax.Expr) func(syntax.Expr) syntax.Expr {
	keys, moved := map[string]syntax.Expr{}, map[syntax.Expr]syntax.Expr{}
	for _, g := range k.group {
		if syntax.LiteralOf(g.Expr) == nil {
			keys[fullText(g.Expr)], keys[fullText(b.original(g.Expr))] = g.Expr, g.Expr
		}
	}
	return func(x syntax.Expr) syntax.Expr {
		if moved[x] != nil {
			return moved[x]
		}
		moved[x] = b.substitute(x, func(y syntax.Expr) syntax.Expr {
			if key := keys[fullText(b.shared(y))]; key != nil {
				return b.retyped(b.export(k, key), b.types[y])
			}
			if z := replace(y); z != nil || syntax.ColumnPath(y) == nil {
				return z
			}
			return b.export(k, y) // the compiler says if it is not grouped
		})
		return moved[x]
	}
}

// countsValues reports whether an aggregate must know how often a value has occurred in its group.
func countsValues(x syntax.Expr) bool {
	f, ok := x.(*syntax.Call)
	return ok && syntax.IsAggregateCall(f) && len(f.Args) > 0 && (f.Distinct || syntax.EqualNames(f.Name, syntax.Mode))
}

// valueCounter computes mode() and the aggregates with DISTINCT. A window function counts the occurrences of each
// value within its group, before the rows are grouped:
//
//	SUM(DISTINCT x)   becomes   SUM(CASE WHEN n = 1 THEN x END)
//	mode()            becomes   the x with the highest n
//
// The window function sorts its input. To keep that short, the rows are first grouped by the values too, if all
// other aggregates can be computed from partial results.
//
// Why not a subquery for each aggregate: it would read the source again, and could see other records.
type valueCounter struct {
	*binder
	rows   *block
	keys   []syntax.Expr
	counts relation // has a column for each window function
	above  *block   // exports those columns
	// operands are the exports of rows by their text, so that equal aggregates stay equal.
	operands map[string]syntax.Expr
}

// mergedBy has the aggregate that merges the partial results of another. That of AVG needs a division, too.
var mergedBy = map[string]string{"COUNT": "SUM", "SUM": "SUM", "AVG": "SUM", "MIN": "MIN", "MAX": "MAX"}

// countValues applies a valueCounter to a relation that needs one. The group keys keep their order.
func (b *binder) countValues(r *relation) {
	k := r.block
	has := func(match func(*syntax.Call) bool) bool {
		isSuch := func(x syntax.Expr) bool { return syntax.IsAggregateCall(x) && match(x.(*syntax.Call)) }
		return r.has(isSuch) || syntax.ContainsExpr(k.having, isSuch)
	}
	needsCounts := func(f *syntax.Call) bool { return countsValues(f) && !syntax.EqualNames(f.Name, "COUNT") }
	if b.err != nil || k.streams || !has(needsCounts) {
		return
	}

	if !has(func(f *syntax.Call) bool { return needsCounts(f) && !b.isPlainMode(f) }) {
		has(func(f *syntax.Call) bool {
			if needsCounts(f) {
				b.rankByOccurrences(f)
			}
			return false // so that all calls are visited
		})
		return
	}

	c := &valueCounter{binder: b, rows: k, counts: relation{block: k}, above: b.newBlock(k.pos, nil), operands: map[string]syntax.Expr{}}
	top, lift := b.newBlock(k.pos, c.above), b.aboveGroups(k, c.aggregate)
	for _, g := range k.group {
		c.keys, top.group = append(c.keys, g.Expr), append(top.group, syntax.GroupItem{Pos: g.Pos, Expr: lift(g.Expr)})
	}
	if has(func(f *syntax.Call) bool { return !countsValues(f) && mergedBy[strings.ToUpper(f.Name)] == "" }) {
		k.grouped, k.group = false, nil
	}
	top.grouped, top.having, k.having = true, lift(k.having), nil
	b.move(r, top, lift)
	b.computeWindows(&c.counts)
	c.above.input = c.counts.block
	for i, count := range c.counts.columns {
		c.above.exports[i].Expr = count.x
	}
}

// occurrences is the name of a call that stands for how often a value has occurred in its group. It can only be the
// first sort key of TopOne.
const occurrences = "(occurrences)"

func isOccurrences(x syntax.Expr) bool {
	f, ok := x.(*syntax.Call)
	return ok && f.Name == occurrences
}

// isPlainMode reports whether a call is a mode() whose values have one type, and the order of group keys. The engine
// computes such a mode in one pass, without a valueCounter.
func (b *binder) isPlainMode(f *syntax.Call) bool {
	t := b.types[f.Args[0]]
	isMode := b.postgres && syntax.EqualNames(f.Name, syntax.Mode)
	isScalar := t.IsNumber() || t.IsText() || t.IsTime()
	return isMode && (isScalar || t == syntax.TypeBoolean)
}

// rankByOccurrences turns a call of mode() into the form that the compiler takes for [windows.MostFrequent].
func (b *binder) rankByOccurrences(f *syntax.Call) {
	byCount := syntax.Order{X: syntax.CallOf(f.Pos, occurrences), Desc: true}
	byValue := syntax.Order{X: b.shared(f.Args[0]), Desc: f.Over.Order[0].Desc}

	f.Name = "TopOne"
	f.Over = &syntax.OverClause{Pos: f.Pos, Within: true, Order: []syntax.Order{byCount, byValue}}
}

// aggregate returns what stands for an aggregate after the values have been counted, and nil for any other node.
func (c *valueCounter) aggregate(x syntax.Expr) syntax.Expr {
	switch {
	case !syntax.IsAggregateCall(x):
		return nil
	case countsValues(x):
		return c.counted(x.(*syntax.Call))
	case c.rows.grouped:
		return c.typed(c.merged(*x.(*syntax.Call)), c.types[x])
	}
	return c.withOperands(x, c.operand)
}

// operand exports an operand of an aggregate.
func (c *valueCounter) operand(x syntax.Expr) syntax.Expr {
	if syntax.LiteralOf(x) != nil {
		return x
	}
	if castsToText(x) { // the aggregate looks for this cast
		return c.withOperands(x, c.operand)
	}
	text := fullText(x)
	if c.operands[text] == nil {
		c.operands[text] = c.export(c.rows, x)
		c.groupBy(x)
	}
	return c.operands[text]
}

func (c *valueCounter) groupBy(x syntax.Expr) {
	if c.rows.grouped {
		c.rows.group = append(c.rows.group, syntax.GroupItem{Pos: x.Position(), Expr: x})
	}
}

// merged computes an aggregate from its partial results.
func (c *valueCounter) merged(f syntax.Call) syntax.Expr {
	name := strings.ToUpper(f.Name)
	if name == "AVG" {
		count := f
		f.Name, count.Name = "SUM", "COUNT"
		return &syntax.BinaryExpr{Pos: f.Pos, Op: "/", X: c.merged(f), Y: &syntax.CastExpr{Pos: f.Pos, X: c.merged(count), Kind: windows.Float}}
	}
	partial := c.export(c.rows, &f)
	if name == "COUNT" && len(c.keys) == 0 { // there may be no partial results
		return firstOfAll(syntax.CallOf(f.Pos, mergedBy[name], partial), c.integer(f.Pos, 0))
	}
	if castsToText(f.Args...) {
		partial = &syntax.CastExpr{Pos: f.Pos, X: partial, Kind: windows.String}
	}
	return syntax.CallOf(f.Pos, mergedBy[name], partial)
}

// counted returns what stands for mode() or for an aggregate with DISTINCT.
func (c *valueCounter) counted(f *syntax.Call) syntax.Expr {
	at, name, values := f.Pos, strings.ToUpper(f.Name), f.Args[:1]
	y := c.withOperands(f, c.operand).(*syntax.Call)
	y.Distinct = false
	value := &y.Args[0]
	switch term, _ := f.Args[0].(*syntax.Call); {
	case name == "MIN" || name == "MAX" || name == "TOPONE":
		return y
	case name == syntax.Mode:
		count := syntax.CallOf(at, "ROW_NUMBER")
		if c.rows.grouped {
			count = syntax.CallOf(at, "SUM", &syntax.Call{Pos: at, Name: "COUNT", Star: true})
		}
		order := []syntax.Order{{X: &syntax.IsNull{Pos: at, X: *value}}, {X: c.count(count, values), Desc: true}, {X: c.sortable(*value), Desc: f.Over.Order[0].Desc}}
		y.Name, y.Over = "TopOne", &syntax.OverClause{Pos: at, Within: true, Order: order}
		return y
	case strings.HasPrefix(name, "PERCENTILE") && f.Over != nil && len(f.Over.Order) > 0:
		values, value = []syntax.Expr{f.Over.Order[0].X}, &y.Over.Order[0].X
	case term != nil && term.Name == library.Term+libraryMark:
		values = term.Args[:2]
	case term != nil && slices.Contains([]string{intervalMonths, intervalDays, intervalMicroseconds}, term.Name):
		values = []syntax.Expr{c.sortable(term.Args[0])}
	case f.Over == nil && (name == "COLLECT" || name == "STRING_AGG"): // PostgreSQL sorts to find the duplicates
		y.Over = &syntax.OverClause{Pos: at, Within: true, Order: []syntax.Order{{X: c.sortable(*value)}}}
	}
	*value = c.choice(c.operation("=", c.count(syntax.CallOf(at, "ROW_NUMBER"), values), c.integer(at, 1)), *value, nil)
	return y
}

// count returns the column of a window function over the rows of a group that have the same values.
func (c *valueCounter) count(f *syntax.Call, values []syntax.Expr) syntax.Expr {
	for _, x := range values {
		c.groupBy(x)
	}
	f.Over = &syntax.OverClause{Pos: f.Pos, Partition: slices.Concat(c.keys, values), Window: &syntax.WindowClause{}}
	text := fullText(f)
	if c.operands[text] == nil {
		c.counts.columns = append(c.counts.columns, column{x: f})
		c.operands[text] = c.ownColumn(c.above, f, syntax.TypeBigint)
	}
	return c.operands[text]
}
