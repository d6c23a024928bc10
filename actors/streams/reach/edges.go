package reach

import (
	"reflect"
	"slices"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// MaxSwitchDelay bounds how far the switch time is moved ahead to get clean first rows.
const MaxSwitchDelay = windows.Hour

// CommonEdge returns the first time from at on where all windows of the old and the new queries end, if
// the windows have changed. Each record then counts in the rows of exactly one of two tumbling
// queries. It returns at if there is no such time within [MaxSwitchDelay] of reached.
func CommonEdge(old, next []*sql.Query, at, reached windows.Tick) windows.Tick {
	sameWindow := func(a, b *sql.Query) bool {
		return reflect.DeepEqual(a.FixedWindow(), b.FixedWindow())
	}
	if at == windows.Unset || slices.EqualFunc(old, next, sameWindow) {
		return at
	}
	return FirstEdge(slices.Concat(old, next), at, reached+MaxSwitchDelay)
}

// FirstEdge returns the first time from at up to limit where the windows of all queries end, or else at.
func FirstEdge(queries []*sql.Query, at, limit windows.Tick) windows.Tick {
	const maxRounds = 1000

	edge := at
	for round := 0; edge <= limit && round < maxRounds; round++ {
		latest := edge
		for _, q := range queries {
			if w := q.FixedWindow(); w != nil {
				latest = max(latest, w.EndFrom(edge))
			}
		}

		if latest == edge {
			return edge
		}
		edge = latest
	}
	return at
}

// SwitchAfterLoss returns the first switch time from at on for which the new queries need no record up to
// the time lost.
func SwitchAfterLoss(old, next []*sql.Query, at, lost windows.Tick) windows.Tick {
	// A later switch never needs older records, so a binary search finds the time.
	for latest := lost + LongestLookback(next); at < latest; {
		if middle := at + (latest-at)/2; FirstInput(next, middle) > lost {
			latest = middle
		} else {
			at = middle + 1
		}
	}

	// A window that the edit removes must end first, because no other row counts the deleted records.
	complete := at
	for _, q := range old {
		w := RowWindow(q)
		if w != nil && !slices.ContainsFunc(next, func(n *sql.Query) bool { return reflect.DeepEqual(w, RowWindow(n)) }) {
			at = max(at, w.EndFrom(complete))
		}
	}
	return CommonEdge(old, next, at, at)
}
