package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/syntax"
)

// labelColumn returns the column of a window's row that a path means, or noBuiltin. A row's state changes later, and
// a pipeline has the time of a row in $time, so only queries over the past have these columns.
func (c *compiler) labelColumn(path []string) builtin {
	overPast := c.o.Finite && !c.o.Replay
	if !overPast || c.devices || len(path) != 1 {
		return noBuiltin
	}

	return builtinAmong(path[0], builtinState, builtinEnd)
}

// LabelColumns returns the columns that a query over the past takes from the label of a window's row.
func LabelColumns() []Column {
	return []Column{
		{Name: syntax.StateColumn, Type: syntax.TypeText},
		{Name: syntax.StartColumn, Type: syntax.TypeTimestamp},
		{Name: syntax.EndColumn, Type: syntax.TypeTimestamp},
	}
}

// ReadsLabel reports whether a leaf needs [Envelope.State] or [Envelope.Period].
func (q *Query) ReadsLabel() bool {
	return slices.ContainsFunc(q.fields, func(f field) bool { return f.builtin >= builtinState })
}

// The names of $start and $end in PostgreSQL's dialect.
const periodStart, periodEnd = "period_start", "period_end"

// PeriodColumns returns the columns that PostgreSQL's dialect lists for a topic with rows of windows.
func PeriodColumns() []Column {
	return []Column{
		{Name: periodStart, Type: syntax.TypeTimestamp, Path: []string{syntax.StartColumn}},
		{Name: periodEnd, Type: syntax.TypeTimestamp, Path: []string{syntax.EndColumn}},
	}
}

// isPeriodBound reports whether a column is $start or $end under another name.
func (c *Column) isPeriodBound() bool {
	return len(c.Path) == 1 && (c.Path[0] == syntax.StartColumn || c.Path[0] == syntax.EndColumn)
}

// ReadsState reports whether a leaf needs [Envelope.State].
func (q *Query) ReadsState() bool {
	return slices.ContainsFunc(q.fields, func(f field) bool { return f.builtin == builtinState })
}
