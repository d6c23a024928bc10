package reach

import (
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// PartialRows returns [settings.Run.Partial] for queries that lack some records. No such record is later
// than newest, unless newest is Unset, and no row after until needs such a record.
func PartialRows(queries []*sql.Query, newest, until windows.Tick) map[int]windows.Span {
	partial := map[int]windows.Span{}
	for i, q := range queries {
		if !q.KeepsState() {
			continue
		}

		span := windows.UpTo(until)
		if newest > windows.MinTick {
			span.Until = min(until, SwitchAfterLoss(q.Parts(), q.Parts(), newest, newest))
		}
		partial[i] = span
	}
	return partial
}

// GapShownFor is how long the status reports a gap after the rows that it affects were due.
const GapShownFor = 24 * time.Hour

// NoteGap adds a warning to a course that the state of the queries could not be recomputed exactly.
func NoteGap(course *settings.Course, now time.Time, queries []*sql.Query, format string, args ...any) {
	now = now.UTC()
	AddGap(course, settings.Gap{
		Text:  "the state of the pipeline could not be recomputed exactly at " + now.Format(time.RFC3339) + ": " + fmt.Sprintf(format, args...),
		Until: now.Add(LongestLookback(queries).Duration() + GapShownFor),
	})
}

// AddGap adds a gap to a course, which keeps only its newest gaps.
func AddGap(course *settings.Course, gap settings.Gap) {
	const maxGaps = 8
	course.Gaps = append(course.Gaps[max(0, len(course.Gaps)-maxGaps+1):], gap)
}
