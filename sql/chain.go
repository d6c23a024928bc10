package sql

import (
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// A query can read the rows of another one: windows over windows, APPLY on what a window gives,
// or the rest of a SELECT after an operator (see carrier):
//
//	WITH m AS (SELECT deviceId, AVG(temp) AS t FROM devices GROUP BY deviceId, TumblingWindow(minute, 1))
//	SELECT deviceId, MAX(t) - MIN(t) AS swing INTO swings FROM m GROUP BY deviceId, TumblingWindow(hour, 1)
//
// Rows go from one to the next as typed values. The time of a row is the end of its window.

// chain compiles the query whose rows this one reads.
func (c *compiler) chain(s *syntax.Select) {
	input := *s.Input
	input.Into = nil
	q := c.compile(&input, c.checking)
	c.q.Input, c.meaning[q.meaning] = q, true
	c.q.Source, c.q.FromDevices = q.Source, q.FromDevices
}

// inputColumn compiles a column of the input's rows.
func (c *compiler) inputColumn(x *syntax.ColumnRef) (code, error) {
	if len(x.Path) == 0 {
		return c.recordOr(x)
	}
	at, name := -1, syntax.WrittenAs(x.Path[0])
	var stars []int
	for i, out := range c.q.Input.outputs {
		if out.star {
			stars = append(stars, i)
		} else if out.name == name || at < 0 && syntax.EqualNames(out.name, name) {
			at = i
		}
	}
	path := x.Path
	if at >= 0 && len(path) == 1 { // the usual case, which a join evaluates for every pair
		return code{eval: func(e *Env) windows.Value { return e.row[at] }, input: at + 1}, nil
	}
	if at >= 0 {
		return varying(func(e *Env) windows.Value { return e.member(e.row[at], path[1:]) }), nil
	}
	if isTwin(path) {
		return code{}, errNoTwin(x)
	}
	if len(stars) == 0 || path[0] == syntax.MeasuredColumn { // * does not include $time
		return code{}, syntax.ErrorOf(errkind.UnknownColumn, x.Pos, "a column that the step selects", "the step has no column %s", syntax.Clip(name))
	}
	return varying(func(e *Env) (v windows.Value) {
		for i := 0; i < len(stars) && v.IsNull(); i++ {
			v = e.member(e.row[stars[i]], path)
		}
		return v
	}), nil
}

// AppendValues appends the columns of the row for the result in env, typed, for the query that
// reads them. They may alias what env shows.
func (q *Query) AppendValues(dst []windows.Value, env *Env) []windows.Value {
	env.forget()
	from := len(dst)
	for i := range q.outputs {
		dst = append(dst, q.outputs[i].expr.eval(env))
	}
	if q.limits.finite {
		limitStepRow(dst[from:], env)
	}
	return dst
}

// SetRow makes env show a row of the query's input, which ends at t; key is that of the row, for a
// query without groups. Values and key must stay as they are until the next call.
func (e *Env) SetRow(values []windows.Value, t windows.Tick, key []byte) {
	e.scratch.stale = true
	e.Errors = e.Errors[:0]
	e.row, e.Timestamp, e.rowKey = values, t, key
}
