package sql

import "github.com/gemello/gemello/windows"

// Affected returns the times of the rows that records with some event times can change. The query must
// belong to a [RepairPlan].
func (q *Query) Affected(events windows.Span) windows.Span {
	events = events.Common(windows.AllTime())
	if events.IsEmpty() {
		return windows.Span{}
	}

	var input windows.Span
	for _, part := range q.Parts() {
		if part.IsLeaf() { // a record makes duplicates of later records
			input = input.Join(events.Widen(0, part.Within()))
		}
		for _, in := range part.Reads() {
			input = input.Join(in.Query.Affected(events))
		}
	}

	if q.Window == nil || input.IsEmpty() {
		return input
	}
	return windows.Between(q.Window.FirstEnd(input.First()), q.Window.FinalEnd(input.Last()+q.heldFor()))
}

// neededFor returns the event times of the records on which the rows with some times depend.
func (q *Query) neededFor(rows windows.Span) (events windows.Span) {
	input := q.inputTimes(rows.Common(windows.AllTime()))

	for _, part := range q.Parts() {
		if part.IsLeaf() { // a record can be the duplicate of an earlier record
			events = events.Join(input.Widen(part.Within(), 0))
		}
		for _, in := range part.Reads() {
			events = events.Join(in.Query.neededFor(input))
		}
	}
	return events
}

// inputTimes returns the times of the input that the query's own window takes for the rows with some times.
func (q *Query) inputTimes(rows windows.Span) windows.Span {
	w := q.Window
	if w == nil || rows.IsEmpty() {
		return rows
	}

	ends := windows.Between(w.EndFrom(rows.First()), w.PreviousEnd(w.EndFrom(rows.End())))
	if ends.IsEmpty() {
		return windows.Span{}
	}

	start := w.Start(ends.First()) - q.heldFor()
	if w.StartInclusive {
		return windows.SpanFrom(start, ends.Last())
	}
	return windows.Span{After: start, Until: ends.Last()}
}

// heldFor returns how long before its start a window looks at rows.
func (q *Query) heldFor() windows.Tick {
	if hold, ok := q.Operator.(Hold); ok {
		return hold.Lookback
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
