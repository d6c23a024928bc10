package newest

import (
	"slices"
	"time"

	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

// EndsDayAt reports whether a window of a day or longer ends exactly on an edge of a range. Users take
// the range from 1 to 8 March for seven days from 1 March on, but its first daily row is that of 28 February.
func EndsDayAt(l *rowid.Label, edges ...time.Time) bool {
	const shortestDay = 23 * windows.Hour
	return l.End-l.Start >= shortestDay && slices.ContainsFunc(edges, l.End.Time().Equal)
}

// EdgeWarning returns the warning for a range that [EndsDayAt] applies to.
func EdgeWarning(topic string) warning.Coded {
	return warning.Coded{Code: "windowEdge", Message: "the range includes rows of " + topic + " for the day or month before it, or lacks those for its last day or month, " +
		"because a row has the time at which its window ends; for calendar totals, move the range one second later"}
}
