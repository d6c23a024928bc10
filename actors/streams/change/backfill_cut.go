package change

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/actors/streams/reach"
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
	size := func(p int32) int64 { return there[p].Stable - there[p].Start }
	var cut []int32
	var fullest int32
	for p := range int32(len(offsets)) {
		if start := there[p].Start; start > 0 && offsets[p] <= start {
			cut = append(cut, p)
		}
		if size(p) > size(fullest) {
			fullest = p
		}
	}
	if len(cut) == 0 {
		return windows.MinTick, nil
	}
	witness, err := ed.catalog.OldestArrival(ctx, topic, fullest, there[fullest])
	if err != nil {
		return 0, err
	}
	expired, byAge := windows.MinTick, false
	configs, _ := ed.Log.DescribeConfigs(ctx, topic) // without the retention, more rows are left out
	now := windows.TickOf(ed.Group.Clocks().Stamp)
	if ms, known := configs[topic].Number(eventlog.ConfigRetention); known && ms >= 0 && ms < now.Millis() {
		retention := windows.TickOfMillis(ms)
		expired = now - retention
		byAge = witness <= expired+retention/10
	}
	lost := windows.MinTick
	for _, p := range cut {
		oldest, err := ed.catalog.OldestArrival(ctx, topic, p, there[p])
		if err != nil {
			return 0, err
		}
		if oldest == windows.MaxTick || (byAge && size(p) < size(fullest)/2) {
			oldest = min(oldest, expired)
		}
		lost = max(lost, oldest)
	}
	return lost, nil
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
		if _, slides := q.Operator.(sql.Sliding); !slides && reach.RowWindow(q) == nil {
			continue
		}

		for _, leaf := range sql.Leaves(q.Parts()) {
			for _, times := range missing[ed.catalog.SourceTopic(leaf)] {
				if until := reach.SwitchAfterLoss(q.Parts(), q.Parts(), times.Last(), times.Last()); until >= from {
					cut[i] = cut[i].Join(windows.Between(times.First(), until))
				}
			}
		}
	}
	return cut
}

// shortLogWarning returns what a backfill that was just applied lacks, and how to get those rows, or "".
func (ed *Editor) shortLogWarning(d *pipelines.Definition, how How) string {
	course := ed.Settings.Course(d.Name)
	t, _ := ed.catalog.Compile(d) // it was compiled before it was applied
	from, needed := "TIME", windows.MinTick
	if course.From != nil {
		from, needed = course.From.Time().UTC().Format(time.RFC3339), reach.FirstInput(t.Plan, *course.From-1)
	}
	var text string
	switch {
	case ed.catalog.Reads(d, ed.Topics.DeviceLog) && slices.ContainsFunc(how.Imported, func(times windows.Span) bool { return times.Last() >= needed }):
		text = "--from reads only the log, which lacks the imported readings"
	case course.Current.SkipsPartial, course.Began != nil && *course.Began > needed:
		text = "--from reads only the log, which does not reach back far enough"
	default:
		return ""
	}
	if course.Current.SkipsPartial {
		until := windows.MinTick
		for _, rows := range course.Current.Partial {
			until = max(until, rows.Until)
		}
		text += fmt.Sprintf(", so the pipeline leaves out the windows that could be incomplete, up to %s", until.Time().UTC().Format(time.RFC3339))
	}
	if err := ed.catalog.ObstacleToRepair(d); err != nil {
		return fmt.Sprintf(`%s; "gemello pipeline repair" cannot compute the rows from the history, because %v`, text, err)
	}
	return fmt.Sprintf(`%s; to compute the rows from the history, run "gemello pipeline repair %s --from %s"`, text, d.Name, from)
}
