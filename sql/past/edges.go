package past

import (
	"math"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// A range includes its start, but a window includes its end. So a range treats what lies exactly on its edges in
// three ways:
//
//   - The row of a window is a period, which belongs to the range if it ends in (From, To].
//   - A reading on an edge goes with the query's window, if that window has the same edge. The query's month then
//     equals that of a pipeline, and adjacent ranges still add up.
//   - Any other record belongs to the range if its time is in [From, To). So does every record if the user asks for
//     the arrival time.

// recordTimes returns the times of the records in the range, apart from the rows of windows.
func (q *Query) recordTimes(o *Options) windows.Span {
	times := windows.SpanOfMillis(o.From, o.To)
	if o.ByArrival || o.replay != nil || times.IsEmpty() {
		return times
	}

	if !o.FromCondition && q.windowsEndAt(times.First()) {
		times.After++
	}
	if q.windowsEndAt(times.End()) {
		times.Until++
	}
	return times
}

// windowsEndAt reports whether all records of the query first go into windows that include an instant as their end.
func (q *Query) windowsEndAt(edge windows.Tick) bool {
	if edge <= 0 || edge >= windows.MaxTick { // the range is open on that side
		return false
	}

	var ends func(plan *sql.Query, above bool) bool
	ends = func(plan *sql.Query, above bool) bool {
		if plan.Window != nil {
			w := plan.FixedWindow()
			isPeriod := w != nil && w.Size > 1 // unlike a total, or a group by the time
			above = isPeriod && !w.StartInclusive && w.EndFrom(edge) == edge
		}

		for _, part := range plan.Parts() {
			if part.IsLeaf() && !above {
				return false
			}
			for _, in := range part.Reads() {
				if !ends(in.Query, above) {
					return false
				}
			}
		}
		return true
	}

	for _, out := range q.Outputs {
		if out.Part() == 0 && !ends(out, false) {
			return false
		}
	}
	return true
}

// windowEnds returns the milliseconds in which the rows of windows end that are in the range.
func (o *Options) windowEnds() (from, to int64) {
	from, to = o.From, min(o.To, math.MaxInt64-1)+1
	if !o.FromCondition {
		from++
	}
	return from, to
}

// arrivalsIn returns the milliseconds [from, to) whose start is among some times.
func arrivalsIn(times windows.Span) (from, to int64) {
	from, to = times.Millis()
	if times.After != windows.Unset && !times.IsEmpty() && !times.HasMillis(from) {
		from++
	}
	return from, to
}
