package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// A time has many spellings, such as 08:00:00Z and 09:00:00.000+01:00, and the operator = treats
// them as equal. A join finds its matches by encoded keys, so it encodes such a string as the time.
// The column itself keeps its text.

// matchesTimes reports whether an equality in ON compares strings that are times as times. The
// operands are the expressions of both sides.
func matchesTimes(operands ...syntax.Expr) bool {
	isDeviceID := func(x syntax.Expr) bool {
		path := syntax.ColumnPath(x)
		return len(path) > 0 && syntax.EqualNames(path[len(path)-1], builtinNames[builtinDevice])
	}
	// Two IDs are two devices, whatever the IDs look like.
	if slices.ContainsFunc(operands, isDeviceID) {
		return false
	}
	return !castsToText(operands...) && slices.ContainsFunc(operands, mayBeTimeText)
}

// timeKeys returns [Join.TimeKeys] for the node of a join.
func timeKeys(join *syntax.Operation) (keys []int) {
	for i := range join.Keys {
		var operands []syntax.Expr
		for _, part := range slices.Concat(join.Sides...) {
			operands = append(operands, part.Items[i].Expr)
		}
		if matchesTimes(operands...) {
			keys = append(keys, i)
		}
	}
	return keys
}

// asTime returns the time that a string spells, and any other value unchanged.
func asTime(v windows.Value) windows.Value {
	if mayBeTime(v.Str()) {
		if t, ok := windows.RecognizeTime(v.Str()); ok {
			return windows.DatetimeOf(t)
		}
	}
	return v
}

// AppendOperatorKey appends the tuple by which the query's operator brings rows together, given
// the values of a row's key columns.
func (q *Query) AppendOperatorKey(dst []byte, keys []windows.Value) []byte {
	if a := q.Actor(); a != nil {
		return a.AppendKey(dst, keys)
	}
	j, isJoin := q.Operator.(*Join)
	if !isJoin || len(j.TimeKeys) == 0 {
		return windows.AppendTuple(dst, keys...)
	}
	for i, v := range keys {
		if slices.Contains(j.TimeKeys, i) {
			v = asTime(v)
		}
		dst = windows.AppendTuple(dst, v)
	}
	return dst
}

// addTableKey adds an equality to the keys of a join with reference data.
func (c *compiler) addTableKey(j *tableJoin, probe, key syntax.Expr) {
	sides := [2]*Expr{c.compileExpr(probe), c.compileExpr(key)}
	if matchesTimes(probe, key) {
		j.timeKeys = true
		for _, x := range sides {
			eval := x.eval
			x.code = varying(func(e *Env) windows.Value { return asTime(eval(e)) })
			x.folded += " as a time" // queries share the index of a table by this text
		}
	}
	j.probes, j.keys = append(j.probes, sides[0]), append(j.keys, sides[1])
}
