package reach

import (
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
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

// NoteLostWindows puts the windows in doubt that were open at some time between an exact backup and its restore. Labels
// would not be enough, because a window whose input is all lost gets no row. late is how long a window can wait.
func NoteLostWindows(stamps *settings.Stamps, queries []*sql.Query, late, backedUp, restored windows.Tick) {
	lost := map[string]windows.Span{}
	for _, q := range queries {
		if !q.FollowsWindow() {
			continue
		}

		first := backedUp
		if slices.ContainsFunc(sql.Leaves(q.Parts()), func(leaf *sql.Query) bool { return leaf.Timestamp != nil }) {
			first -= late
		}

		last := max(restored, SwitchAfterLoss(q.Parts(), q.Parts(), restored, restored))
		lost[q.Into] = lost[q.Into].Join(windows.Between(first, last))
	}
	stamps.AddNotes(settings.Note{Cause: reasons.Restored, Obstacle: reasons.LostToRestore}, lost)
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
