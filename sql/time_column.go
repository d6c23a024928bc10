package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// timeColumn returns the top-level payload field that an expression reads as a time, or "" if the
// expression does anything else.
func (c *compiler) timeColumn(x syntax.Expr) string {
	switch x := syntax.InPlan(x).(type) {
	case *syntax.CastExpr:
		if x.Kind == windows.Datetime {
			return c.timeColumn(x.X)
		}
	case *syntax.ColumnRef:
		if f, err := c.resolve(x); err == nil && x.Apply == 0 && len(f.path) == 1 {
			return f.path[0]
		}
	}
	return ""
}

// ReadsTimeColumn reports whether a leaf uses $time anywhere.
func (q *Query) ReadsTimeColumn() bool {
	return slices.ContainsFunc(q.fields, func(f field) bool { return f.builtin == builtinMeasured })
}

// timedByLabel reports whether a leaf takes its event times from the labels of the rows that it reads,
// unless those rows have a column $time.
func (q *Query) timedByLabel() bool {
	return q.TimeColumn == syntax.MeasuredText && slices.ContainsFunc(q.fields, func(f field) bool { return f.byWindow })
}

// GivesRowTimes reports whether a leaf that reads the query's rows gets the System.Timestamp() of each row
// as its event time. chained reports whether a leaf of the query follows its own writer.
func (q *Query) GivesRowTimes(reader *Query, chained func(leaf *Query) bool) bool {
	column := reader.TimeColumn
	at := slices.IndexFunc(q.outputs, func(o output) bool { return o.name == column })
	if at < 0 {
		at = slices.IndexFunc(q.outputs, func(o output) bool { return syntax.EqualNames(o.name, column) })
	}
	if at >= 0 {
		return q.holdsRowTime(at, chained)
	}
	if reader.timedByLabel() && q.FollowsWindow() {
		return true
	}
	copies := slices.ContainsFunc(q.outputs, func(o output) bool { return o.star && o.expr == nil })
	return copies && q.IsLeaf() && syntax.EqualNames(q.TimeColumn, column) && !q.timedByLabel() && chained(q)
}

func (q *Query) holdsRowTime(at int, chained func(leaf *Query) bool) bool {
	if q.Inputs != nil {
		_, joins := q.Operator.(*Join) // a pair has the time of its later row
		_, matches := q.Operator.(*Match)
		return !joins && !matches && !slices.ContainsFunc(q.Inputs, func(in Input) bool { return !in.Query.holdsRowTime(at, chained) })
	}
	if at >= len(q.outputs) || q.outputs[at].star {
		return false
	}
	switch x := q.outputs[at].expr; {
	case x.rowTime:
		return true
	case q.Window != nil:
		return false
	case q.Input != nil:
		return x.input > 0 && q.Input.holdsRowTime(x.input-1, chained)
	default:
		return x.column > 0 && slices.EqualFunc(q.fields[x.column-1].path, []string{q.TimeColumn}, syntax.EqualNames) && chained(q)
	}
}

// isRowTime reports whether an expression is the time of its row.
func isRowTime(x syntax.Expr) bool {
	switch x := syntax.InPlan(x).(type) {
	case *syntax.CastExpr:
		return x.Kind == windows.Datetime && isRowTime(x.X)
	case *syntax.Call:
		return x.Name == "System.Timestamp" || x.Name == "System.WindowEnd"
	}
	return false
}
