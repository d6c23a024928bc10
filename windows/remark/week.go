package remark

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/windows"
)

// The beginnings of the lines about a [Week]. A line that needs no attention has Note before ThisWeek.
const (
	ThisWeek = "in the last 7 days, "
	Note     = "note: "
)

// Labeled returns a remark with "warning: " before it, unless the remark is a note.
func Labeled(text string) string {
	if strings.HasPrefix(text, Note) {
		return text
	}
	return "warning: " + text
}

// A Week counts the events of the last seven days. It has one count for each kind and UTC day, which ends
// seven days after its newest event. The zero value is empty. Its JSON is stored.
type Week struct {
	Days      []Count  `json:",omitempty"` // the oldest first
	Confirmed []string `json:",omitempty"`
}

// Advance adds the events that have just happened, and forgets old events. It reports whether the week
// has changed.
func (w *Week) Advance(fresh Tally, now windows.Tick) (changed bool) {
	days, known := len(w.Days), Tally{Confirmed: w.Confirmed}
	known.confirm(fresh.Confirmed...)
	w.Days = slices.DeleteFunc(w.Days, func(c Count) bool { return c.Last <= now-7*windows.Day })
	changed = len(fresh.Counts) > 0 || len(w.Days) < days || len(known.Confirmed) > len(w.Confirmed)
	w.Confirmed = known.Confirmed
	for _, c := range fresh.Counts {
		today := w.today(&c, now)
		c.Last = max(now, today.Last+1) // the clock may have been set back
		today.merge(c)
	}
	return changed
}

// today returns the count to which the events of c belong. When it begins a new day, it strips the previous
// day of what no line will show.
func (w *Week) today(c *Count, now windows.Tick) *Count {
	for i := range slices.Backward(w.Days) {
		day := &w.Days[i]
		if day.Kind != c.Kind || day.Needs != c.Needs {
			continue
		}
		if day.Last/windows.Day >= now/windows.Day {
			return day
		}
		day.Example, day.Senders = "", day.mainSenders(namedSenders)
		break
	}
	w.Days = append(w.Days, Count{Kind: c.Kind, Needs: c.Needs})
	return &w.Days[len(w.Days)-1]
}

// Sum returns a new tally with the events of all days.
func (w *Week) Sum() (sum Tally) {
	sum.Merge(Tally{Counts: w.Days, Confirmed: w.Confirmed})
	return sum
}
