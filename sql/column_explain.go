package sql

import (
	"math"
	"slices"

	"github.com/gemello/gemello/sql/syntax"
)

// ScanWork says how a query works through a file with columns, for EXPLAIN.
type ScanWork struct {
	Columns []string
	// OnVectors has clauses, and Called those of their expressions that have no loop.
	OnVectors, Called []string
	// RowByRow has what takes records off the vectors.
	RowByRow []string

	bound bool // the query is in PostgreSQL's dialect
}

func addOnce(list *[]string, text string) {
	if !slices.Contains(*list, text) {
		*list = append(*list, text)
	}
}

// DescribeScan returns the work of a query that reads records. projects says that its rows come from vectors.
func (q *Query) DescribeScan(projects bool) (w ScanWork) {
	w.bound = q.Strict
	for _, f := range q.fields {
		switch {
		case f.builtin != noBuiltin:
			addOnce(&w.Columns, builtinNames[f.builtin])
		case len(f.path) == 0:
			addOnce(&w.Columns, "the whole payload")
		default:
			addOnce(&w.Columns, syntax.PathText(f.path))
		}
	}
	plan := q.columnPlan
	if plan == nil {
		w.RowByRow = []string{"all records, because of APPLY, CREATE TABLE, JavaScript or the query's size"}
		return w
	}
	w.addFormula(plan.Time)
	if plan.Where != nil {
		w.addClause("WHERE", plan.Where)
	}
	switch {
	case plan.Groups:
		w.addGroups(q)
	case q.Window != nil:
		w.RowByRow = append(w.RowByRow, "aggregates (because of a list)")
	case plan.Best != nil:
		w.addClause("the first rows of each partition", slices.Concat(plan.Keys, plan.Best.formulas())...)
	case q.Top < math.MaxInt64:
		w.addClause("LIMIT", plan.Order[0].Value)
	}
	if projects {
		w.addClause("SELECT", plan.Outputs...)
	} else if q.Window == nil {
		w.RowByRow = append(w.RowByRow, "SELECT")
	}
	return w
}

func (w *ScanWork) addGroups(q *Query) {
	if !q.Total && q.Timestamp == nil && !slices.Contains(w.Columns, syntax.MeasuredText) {
		addOnce(&w.Columns, "time")
	}
	if !q.Total || len(q.Keys) > 0 {
		w.addClause("GROUP BY", q.columnPlan.Keys...)
	}
	var args []*Formula
	for _, a := range q.columnPlan.Args {
		if a.Best != nil {
			args = append(args, a.Best.formulas()...)
		} else {
			args = append(args, a.Value)
		}
	}
	if len(q.Aggregates) > 0 {
		w.addClause("aggregates", args...)
	}
}

func (b *Best) formulas() []*Formula {
	all := slices.Clone(b.Values)
	for _, o := range b.Order {
		all = append(all, o.Value)
	}
	return all
}

func (w *ScanWork) addClause(name string, formulas ...*Formula) {
	onVectors := true
	for _, f := range formulas {
		onVectors = w.addFormula(f) && onVectors
	}
	if onVectors {
		w.OnVectors = append(w.OnVectors, name)
	}
}

// addFormula reports whether a formula needs nothing but vectors.
func (w *ScanWork) addFormula(f *Formula) (onVectors bool) {
	if f.Loop == LoopRecords {
		addOnce(&w.RowByRow, "the records that need "+syntax.Clip(f.text(w.bound)))
		return false
	}
	if call, _ := f.syntax.(*syntax.Call); f.Loop == LoopCall && (call == nil || call.Planned == 0) {
		addOnce(&w.Called, syntax.ClipTo(f.text(w.bound), 100))
	}
	onVectors = true
	for _, operand := range f.Operands {
		onVectors = w.addFormula(operand) && onVectors
	}
	return onVectors
}
