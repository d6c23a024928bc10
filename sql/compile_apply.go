package sql

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

// An APPLY gives a query several rows for one record: one for each element of an array, or
// each member of a record. With several APPLYs there is one for each combination.
type apply struct {
	pos   syntax.Pos
	arg   *Expr
	outer bool // without elements there is one row, whose element is NULL
	array bool // GetArrayElements, else GetRecordProperties
	// table is set for a JOIN with reference data, which gives the rows that match. arg only has the text of ON.
	table *tableJoin
	keys  []tableKey // of such a join, for warnings
}

// Names of the columns that an element has.
const (
	arrayIndex, arrayValue     = "ArrayIndex", "ArrayValue"
	propertyName, propertyText = "PropertyName", "PropertyValue"
)

// refuseAppliedTime refuses TIMESTAMP BY and OVER with the columns of an APPLY or of reference data. A
// record gets its time first, so those columns would always be NULL.
func (c *compiler) refuseAppliedTime(from *syntax.SourceItem) {
	for _, x := range append([]syntax.Expr{from.Timestamp}, from.Over...) {
		_, err := syntax.Rewrite(x, func(r *syntax.ColumnRef) (syntax.Expr, error) {
			if r.Apply == 0 {
				return r, nil
			}
			return nil, syntax.ErrorAt(r.Pos, "", "TIMESTAMP BY comes before APPLY and JOIN, and cannot use their columns; "+
				"write the rows to a topic with one pipeline, and read that topic with TIMESTAMP BY in a second pipeline")
		})
		c.faults.add(err)
	}
}

// applied compiles the APPLYs of a query, each of which sees those before it.
func (c *compiler) applied(s *syntax.Select) {
	for _, a := range s.Applies {
		if a.Reference != nil {
			c.applies = append(c.applies, a.Number) // ON sees the rows
			join := c.joinTable(s, a)
			join.keys = c.tableKeys(join.table, a.Arg)
			c.q.applies = append(c.q.applies, join)
			continue
		}
		c.q.applies = append(c.q.applies, apply{pos: a.Pos, arg: c.compileExpr(a.Arg), outer: a.Outer, array: strings.EqualFold(a.Function, "GetArrayElements")})
		c.applies = append(c.applies, a.Number)
	}
}

// describe describes the APPLY at a place in a plan.
func (a *apply) describe(at int, line planLines) {
	if j := a.table; j != nil {
		line(appliedName(at, nil), " reference ", syntax.QuoteName(strings.Join(j.references(), ",")), " ", j.plan, " on ", a.arg, fmt.Sprintf(" outer %t", a.outer))
		return
	}
	line(appliedName(at, nil), " ", a.arg, fmt.Sprintf(" outer %t array %t", a.outer, a.array))
}

// appliedName is a column of an APPLY in a plan.
func appliedName(at int, path []string) string {
	name := "apply" + decimal(at+1)
	for _, p := range path {
		name += "." + syntax.QuoteName(p)
	}
	return name
}

// appliedColumn compiles a column of what an APPLY gives.
func (c *compiler) appliedColumn(x *syntax.ColumnRef) code {
	at, path := slices.Index(c.applies, x.Apply), x.Path
	if i := slices.IndexFunc(c.tableJoins, func(j *tableJoin) bool { return j.number == x.Apply }); i >= 0 && len(path) > 0 {
		c.withdrawUse(x.Pos)
		return c.tableJoins[i].column(at, path)
	}
	return varying(func(e *Env) windows.Value { return e.member(e.applied[at], path) })
}

// member compiles a member of a record that is no column.
func (c *compiler) member(x *syntax.MemberExpr) (code, error) {
	v, err := c.expr(x.X)
	if err != nil {
		return code{}, err
	}
	f, path := v.eval, x.Path
	return fold(func(e *Env) windows.Value { return e.member(f(e), path) }, v), nil
}

// member follows names from a record on; where one is missing it gives NULL.
func (e *Env) member(v windows.Value, path []string) windows.Value {
	for _, name := range path {
		if v.Kind() != windows.Record || !e.read(&v) {
			return windows.Value{}
		}
		v = property(v.Record(), name)
	}
	return v
}

// Applies reports whether a record can give several rows, or none: see [Query.EachApplied].
func (q *Query) Applies() bool { return len(q.applies) > 0 }

// ErrTooMuch ends [Query.EachApplied] when a record goes beyond a limit. Env.Errors names the limit.
var ErrTooMuch = errors.New("the record produces too much output when APPLY or a JOIN with reference data expands it into rows")

// EachApplied calls f for each row that the APPLYs of the query make of the record in env. It
// stops at the first error of f, and with ErrTooMuch after MaxApplied rows or too much work.
func (q *Query) EachApplied(env *Env, f func() error) error {
	defer clear(env.applied) // TIMESTAMP BY of the next record must not see an element
	rows := 0
	return q.apply(env, 0, func() error {
		if rows++; rows > MaxApplied {
			env.refuse(q.applies[0].arg.text, "one record produces more than "+decimal(MaxApplied)+" rows")
			return ErrTooMuch
		}
		return f()
	})
}

// apply goes through the elements of the APPLY at a place, and for each through the later APPLYs.
func (q *Query) apply(env *Env, at int, f func() error) error {
	if !env.spend(elementWork + q.limits.row) {
		return ErrTooMuch
	}
	if at == len(q.applies) {
		return f()
	}
	a := &q.applies[at]
	if a.table != nil {
		return q.join(env, at, f)
	}
	env.applied[at] = windows.Value{}
	v := a.arg.Eval(env)
	next := func(key, value windows.Field) error {
		env.applied[at] = windows.RecordOf(&windows.Object{Fields: []windows.Field{key, value}})
		return q.apply(env, at+1, f)
	}
	n := 0
	switch {
	case a.array && v.Kind() == windows.Array:
		for i, element := range v.Array() {
			n++
			if err := next(windows.Field{Name: arrayIndex, Value: windows.BigintOf(int64(i))}, windows.Field{Name: arrayValue, Value: element}); err != nil {
				return err
			}
		}
	case !a.array && v.Kind() == windows.Record:
		for _, m := range v.Record().Fields {
			n++
			if err := next(windows.Field{Name: propertyName, Value: windows.StringOf(m.Name)}, windows.Field{Name: propertyText, Value: m.Value}); err != nil {
				return err
			}
		}
	case !v.IsNull():
		env.Remarks.Report(remark.Event{Kind: remark.Mismatch, Text: a.arg.text, Value: v})
	}
	if n > 0 || !a.outer {
		return nil
	}
	return q.apply(env, at+1, f)
}
