package sql

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/timezone"
)

// windowFunctions are the window functions other than aggregates, with the fewest and the most arguments.
var windowFunctions = map[string]struct {
	function    OverFunction
	least, most int
}{
	"ROW_NUMBER": {OverRowNumber, 0, 0}, "RANK": {OverRank, 0, 0}, "DENSE_RANK": {OverDenseRank, 0, 0},
	"PERCENT_RANK": {OverPercentRank, 0, 0}, "NTILE": {OverNtile, 1, 1},
	"LAG": {OverFirst, 1, 3}, "LEAD": {OverFirst, 1, 3}, "FIRST_VALUE": {OverFirst, 1, 1}, "LAST_VALUE": {OverLast, 1, 1},
}

// has reports whether a relation has some kind of node in its columns, ORDER BY or DISTINCT ON.
func (r *relation) has(match func(syntax.Expr) bool) bool {
	return slices.ContainsFunc(r.columns, func(c column) bool { return syntax.ContainsExpr(c.x, match) }) ||
		slices.ContainsFunc(r.order, func(k syntax.OrderKey) bool { return syntax.ContainsExpr(k.X, match) }) ||
		slices.ContainsFunc(r.distinctOn, func(x syntax.Expr) bool { return syntax.ContainsExpr(x, match) })
}

// splitAt moves a relation to a later block, if the relation has calls of some kind. Everything around those
// calls is computed in the later block, and everything else in the relation's own. replace returns what stands
// for a call. last returns the later block once all calls have been replaced.
func (b *binder) splitAt(r *relation, isSpecial func(syntax.Expr) bool, replace func(*syntax.Call) syntax.Expr, last func() *block) {
	if !r.has(isSpecial) || b.err != nil {
		return
	}
	base, moved := r.block, map[syntax.Expr]syntax.Expr{}
	b.move(r, nil, func(x syntax.Expr) syntax.Expr {
		if moved[x] == nil {
			moved[x], _ = syntax.RewriteWhole(x, func(y syntax.Expr) (syntax.Expr, bool) {
				_, isConstant := y.(*syntax.Literal)
				switch b.charge(y.Position(), 1); {
				case isSpecial(y):
					if moved[y] == nil {
						moved[y] = replace(y.(*syntax.Call))
					}
					return moved[y], true
				case isConstant || isInterval(y) && len(references(y)) == 0 && !syntax.ContainsExpr(y, syntax.IsAggregateCall) || b.err != nil:
					return y, true // functions such as date_trunc need their constants
				case !syntax.ContainsExpr(b.shared(y), isSpecial):
					return b.export(base, y), true
				}
				return nil, false
			}, syntax.KeepColumn)
		}
		return moved[x]
	})
	r.block = last()
}

// computeWindows moves the window functions of a relation into operators: one for each sort order.
func (b *binder) computeWindows(r *relation) {
	base, top := r.block, r.block
	var correlated []syntax.Expr // the rows of each key of a subquery are partitioned separately
	for _, key := range r.keys {
		correlated = append(correlated, key.inner)
	}
	nodes := map[string]*overNode{}
	b.splitAt(r, syntax.IsWindowCall, func(f *syntax.Call) syntax.Expr {
		var keys []syntax.OrderKey
		for _, x := range slices.Concat(correlated, f.Over.Partition) {
			keys = append(keys, syntax.OrderKey{X: x, Exact: true})
		}
		partitions := len(keys)
		for i, o := range f.Over.Order {
			keys = append(keys, syntax.OrderKey{X: o.X, Desc: o.Desc, NullsFirst: f.Over.Window.NullsFirst[i], Exact: b.types[o.X] == syntax.TypeText})
		}
		id := decimal(partitions)
		for _, k := range keys {
			id += "\x00" + fullText(k.X) + map[bool]string{true: " DESC"}[k.Desc] + map[bool]string{true: " NULLS FIRST"}[k.NullsFirst]
		}
		n := nodes[id]
		if n == nil {
			n = &overNode{input: top, partitions: partitions, descending: len(f.Over.Order) > 0 && f.Over.Order[0].Desc}
			for i, k := range keys {
				if n.keys = append(n.keys, b.export(base, k.X)); top != base {
					keys[i].X = n.keys[i]
				}
			}
			top.ordering.Keys, nodes[id] = keys, n
			top = b.newBlock(f.Pos, n)
		}
		return b.addCall(n, f, base)
	}, func() *block { return top })
}

// addCall adds a call to an operator, and returns the column of its result. base computes the arguments.
func (b *binder) addCall(n *overNode, f *syntax.Call, base *block) syntax.Expr {
	name, short := strings.ToUpper(f.Name), *f
	short.Over = nil
	c := overCall{OverCall: OverCall{Text: syntax.Clip(syntax.PrintExpr(&short)), Frame: *cmp.Or(f.Over.Window.Frame, &defaultFrame)}}
	kind, isAggregate := syntax.AggregateOf(name)
	w, known := windowFunctions[name]
	if c.Function = w.function; isAggregate && f.Star && kind == windows.Count {
		kind = windows.CountAll
	} else if isAggregate {
		w.least, w.most = 1, 1
	}
	switch err := syntax.CheckArgs(f, name, w.least, w.most); {
	case !known && !isAggregate || f.Distinct:
		return b.fail(syntax.ErrorAt(f.Pos, "", "%s cannot be used with OVER; compute it with GROUP BY in a WITH step, and join that step", c.Text))
	case err != nil:
		return b.fail(err)
	case c.Frame.Range && len(f.Over.Order) != 1 && (isOffset(c.Frame.Start) || isOffset(c.Frame.End)):
		return b.fail(syntax.ErrorAt(f.Over.Pos, "", "RANGE with a distance needs exactly one ORDER BY expression"))
	case name == "NTILE":
		c.Tiles, c.Frame = b.countArgument(f, 0, 1), wholeFrame
	case name == "PERCENT_RANK":
		c.Frame = wholeFrame
	case len(f.Args) > 0:
		c.value = b.export(base, f.Args[0])
		c.Aggregate = windows.Aggregate{Kind: kind, Text: b.types[f.Args[0]] == syntax.TypeText, Overflow: windows.OverflowFloat}
	}
	if name == "LAG" || name == "LEAD" {
		distance := 1.0
		if len(f.Args) > 1 {
			distance = float64(b.countArgument(f, 1, math.MinInt32))
		}
		if len(f.Args) > 2 {
			c.otherwise = b.export(base, f.Args[2])
		}
		if name == "LAG" {
			distance = -distance
		}
		c.Frame = syntax.Frame{Start: distance, End: distance}
	}
	c.result = b.newColumn(f.Pos, c.Text, b.types[f])
	n.calls = append(n.calls, c)
	return c.result
}

func isOffset(distance float64) bool { return distance != 0 && !math.IsInf(distance, 0) }

// countArgument returns an argument that must be a constant integer.
func (b *binder) countArgument(f *syntax.Call, i int, least int64) int64 {
	v, ok := valueOfConstant(b.coerce(f.Args[i], syntax.TypeInteger))
	if !ok || v.Kind() != windows.Bigint || v.Bigint() < least || v.Bigint() > math.MaxInt32 {
		b.fail(syntax.ErrorAt(f.Args[i].Position(), "a constant integer", "%s cannot take %s", strings.ToUpper(f.Name), syntax.Clip(syntax.PrintExpr(f.Args[i]))))
	}
	return v.Bigint()
}

func isSeriesCall(x syntax.Expr) bool {
	f, ok := x.(*syntax.Call)
	return ok && syntax.EqualNames(f.Name, syntax.SeriesFunction)
}

// expandSeries moves a call of generate_series among the columns of a relation into an operator.
func (b *binder) expandSeries(r *relation) {
	n := &seriesNode{input: r.block}
	b.splitAt(r, isSeriesCall, func(f *syntax.Call) syntax.Expr {
		if n.result != nil {
			return b.fail(syntax.ErrorAt(f.Pos, "", "a SELECT can have only one generate_series among its columns; write the others after FROM"))
		}
		if err := syntax.CheckArgs(f, syntax.SeriesFunction, 2, 3); err != nil {
			return b.fail(err)
		}
		n.start, n.stop, n.result = b.export(n.input, f.Args[0]), b.export(n.input, f.Args[1]), b.newColumn(f.Pos, syntax.SeriesFunction, b.types[f])
		step, ok := syntax.Expr(syntax.IntegerAt(f.Pos, 1)), false
		if len(f.Args) == 3 {
			step = f.Args[2]
		}
		if v, isConstant := valueOfConstant(step); isConstant && v.IsNull() {
			return n.result // a series with a NULL has no rows
		} else if b.types[f].IsTime() {
			n.Every, ok = constantInterval(step)
			if ok = ok && n.Every.Length() != 0 && len(f.Args) == 3; b.zone != "" && b.types[f] == syntax.TypeTimestamp {
				n.Zone, _ = timezone.Find(b.zone)
			}
		} else {
			n.Step, ok = v, isConstant && isNumber(&v) && asFloat(&v) != 0
		}
		if !ok {
			return b.fail(syntax.ErrorAt(step.Position(), "a constant other than zero, such as 1 for numbers or INTERVAL '1 hour' for times", "the step of generate_series is not valid"))
		}
		return n.result
	}, func() *block { return b.newBlock(n.input.pos, n) })
}
