package sql

import (
	"cmp"
	"math"
	"slices"
	"strings"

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

// splitAt moves a relation to a later block, if the relation has calls of some kind. Everything around those
// calls is computed in the later block, and everything else in the relation's own. replace returns what stands
// for a call. last returns the later block once all calls have been replaced.
func (b *binder) splitAt(r *relation, isSpecial func(expr) bool, replace func(*call) expr, last func() *block) {
	found := slices.ContainsFunc(r.columns, func(c column) bool { return containsExpr(c.x, isSpecial) }) ||
		slices.ContainsFunc(r.order, func(k orderKey) bool { return containsExpr(k.x, isSpecial) })
	if !found || b.err != nil {
		return
	}
	base, moved := r.block, map[expr]expr{}
	b.move(r, nil, func(x expr) expr {
		if moved[x] == nil {
			moved[x], _ = rewriteWhole(x, func(y expr) (expr, bool) {
				_, isConstant := y.(*literal)
				switch b.charge(y.position(), 1); {
				case isSpecial(y):
					if moved[y] == nil {
						moved[y] = replace(y.(*call))
					}
					return moved[y], true
				case isConstant || isInterval(y) && len(references(y)) == 0 && !containsExpr(y, isAggregateCall) || b.err != nil:
					return y, true // functions such as date_trunc need their constants
				case !containsExpr(b.shared(y), isSpecial):
					return b.export(base, y), true
				}
				return nil, false
			}, keepColumn)
		}
		return moved[x]
	})
	r.block = last()
}

// computeWindows moves the window functions of a relation into operators: one for each sort order.
func (b *binder) computeWindows(r *relation) {
	base, top := r.block, r.block
	var correlated []expr // the rows of each key of a subquery are partitioned separately
	for _, key := range r.keys {
		correlated = append(correlated, key.inner)
	}
	nodes := map[string]*overNode{}
	b.splitAt(r, isWindowCall, func(f *call) expr {
		var keys []orderKey
		for _, x := range slices.Concat(correlated, f.over.partition) {
			keys = append(keys, orderKey{x: x, exact: true})
		}
		partitions := len(keys)
		for i, o := range f.over.order {
			keys = append(keys, orderKey{o.x, o.desc, f.over.window.nullsFirst[i], b.types[o.x] == TypeText})
		}
		id := decimal(partitions)
		for _, k := range keys {
			id += "\x00" + fullText(k.x) + map[bool]string{true: " DESC"}[k.desc] + map[bool]string{true: " NULLS FIRST"}[k.nullsFirst]
		}
		n := nodes[id]
		if n == nil {
			n = &overNode{input: top, partitions: partitions, descending: len(f.over.order) > 0 && f.over.order[0].desc}
			for i, k := range keys {
				if n.keys = append(n.keys, b.export(base, k.x)); top != base {
					keys[i].x = n.keys[i]
				}
			}
			top.ordering.keys, nodes[id] = keys, n
			top = b.newBlock(f.Pos, n)
		}
		return b.addCall(n, f, base)
	}, func() *block { return top })
}

// addCall adds a call to an operator, and returns the column of its result. base computes the arguments.
func (b *binder) addCall(n *overNode, f *call, base *block) expr {
	name, short := strings.ToUpper(f.name), *f
	short.over = nil
	c := overCall{OverCall: OverCall{Text: clip(printExpr(&short)), Frame: *cmp.Or(f.over.window.frame, &defaultFrame)}}
	kind, isAggregate := aggregateOf(name)
	w, known := windowFunctions[name]
	if c.Function = w.function; isAggregate && f.star && kind == windows.Count {
		kind = windows.CountAll
	} else if isAggregate {
		w.least, w.most = 1, 1
	}
	switch err := checkArgs(f, name, w.least, w.most); {
	case !known && !isAggregate || f.distinct:
		return b.fail(errorAt(f.Pos, "", "%s cannot be used with OVER; compute it with GROUP BY in a WITH step, and join that step", c.Text))
	case err != nil:
		return b.fail(err)
	case c.Frame.Range && len(f.over.order) != 1 && (isOffset(c.Frame.Start) || isOffset(c.Frame.End)):
		return b.fail(errorAt(f.over.pos, "", "RANGE with a distance needs exactly one ORDER BY expression"))
	case name == "NTILE":
		c.Tiles, c.Frame = b.countArgument(f, 0, 1), wholeFrame
	case name == "PERCENT_RANK":
		c.Frame = wholeFrame
	case len(f.args) > 0:
		c.value = b.export(base, f.args[0])
		c.Aggregate = windows.Aggregate{Kind: kind, NumbersFirst: true, Text: b.types[f.args[0]] == TypeText, Overflow: windows.OverflowFloat}
	}
	if name == "LAG" || name == "LEAD" {
		distance := 1.0
		if len(f.args) > 1 {
			distance = float64(b.countArgument(f, 1, math.MinInt32))
		}
		if len(f.args) > 2 {
			c.otherwise = b.export(base, f.args[2])
		}
		if name == "LAG" {
			distance = -distance
		}
		c.Frame = Frame{Start: distance, End: distance}
	}
	c.result = b.newColumn(f.Pos, c.Text, b.types[f])
	n.calls = append(n.calls, c)
	return c.result
}

func isOffset(distance float64) bool { return distance != 0 && !math.IsInf(distance, 0) }

// countArgument returns an argument that must be a constant integer. NULL, which a parameter is before it has a
// value, counts as 1.
func (b *binder) countArgument(f *call, i int, least int64) int64 {
	v, ok := valueOfConstant(b.coerce(f.args[i], TypeInteger))
	if ok && v.IsNull() && b.parsed.parameters[literalOf(f.args[i])] > 0 {
		return 1
	}
	if !ok || v.Kind() != windows.Bigint || v.Bigint() < least || v.Bigint() > math.MaxInt32 {
		b.fail(errorAt(f.args[i].position(), "a constant integer", "%s cannot take %s", strings.ToUpper(f.name), clip(printExpr(f.args[i]))))
	}
	return v.Bigint()
}

func isSeriesCall(x expr) bool {
	f, ok := x.(*call)
	return ok && equalNames(f.name, seriesFunction)
}

// expandSeries moves a call of generate_series among the columns of a relation into an operator.
func (b *binder) expandSeries(r *relation) {
	n := &seriesNode{input: r.block}
	b.splitAt(r, isSeriesCall, func(f *call) expr {
		if n.result != nil {
			return b.fail(errorAt(f.Pos, "", "a SELECT can have only one generate_series among its columns; write the others after FROM"))
		}
		if err := checkArgs(f, seriesFunction, 2, 3); err != nil {
			return b.fail(err)
		}
		n.start, n.stop, n.result = b.export(n.input, f.args[0]), b.export(n.input, f.args[1]), b.newColumn(f.Pos, seriesFunction, b.types[f])
		step, ok := expr(integerAt(f.Pos, 1)), false
		if len(f.args) == 3 {
			step = f.args[2]
		}
		if v, isConstant := valueOfConstant(step); isConstant && v.IsNull() {
			return n.result // a series with a NULL has no rows
		} else if b.types[f].isTime() {
			n.Every, ok = constantInterval(step)
			if ok = ok && n.Every.Length() != 0 && len(f.args) == 3; b.zone != "" && b.types[f] == TypeTimestamp {
				n.Zone, _ = timezone.Find(b.zone)
			}
		} else {
			n.Step, ok = v, isConstant && isNumber(&v) && asFloat(&v) != 0
		}
		if !ok {
			return b.fail(errorAt(step.position(), "a constant other than zero, such as 1 for numbers or INTERVAL '1 hour' for times", "the step of generate_series is not valid"))
		}
		return n.result
	}, func() *block { return b.newBlock(n.input.pos, n) })
}
