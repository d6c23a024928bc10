package vectors

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// argument evaluates a [sql.Argument].
type argument struct {
	sql.Argument
	value *node
	best  *best

	// The current page.
	present     rowSet
	firstNumber int  // the row, until the host has been told of it
	postponed   bool // the statistics may make it unnecessary to read the column
}

// load sets n to the argument's values in some rows.
func (a *argument) load(rows *rowSet, n *windows.Numbers) {
	*n, a.present, a.postponed = windows.Numbers{Present: a.present[:]}, rowSet{}, false
	switch {
	case a.best != nil: // its candidates are single rows
		a.best.load(rows)
	case a.Counted:
		a.present = a.value.presentIn(rows)
	case a.Extreme && a.hasExactBounds():
		column, _ := a.value.stored()
		column.leaveUnknown(rows)
		a.postponed = true
	default:
		a.loadValues(rows, n)
	}
}

func (a *argument) loadValues(rows *rowSet, n *windows.Numbers) {
	v := a.value.eval(rows)
	a.present = both(rows, &v.present)
	isCompound := func(v windows.Value) bool { return v.Kind() >= windows.Record }
	isRefused := a.Numeric && !v.isNumber()
	isSuspect := a.Watched && v.kind == coded && !a.value.isEdge()
	if isRefused || isSuspect || slices.ContainsFunc(v.values, isCompound) {
		a.value.single.Or(&a.present) // the aggregates report such values
		return
	}
	n.Kind, n.Floats, n.Ints, n.Codes = v.kind, v.floats, v.ints, v.codes
	if v.kind == coded {
		n.Entry = v.entry
	}
	if v.kind == windows.Bit || !v.marked.IsEmpty() {
		n.Marked = v.marked[:]
	}
	if a.present == *rows {
		n.Present = nil
	}
}

// isEdge reports whether a node is a column whose texts are edges of the rows' windows, and so are no faulty numbers.
func (n *node) isEdge() bool {
	return n.Loop == sql.LoopColumn && len(n.Term.Path) == 1 && n.page.Periods.HasEdge(strings.ToLower(n.Term.Path[0]))
}

// hasExactBounds reports whether the statistics have the least and the greatest value. They tell neither 21 from
// 21.0, nor 0 from -0.
func (a *argument) hasExactBounds() bool {
	column, b := a.value.stored()
	switch {
	case column == nil || !b.Full:
		return false
	case column.term.isTime():
		return column.page.hasEvenLag()
	}
	return a.value.To == windows.Float && b.Type == history.Number && b.MinFloat != 0 && b.MaxFloat != 0
}

// loadExtremes gives the first two rows the least and the greatest value of a page that is all one group.
func (a *argument) loadExtremes(n *windows.Numbers) {
	column, b := a.value.stored()
	a.present = history.FirstRows(2)
	n.Kind, n.Ints, n.Floats = column.term.kindOf(b.Type), []int64{b.MinInt, b.MaxInt}, []float64{b.MinFloat, b.MaxFloat}
}
