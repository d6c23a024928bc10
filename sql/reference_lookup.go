package sql

import (
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/gemello/gemello/sql/geo"
	"github.com/gemello/gemello/windows"
)

// Limits of what a step over reference data may make of one version.
const (
	maxStepValues = 4_000_000
	maxStepBytes  = 128 << 20
	maxStepWork   = 8 * MaxWork
)

// joined is what an environment knows of one join with reference data. It is renewed when a table
// changes, so that a record finds its index without a lookup by name.
type joined struct {
	of      *Tables
	changes int // of the tables, plus one

	rows    *tableRows // nil: a table is missing
	index   *tableIndex
	tree    *geo.Index
	shapes  [][]*geo.Shape    // by the place in tableJoin.shapes, and by row
	columns [][]windows.Value // by their use in the query, and by row; filled when first needed
	row     int               // that the APPLY gives at the moment; -1: none
	found   []int32           // scratch of the spatial index
}

// tableRows are the rows that a join looks at, or the reason why a step could not make them.
type tableRows struct {
	*Table
	fault string
}

// join goes through the rows of reference data that match the record, and for each through the
// later APPLYs.
func (q *Query) join(env *Env, at int, f func() error) error {
	a := &q.applies[at]
	j, s := a.table, q.joined(env, at)
	if s.rows == nil {
		return nil
	}
	if s.rows.fault != "" {
		env.refuse(j.name, s.rows.fault)
		return ErrTooMuch
	}
	errs := len(env.Errors)
	// The candidates are a chain of the index, a list of the spatial index, or all rows.
	row, list := int32(0), []int32(nil)
	switch {
	case s.index != nil:
		row = s.index.find(env, j.probes)
	case s.tree != nil:
		s.row = -1
		s.found = env.nearRows(s.found[:0], s.tree, j.near)
		row, list = shift(s.found)
	}
	if len(env.Errors) > errs {
		j.forgive(env, errs)
		return nil
	}
	matched := false
	for rows := s.rows.rows; row >= 0 && int(row) < len(rows); {
		env.applied[at], s.row = windows.RecordOf(&rows[row]), int(row)
		match := true
		if j.rest != nil {
			if !env.spend(j.rowWork) {
				return ErrTooMuch
			}
			env.forget()
			if match = j.rest.cond(env) == isTrue; len(env.Errors) > errs {
				j.forgive(env, errs)
				return nil
			}
		}
		if match {
			if err := q.apply(env, at+1, f); err != nil {
				return err
			}
			matched, errs = true, len(env.Errors)
		}
		switch {
		case s.index != nil && s.index.unique:
			row = -1
		case s.index != nil:
			row = s.index.next[row]
		case s.tree != nil:
			row, list = shift(list)
		default:
			row++
		}
	}
	if matched || !a.outer {
		return nil
	}
	env.applied[at], s.row = windows.Value{}, -1
	return q.apply(env, at+1, f)
}

// JoinsOnce reports whether the query's APPLYs give at most one row for any record, because each of
// them looks up a key that is unique in the current reference data.
func (q *Query) JoinsOnce(env *Env) bool {
	for at := range q.applies {
		if q.applies[at].table == nil {
			return false
		}
		if index := q.joined(env, at).index; index == nil || !index.unique {
			return false
		}
	}
	return true
}

// shift returns the first row of a list, or -1, and the rest of the list.
func shift(list []int32) (int32, []int32) {
	if len(list) == 0 {
		return -1, nil
	}
	return list[0], list[1:]
}

// forgive takes back the errors of ON, which follow the first errs, if WHERE drops the record anyway.
func (j *tableJoin) forgive(env *Env, errs int) {
	if j.filter == nil {
		return
	}
	failed := len(env.Errors)
	env.forget()
	if j.filter.cond(env) != isTrue && len(env.Errors) == failed {
		failed = errs
	}
	env.Errors = env.Errors[:failed]
}

// joined returns the state of the join at a place, for the tables that hold now.
func (q *Query) joined(env *Env, at int) *joined {
	if env.joins == nil {
		env.joins = make([]joined, len(q.applies))
	}
	s := &env.joins[at]
	if env.Tables != nil && (s.of != env.Tables || s.changes != env.Tables.changes+1) {
		*s = q.applies[at].table.prepare(env.Tables, at)
	}
	return s
}

// prepare finds the rows and indexes of the join, and makes those that no partition has made yet.
func (j *tableJoin) prepare(tables *Tables, at int) joined {
	s := joined{of: tables, changes: tables.changes + 1, rows: j.rowsIn(tables), row: -1}
	if s.rows == nil || s.rows.fault != "" {
		return s
	}
	t := s.rows.Table
	s.columns = make([][]windows.Value, j.columns)
	plan := func(kind string, xs ...*Expr) string {
		var b strings.Builder
		for _, x := range xs {
			writeParts(&b, kind, x)
		}
		return b.String()
	}
	shapes := func(x *Expr) []*geo.Shape {
		return derive(t, plan("shapes", x), func() []*geo.Shape { return t.shapes(at, x) })
	}
	for _, x := range j.shapes {
		s.shapes = append(s.shapes, shapes(x))
	}
	if len(j.keys) > 0 {
		s.index = derive(t, plan("index", j.keys...), func() *tableIndex { return t.index(at, j.keys) })
	} else if j.shape != nil {
		s.tree = derive(t, plan("tree", j.shape), func() *geo.Index { return geo.NewIndex(shapes(j.shape)) })
	}
	return s
}

// rowsIn returns the rows of the join's reference or step, or nil if a table is missing.
func (j *tableJoin) rowsIn(tables *Tables) *tableRows {
	names := j.references()
	if len(names) == 0 || slices.ContainsFunc(names, func(name string) bool { return tables.get(name) == nil }) {
		return nil
	}
	switch first := tables.get(names[0]); {
	case j.steps == nil:
		return &tableRows{Table: first}
	case len(names) == 1:
		return derive(first, j.plan, func() *tableRows { return j.runSteps(tables) })
	}
	return j.runSteps(tables) // no one table can keep what also depends on others
}

// runSteps computes the rows of a step over reference data. A column whose expression fails is NULL.
func (j *tableJoin) runSteps(tables *Tables) *tableRows {
	t := &Table{derived: new(sync.Map)}
	values, bytes, work := 0, 0, 0
	for _, step := range j.steps {
		q, env := step.query, step.query.NewEnv()
		env.Tables = tables
		first := q.joined(env, 0)
		for i := range first.rows.rows {
			env.applied[0], first.row = windows.RecordOf(&first.rows.rows[i]), i
			env.Errors, env.work = env.Errors[:0], 0
			err := q.apply(env, 1, func() error {
				if q.Accept(env) {
					if v := step.record.Eval(env); v.Kind() == windows.Record {
						t.rows = append(t.rows, *v.Record())
						values, bytes = values+len(v.Record().Fields)+1, bytes+SizeOf(&v)
					}
				}
				if env.Errors = env.Errors[:0]; values > maxStepValues || bytes > maxStepBytes {
					return ErrTooMuch
				}
				return nil
			})
			if work += env.work; errors.Is(err, ErrTooMuch) || work > maxStepWork {
				return &tableRows{fault: "the step makes too many rows of the reference data, or takes too long; prepare the data before you upload it"}
			}
		}
	}
	return &tableRows{Table: t}
}

// eachRow calls f for each row from the last to the first, with an environment in which the APPLY
// at a place gives that row. Errors are ignored, so an expression that fails is NULL. Once the rows
// have used up their work together, each further row gets the least allowance.
func (t *Table) eachRow(at int, f func(env *Env, row int)) {
	env := &Env{query: &Query{limits: limits{shares: 1}}, applied: make([]windows.Value, at+1)}
	work := 0
	for i := range slices.Backward(t.rows) {
		if work += env.work; work > maxStepWork {
			env.query.limits.shares = MaxWork
		}
		env.applied[at], env.Errors, env.work = windows.RecordOf(&t.rows[i]), env.Errors[:0], 0
		f(env, i)
	}
}

// column compiles a column of the join's rows. A join mostly waits for memory, so the column is read
// from an array of its own instead of being searched in the row.
func (j *tableJoin) column(at int, path []string) code {
	use, name, rest := j.columns, path[0], path[1:]
	j.columns++
	return varying(func(e *Env) windows.Value {
		if at >= len(e.joins) || e.joins[at].row < 0 { // the table is being indexed, or no row matches
			return e.member(e.applied[at], path)
		}
		s := &e.joins[at]
		if s.columns[use] == nil {
			s.columns[use] = s.rows.column(name)
		}
		if len(rest) == 0 {
			return s.columns[use][s.row]
		}
		return e.member(s.columns[use][s.row], rest)
	})
}

// maxShared bounds the distinct strings of a column that rows share.
const maxShared = 4096

// column returns the value of a column for each row. Rows with equal strings get the same string.
func (t *Table) column(name string) []windows.Value {
	return derive(t, "column "+name, func() []windows.Value {
		values, shared := make([]windows.Value, len(t.rows)), map[string]string{}
		for i := range t.rows {
			v := property(&t.rows[i], name)
			if text, found := shared[v.Str()]; found && v.Kind() == windows.String {
				v = windows.StringOf(text)
			} else if len(shared) < maxShared {
				shared[v.Str()] = v.Str()
			}
			values[i] = v
		}
		return values
	})
}
