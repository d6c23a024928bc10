package vectors

import (
	"math"

	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/windows"
)

// convert evaluates sql.LoopConvert.
func (n *node) convert(rest *rowSet) *vector {
	in := n.inputs[0]
	switch {
	case in.kind == coded && in.texts == nil: // its values can be of any kind
		return nil
	case in.kind == windows.Null, in.kind == n.To && (in.kind != windows.Float || in.marked.IsEmpty()):
		return in
	case !in.isNumber() || n.To != windows.Float:
		return nil
	}
	v := n.begin(windows.Float)
	v.present = in.present
	copy(v.floats, in.asFloats(&n.floats[0], rest))
	return v
}

// arithmetic evaluates sql.LoopArithmetic.
func (n *node) arithmetic(rows, rest *rowSet) (v *vector) {
	a, b := n.input(0, rows), n.input(1, rows)
	areTimes := a.kind == windows.Datetime && b.kind == windows.Datetime

	switch {
	case a.kind == windows.Null || b.kind == windows.Null:
		return &n.nothing
	case areTimes && n.Op == "-" && n.SubtractsTimes:
		v = n.begin(windows.Float)
		for i := range v.floats {
			v.floats[i] = civil.Seconds(windows.Tick(a.ints[i] - b.ints[i]))
		}
	case !a.isNumber() || !b.isNumber():
		return nil
	case a.kind == windows.Float || b.kind == windows.Float:
		v = n.begin(windows.Float)
		*rest = both(a.bigints(), b.bigints())
		apply(n.Op, v.floats, a.asFloats(&n.floats[0], rest), b.asFloats(&n.floats[1], rest))
		addInfinite(rest, v.floats)
	case n.Op == "/": // a dropped remainder can cause a remark
		return nil
	default:
		v = n.begin(windows.Bigint)
		apply(n.Op, v.ints, a.ints, b.ints)
		for i := range v.ints {
			if x, y := a.ints[i], b.ints[i]; x != int64(int32(x)) || y != int64(int32(y)) { // the result may overflow
				rest.Add(i)
			}
		}
	}
	v.present = both(&a.present, &b.present)
	rest.And(&v.present)
	return v
}

func apply[T int64 | float64](op string, results, a, b []T) {
	a, b = a[:len(results)], b[:len(results)]
	switch op {
	case "+":
		for i := range results {
			results[i] = a[i] + b[i]
		}
	case "-":
		for i := range results {
			results[i] = a[i] - b[i]
		}
	case "*":
		for i := range results {
			results[i] = a[i] * b[i]
		}
	default:
		for i := range results {
			results[i] = a[i] / b[i]
		}
	}
}

func applyFunction(f func(x, y float64) float64, results, xs, ys []float64) {
	xs, ys = xs[:len(results)], ys[:len(results)]
	for i := range results {
		results[i] = f(xs[i], ys[i])
	}
}

// addInfinite adds the rows whose floats are infinite or NaN.
func addInfinite(rows *rowSet, floats []float64) {
	const exponent = 0x7ff << 52
	for i, x := range floats {
		if math.Float64bits(x)&exponent == exponent {
			rows.Add(i)
		}
	}
}

// math evaluates sql.LoopMath.
func (n *node) math(rows, rest *rowSet) *vector {
	a, b := n.input(0, rows), n.input(min(len(n.operands)-1, 1), rows)
	if a.kind != windows.Float || !b.isNumber() {
		return nil
	}
	v := n.begin(n.To)
	v.present, v.floats = both(&a.present, &b.present), resized(v.floats, n.page.Rows())
	v.present.And(rows)
	*rest = a.marked
	results, xs, ys, f := v.floats, a.floats, b.asFloats(&n.floats[1], rest), n.Math
	if len(n.operands) == 1 {
		ys = results
		clear(ys)
	}
	for from, to := range v.present.Ranges {
		applyFunction(f, results[from:to], xs[from:to], ys[from:to])
	}
	addInfinite(rest, results)
	if n.To == windows.Bigint {
		for i, x := range results {
			v.ints[i] = int64(x)
			if math.Abs(x) > math.MaxInt32 {
				rest.Add(i)
			}
		}
	}
	rest.And(&v.present)
	if n.TakesNull {
		absent := without(rows, &v.present)
		rest.Or(&absent)
		for row := range b.bigints().All { // such a function returns one of its operands
			if row < len(results) && results[row] == ys[row] {
				rest.Add(row)
			}
		}
	}
	return v
}
