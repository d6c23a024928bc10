package reach

import (
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// OldestNeeded returns the time after which records can affect the rows that are later than after.
func OldestNeeded(queries []*sql.Query, after windows.Tick) windows.Tick {
	if after <= windows.MinTick {
		return windows.MinTick
	}

	oldest := after
	for _, q := range queries {
		first := after
		if w := q.FixedWindow(); w != nil {
			first = w.EndFrom(after + 1)
		}
		oldest = min(oldest, first-q.Lookback()-q.Within())
	}
	return max(oldest, windows.MinTick)
}

// FirstInput returns the time of the oldest record that can affect the rows of the queries after a time.
// Unlike [OldestNeeded], it follows the calendar exactly. A margin would delay a switch by a whole window.
func FirstInput(queries []*sql.Query, after windows.Tick) windows.Tick {
	if after <= windows.MinTick {
		return windows.MinTick
	}

	first := after + 1

	// visit lowers first to what a step needs for its rows from a time on.
	var visit func(q *sql.Query, from windows.Tick)
	visit = func(q *sql.Query, from windows.Tick) {
		switch w := q.FixedWindow(); {
		case q.Actor() != nil:
			// An actor keeps its state, and gets no row twice.
			from = after + 1

		case w != nil:
			// The first window needs its own records, and the older readings that HOLD carries into it.
			hold, _ := q.Operator.(sql.Hold)
			from = w.Start(w.EndFrom(from)) - hold.Lookback
			if !w.StartInclusive {
				from++
			}

		default:
			from -= q.Reach()
		}

		first = min(first, from-q.Within())
		for _, in := range q.Reads() {
			for _, part := range in.Query.Parts() {
				visit(part, from)
			}
		}
	}

	for _, q := range queries {
		visit(q, after+1)
	}
	return max(first, windows.MinTick)
}

// LongestLookback returns how long before its own time a row of the queries can need records, including
// those that DEDUPLICATE BY compares.
func LongestLookback(queries []*sql.Query) (longest windows.Tick) {
	for _, q := range queries {
		longest = max(longest, q.Lookback()+q.Within())
	}
	return longest
}

// LongestGrace returns how long a closed window of the queries can still take late records.
func LongestGrace(queries []*sql.Query) (longest windows.Tick) {
	for _, q := range queries {
		longest = max(longest, q.Grace)
	}
	return longest
}

// ClockSlack is by how much the clocks of the log and the node may differ.
const ClockSlack = 10 * windows.Second
