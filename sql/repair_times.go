package sql

import "github.com/gemello/gemello/windows"

// Times is a range that includes both bounds.
type Times struct{ First, Last windows.Tick }

var noTimes = Times{windows.MaxTick, windows.MinTick}

// IsEmpty reports whether the range has no time.
func (t Times) IsEmpty() bool { return t.First > t.Last }

// Has reports whether a time is in the range.
func (t Times) Has(at windows.Tick) bool { return t.First <= at && at <= t.Last }

// Common returns the times that are in both ranges.
func (t Times) Common(other Times) Times {
	return Times{max(t.First, other.First), min(t.Last, other.Last)}
}

// Overlaps reports whether two ranges have a time in common.
func (t Times) Overlaps(other Times) bool { return !t.Common(other).IsEmpty() }

// Join returns the shortest range that contains both ranges.
func (t Times) Join(other Times) Times {
	switch {
	case other.IsEmpty():
		return t
	case t.IsEmpty():
		return other
	}
	return Times{min(t.First, other.First), max(t.Last, other.Last)}
}

// bounded cuts a range to the times for which the arithmetic of windows is defined.
func (t Times) bounded() Times { return t.Common(Times{windows.MinTick, windows.MaxTick}) }

// Affected returns the times of the rows that records with some event times can change. The query must
// belong to a [RepairPlan].
func (q *Query) Affected(events Times) Times {
	input := noTimes
	if events = events.bounded(); events.IsEmpty() {
		return noTimes
	}
	for _, part := range q.Parts() {
		if part.IsLeaf() { // a record makes duplicates of later records
			input = input.Join(Times{events.First, events.Last + part.Within()})
		}
		for _, in := range part.Reads() {
			input = input.Join(in.Query.Affected(events))
		}
	}
	if q.Window == nil || input.IsEmpty() {
		return input
	}
	return Times{q.Window.FirstEnd(input.First), q.Window.FinalEnd(input.Last + q.heldFor())}
}

// neededFor returns the event times of the records on which the rows with some times depend.
func (q *Query) neededFor(rows Times) Times {
	w := q.Window
	if rows = rows.bounded(); w != nil && !rows.IsEmpty() {
		rows = Times{w.EndFrom(rows.First), w.PreviousEnd(w.EndFrom(rows.Last + 1))}
	}
	input, events := rows, noTimes
	switch {
	case rows.IsEmpty():
		return noTimes
	case w == nil:
	case w.StartInclusive:
		input = Times{w.Start(rows.First) - q.heldFor(), rows.Last - 1}
	default:
		input.First = w.Start(rows.First) + 1 - q.heldFor()
	}
	for _, part := range q.Parts() {
		if part.IsLeaf() {
			events = events.Join(Times{input.First - part.Within(), input.Last})
		}
		for _, in := range part.Reads() {
			events = events.Join(in.Query.neededFor(input))
		}
	}
	return events
}

// heldFor returns how long before its start a window looks at rows.
func (q *Query) heldFor() windows.Tick {
	if hold, ok := q.Operator.(Hold); ok {
		return hold.Reach() - hold.longest
	}
	return 0
}

// Grid returns the window on whose ends the rows of a query with a window lie. That is the window of an
// earlier step if the query groups the rows of that step by their time.
func (q *Query) Grid() *windows.Window {
	grid := q.Window
	for grid.Hop == 1 && q.heldFor() == 0 && len(q.Union) == 0 && len(q.Reads()) == 1 {
		if q = q.Reads()[0].Query; q.Window != nil {
			grid = q.Window
		}
	}
	return grid
}
