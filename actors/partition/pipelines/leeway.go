package pipelines

import (
	"slices"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// slight reports whether the time policies have moved a record by less than a second, from event to ts.
func slight(v windows.Verdict, event, ts windows.Tick) bool {
	return v.Ruling == windows.Adjusted && event <= ts && ts-event < windows.Second
}

// A leeway tells which slight adjustments deserve no remark.
//
// The messages of a healthy fleet overtake each other by milliseconds, so the default policies adjust
// many of them. That matters only if a record moves into another window. Sliding windows, sessions,
// joins and analytic functions have no fixed edges, and tolerate a tenth of their duration.
type leeway struct {
	fixed []*windows.Window // the tumbling and hopping windows that see the times of records
	limit windows.Tick      // what the other operators tolerate
	slice windows.Span      // has no edge; it is kept because a calendar's edges are slow to find
}

// newLeeway returns the leeway for the records that a segment reads.
func newLeeway(first *segment) *leeway {
	l := &leeway{limit: windows.Second}
	for s := first; s != nil; s = s.to {
		for _, q := range s.nodes {
			if readsWindows(q) {
				continue
			}
			switch q.Operator.(type) {
			case sql.Sliding, sql.Session:
				l.limit = min(l.limit, q.Window.Size/10)
			default:
				if q.Window != nil {
					l.fixed = append(l.fixed, q.Window)
				} else if reach := q.Reach(); reach > 0 {
					l.limit = min(l.limit, reach/10)
				}
			}
		}
	}
	return l
}

// readsWindows reports whether all rows that a query reads have their times from earlier windows.
func readsWindows(q *sql.Query) bool {
	return !q.IsLeaf() && !slices.ContainsFunc(q.Reads(), func(in sql.Input) bool {
		return in.Query.Window == nil && !readsWindows(in.Query)
	})
}

// allows reports whether a record can move forward from event to ts without a remark.
func (l *leeway) allows(event, ts windows.Tick) bool {
	if !l.slice.Has(ts) {
		l.slice = windows.Span{After: windows.MinTick, Until: windows.MaxTick}
		for _, w := range l.fixed {
			lo, hi := w.Slice(ts)
			l.slice = l.slice.Common(windows.Span{After: lo, Until: hi})
		}
	}

	return event > l.slice.After && ts-event < l.limit
}
