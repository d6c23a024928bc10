package change

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// A backfill reads only the log. If the log lacks a part of a window, the window's row would replace a right
// row with a wrong one, so the run leaves that row out (see settings.Run.SkipsPartial).

// deletedUpTo returns the time up to which a topic has lost records that a backfill from the offsets
// needs, or MinTick.
//
// The log does not say which times it has deleted, so the oldest record of a partition is the bound. But
// the oldest record of a quiet partition can be much newer than the deleted records, and would cost all
// other partitions their rows. If the fullest partition shows that records expire by age, the retention is
// the bound for a quiet partition.
func (ed *Editor) deletedUpTo(ctx context.Context, topic string, offsets []int64, there map[int32]eventlog.Range) (windows.Tick, error) {
	cut := cutPartitions(offsets, there)
	if len(cut) == 0 {
		return windows.MinTick, nil
	}

	size := func(p int32) int64 { return ed.Log.Gaps(topic, p).Count(there[p].Start, there[p].Stable) }
	var fullest int32
	for p := range int32(len(offsets)) {
		if size(p) > size(fullest) {
			fullest = p
		}
	}
	oldestInFullest, err := ed.catalog.OldestArrival(ctx, topic, fullest, there[fullest])
	if err != nil {
		return 0, err
	}
	expired, expiresByAge := ed.expiryOf(ctx, topic, oldestInFullest)

	lost := windows.MinTick
	for _, p := range cut {
		bound, err := ed.catalog.OldestArrival(ctx, topic, p, there[p])
		if err != nil {
			return 0, err
		}

		empty := bound == windows.MaxTick
		quiet := size(p) < size(fullest)/2
		switch {
		case empty:
			// No record is left, so the retention is taken as the bound. That misses a deletion by size or by hand.
			bound = expired
		case quiet && expiresByAge:
			// The time between the retention's limit and the oldest record was a pause, and not a loss.
			bound = min(bound, expired)
		}
		lost = max(lost, bound)
	}
	return lost, nil
}

// cutPartitions returns the partitions in which the log has deleted the records just before the offsets.
func cutPartitions(offsets []int64, there map[int32]eventlog.Range) (cut []int32) {
	for p := range int32(len(offsets)) {
		if start := there[p].Start; start > 0 && offsets[p] <= start {
			cut = append(cut, p)
		}
	}
	return cut
}

// expiryOf returns the time up to which the records of a topic are older than its retention, or MinTick.
// byAge says that the retention explains where the fullest partition begins.
func (ed *Editor) expiryOf(ctx context.Context, topic string, oldestInFullest windows.Tick) (expired windows.Tick, byAge bool) {
	configs, _ := ed.Log.DescribeConfigs(ctx, topic) // without the retention, only the oldest records give bounds
	now := windows.TickOf(ed.Group.Clocks().Stamp)
	ms, known := configs[topic].Number(eventlog.ConfigRetention)
	unlimited := ms < 0 || ms >= now.Millis()
	if !known || unlimited {
		return windows.MinTick, false
	}

	retention := windows.TickOfMillis(ms)
	expired = now - retention

	// Even the fullest partition has pauses, so its oldest record can be a little newer than the limit. A tenth
	// is a rule of thumb. A longer gap suggests that a size limit or a user has deleted newer records too.
	longestPause := retention / 10
	return expired, oldestInFullest <= expired+longestPause
}

// newestMessage returns the arrival time of the newest message between two offsets of each partition of the
// device log, or MinTick.
func (ed *Editor) newestMessage(ctx context.Context, from, to []int64, there map[int32]eventlog.Range) (windows.Tick, error) {
	newest := windows.MinTick
	for p := range int32(len(from)) {
		message, err := ed.Log.LastMatch(ctx, ed.Topics.DeviceLog, p, from[p], min(to[p], there[p].Stable), catalog.IsTelemetry)
		if err != nil {
			return 0, err
		}
		if message != nil {
			newest = max(newest, windows.TickOf(message.Timestamp))
		}
	}
	return newest, nil
}

// cutRows returns the rows from a time on that need records which the log lacks, by the index of their
// query. missing has the times of those records by topic. Nobody knows whether a session, a join or an
// actor would have used such a record, so their rows are not included.
func (ed *Editor) cutRows(queries []*sql.Query, missing map[string][]windows.Span, from windows.Tick) map[int]windows.Span {
	cut := map[int]windows.Span{}
	for i, q := range queries {
		_, slides := q.Operator.(sql.Sliding)
		hasKnownInput := slides || reach.RowWindow(q) != nil
		if !hasKnownInput {
			continue
		}

		for _, leaf := range sql.Leaves(q.Parts()) {
			for _, times := range missing[ed.catalog.SourceTopic(leaf)] {
				// The last row that needs a missing record is where an edit could first switch.
				lastRow := reach.SwitchAfterLoss(q.Parts(), q.Parts(), times.Last(), times.Last())
				if lastRow >= from {
					cut[i] = cut[i].Join(windows.Between(times.First(), lastRow))
				}
			}
		}
	}
	return cut
}

// shortLogWarning returns what a backfill that was just applied lacks, and how to get those rows, or "".
func (ed *Editor) shortLogWarning(d *pipelines.Definition, how How) string {
	course := ed.Settings.Course(d.Name)
	from := "TIME"
	needed := windows.MinTick
	if course.From != nil {
		from = course.From.Time().UTC().Format(time.RFC3339)
		needed = reach.FirstInput(ed.catalog.Plan(d), *course.From-1)
	}

	isNeeded := func(times windows.Span) bool { return times.Last() >= needed }
	lacksImports := ed.catalog.Reads(d, ed.Topics.DeviceLog) && slices.ContainsFunc(how.Imported, isNeeded)
	beginsTooLate := course.Began != nil && *course.Began > needed

	var text string
	switch {
	case lacksImports:
		text = "--from reads only the log, which lacks the imported readings"
	case course.Current.SkipsPartial, beginsTooLate:
		text = "--from reads only the log, which does not reach back far enough"
	default:
		return ""
	}

	if course.Current.SkipsPartial {
		last := windows.MinTick
		for _, rows := range course.Current.Partial {
			last = max(last, rows.Last())
		}
		text += fmt.Sprintf(", so the pipeline leaves out the windows that could be incomplete, up to %s", last.Time().UTC().Format(time.RFC3339))
	}

	if err := ed.catalog.ObstacleToRepair(d); err != nil {
		return fmt.Sprintf(`%s; "gemello pipeline repair" cannot compute the rows from the history, because %v`, text, err)
	}
	return fmt.Sprintf(`%s; to compute the rows from the history, run "%s"`, text, shellword.Gemello("pipeline", "repair").Operands(d.Name).With("--from", from))
}
