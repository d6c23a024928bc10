package sql

import (
	"fmt"
	"slices"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// ShapeFault describes the rows of reference data in which a geospatial function finds no valid shape.
type ShapeFault struct {
	syntax.Pos
	Reference string // its name in lower case

	expression, step string
	unreadable
}

// unreadable counts such rows, and describes the first.
type unreadable struct {
	count, row    int
	label, reason string
}

// Message returns the fault as a sentence. Without details, the sentence has nothing of the row's content.
func (f *ShapeFault) Message(details bool) string {
	row, rest := fmt.Sprintf("row %d", f.row+1), ""
	if details {
		row, rest = row+f.label, ": "+f.reason
	}
	if f.count > 1 {
		rest += fmt.Sprintf("; %d rows have no valid shape", f.count)
	}
	return fmt.Sprintf("%s of %sthe reference data %s matches nothing, because %s is not a valid shape%s", row, f.step, syntax.Clip(f.Reference), syntax.Clip(f.expression), rest)
}

// ShapeFaults returns the faults in the current reference data of queries. table returns the data of a
// reference, or nil.
func ShapeFaults(queries []*Query, table func(name string) *Table) (faults []ShapeFault) {
	for _, q := range queries {
		for _, n := range q.Nodes() {
			for at := range n.applies {
				for _, f := range n.applies[at].shapeFaults(at, table) {
					if !slices.Contains(faults, f) {
						faults = append(faults, f)
					}
				}
			}
		}
	}
	return faults
}

func (a *apply) shapeFaults(at int, table func(name string) *Table) (faults []ShapeFault) {
	j := a.table
	if j == nil || len(j.shapes) == 0 {
		return nil
	}
	var tables Tables
	for _, name := range j.references() {
		tables.Set(name, table(name))
	}
	rows, step := j.rowsIn(&tables), ""
	if rows == nil || rows.fault != "" {
		return nil
	}
	if j.steps != nil {
		step = "the step " + syntax.Clip(j.name) + " over "
	}
	for _, x := range j.shapes {
		plan := fmt.Sprintf("unreadable %q%q", x.plan, x.folded)
		if u := derive(rows.Table, plan, func() unreadable { return rows.unreadableShapes(at, x) }); u.count > 0 {
			faults = append(faults, ShapeFault{a.pos, j.references()[0], x.text, step, u})
		}
	}
	return faults
}

// unreadableShapes finds the rows for which an expression is neither NULL nor a shape.
func (t *Table) unreadableShapes(at int, x *Expr) (u unreadable) {
	t.eachRow(at, func(env *Env, row int) { // the first row comes last
		var reason string
		if _, err := env.readShape(x.Eval(env), exportedShapes); err != nil {
			reason = err.Error()
		}
		if len(env.Errors) > 0 {
			reason = env.Errors[0].Reason
		}
		if reason != "" {
			u.count, u.row, u.reason = u.count+1, row, reason
		}
	})
	if u.count > 0 && len(t.rows[u.row].Fields) > 0 {
		if first := &t.rows[u.row].Fields[0]; first.Value.Kind() == windows.String {
			u.label = fmt.Sprintf(" (%s %.40q)", syntax.Clip(first.Name), first.Value.Str())
		}
	}
	return u
}

// ReferenceWarnings returns the [KeyWarnings] and the [ShapeFaults] of queries.
func ReferenceWarnings(queries []*Query, table func(name string) *Table) []syntax.Warning {
	warnings := KeyWarnings(queries, table)
	for _, f := range ShapeFaults(queries, table) {
		warnings = append(warnings, syntax.WarningAt(f.Pos, f.Message(true)))
	}
	return warnings
}
