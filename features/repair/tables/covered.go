package tables

import (
	"slices"

	"github.com/gemello/gemello/sql/past/recompute"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
)

// A window without a row is known to be empty only if it has been computed while its input existed. So a range whose
// input is gone adds no doubt about the pipeline's own past, but it does about the time before, which it was to fill.

// maxCovered is the length of a full [Table.Covered]. Forgetting its oldest spans can only add doubt.
const maxCovered = 16

// beginCovering gives a table the windows of its live pipeline, before a piece can move Begin.
func (t *Table) beginCovering(now windows.Tick) {
	if t.Covered != nil {
		return
	}

	// The first windows can depend on input from before the pipeline's start.
	start := min(t.Begin, now)
	after := max(start, t.Affected(windows.Instant(start)).Last())
	t.Covered = windows.SpansOf(windows.Span{After: after, Until: windows.MaxTick})
}

// cover notes that a range has computed some windows, or has put them in doubt.
func (t *Table) cover(ends windows.Span) {
	all := t.Covered.With(ends)
	t.Covered = all[max(len(all)-maxCovered, 0):]
}

// unfilled returns the windows that a piece of a range could not compute, and that nothing has computed before.
func (t *Table) unfilled(found recompute.Findings) doubts.Set {
	var covered doubts.Set
	for _, ends := range t.Covered {
		covered = append(covered, doubts.Entry{Ends: ends})
	}

	// The table inherits the doubts about the rows that its source lacks.
	lacking := found.Lacking.Where(func(e doubts.Entry) bool { return e.Obstacle.Code != reasons.NeedsRefill })
	tooLarge := found.Kept.Where(func(e doubts.Entry) bool { return e.Obstacle.Code == reasons.TooLarge })
	return slices.Concat(lacking, tooLarge).Without(covered).OnGrid(t.Grid())
}
