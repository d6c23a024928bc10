package streams

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// planBackfill returns the course of a pipeline that starts in the past (semantics 10.8). A source
// that does not exist yet needs no start: its cores will begin with its oldest record.
func (rn *Runner) planBackfill(ctx context.Context, d *pipelines.Definition, how How) (settings.Course, error) {
	t, err := rn.topicsOf(d)
	if err != nil {
		return settings.Course{}, err
	}
	now := rn.Group.Clocks().Stamp
	course := settings.Course{Backfilled: now, Origin: map[string][]int64{}, Current: settings.Run{Starts: map[string][]settings.RunStart{}}}
	began, needed := windows.MinTick, windows.MinTick
	if !how.FromStart {
		if how.From.After(now.Add(clockSlack.Duration())) {
			return course, fmt.Errorf("pipeline %q: --from %s is in the future; give an earlier time, or leave out --from%.0w",
				d.Name, how.From.UTC().Format(time.RFC3339), pipelines.ErrDefinition)
		}
		course.From = new(windows.TickOf(how.From))
		needed = oldestNeeded(t.plans[0], *course.From-1)
		began = needed
	}
	missing := map[string][]windows.Span{}
	if len(how.Imported) > 0 && rn.obstacleToRepair(d) == nil { // no row of any other pipeline counts imports
		missing[rn.topics.DeviceLog] = slices.Clone(how.Imported)
	}
	for _, topic := range t.sourceTopics() {
		there, err := rn.log.Offsets(ctx, topic)
		if errors.Is(err, eventlog.ErrNoTopic) {
			continue
		}
		if err != nil {
			return course, err
		}
		offsets, err := rn.offsetsFor(ctx, d, t.plans[0], topic, needed, there)
		if err != nil {
			return course, err
		}
		lost, err := rn.deletedUpTo(ctx, topic, offsets, there)
		if err != nil {
			return course, err
		}
		if topic == rn.topics.DeviceLog {
			wanted := slices.Clone(offsets)
			since, err := rn.keepToTwinHistory(ctx, d, how, offsets, there)
			if err != nil {
				return course, err
			}
			skipped, err := rn.newestMessage(ctx, wanted, offsets, there)
			if err != nil {
				return course, err
			}
			began, lost = max(began, since), max(lost, skipped)
		}
		if lost > windows.MinTick {
			missing[topic] = append(missing[topic], windows.Between(windows.MinTick, lost))
		}
		retained, err := rn.retainedSince(ctx, topic, offsets, there)
		if err != nil {
			return course, err
		}
		began, course.Origin[topic] = max(began, retained), offsets
		for p, offset := range offsets {
			start := settings.RunStart{Offset: offset, End: max(offset, there[int32(p)].Stable)}
			if d.Arrival == "read" { // the history is first read now
				start.Arrival, start.ArrivalFrom = new(windows.TickOf(now)), offset
			}
			course.Current.Starts[topic] = append(course.Current.Starts[topic], start)
		}
	}
	course.Began = &began
	if cut := rn.cutRows(t.plans[0], missing, *cmp.Or(course.From, new(windows.MinTick))); len(cut) > 0 {
		course.Current.Partial, course.Current.SkipsPartial = cut, true
	}
	return course, nil
}

// sourceTopics returns the topics that the queries read, each once.
func (t *pipelineTopics) sourceTopics() (topics []string) {
	for _, q := range t.queries {
		if !slices.Contains(topics, q.source) {
			topics = append(topics, q.source)
		}
	}
	return topics
}

// oldestNeeded returns the time after which records can affect the rows that are later than after.
func oldestNeeded(queries []*sql.Query, after windows.Tick) windows.Tick {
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

// offsetsFor returns from where each partition of a topic holds all records that can get a time after
// needed. The log is indexed by arrival, and a record may be early.
func (rn *Runner) offsetsFor(ctx context.Context, d *pipelines.Definition, queries []*sql.Query, topic string, needed windows.Tick, there map[int32]eventlog.Range) ([]int64, error) {
	offsets := make([]int64, len(there))
	for p := range offsets {
		offsets[p] = there[int32(p)].Start
	}
	if slices.ContainsFunc(sql.Leaves(queries), func(q *sql.Query) bool { return q.Timestamp != nil }) {
		needed -= min(d.Early, windows.MaxSpan)
	}
	if needed <= 0 || d.Arrival == "read" { // there the log's timestamps say nothing
		return offsets, nil
	}
	since, err := rn.log.OffsetsSince(ctx, topic, needed.Time())
	for p := range offsets {
		// The end of a partition may be after a transaction that is still open.
		offsets[p] = max(offsets[p], min(since[int32(p)], there[int32(p)].Stable))
	}
	return offsets, err
}

// keepToTwinHistory refuses a start with messages before the twin history, and moves offsets that are
// only needed for the first windows up to it. It returns the time from which the offsets then hold all messages.
func (rn *Runner) keepToTwinHistory(ctx context.Context, d *pipelines.Definition, how How, offsets []int64, there map[int32]eventlog.Range) (windows.Tick, error) {
	began := windows.MinTick
	history, since, err := rn.TwinHistoryFrom(ctx, d)
	if err != nil || history == nil {
		return began, err
	}
	var first map[int32]int64
	if !how.FromStart {
		if first, err = rn.log.OffsetsSince(ctx, rn.topics.DeviceLog, how.From); err != nil {
			return began, err
		}
	}
	for p, from := range history {
		uncovered, err := rn.log.FirstMatch(ctx, rn.topics.DeviceLog, int32(p), max(first[int32(p)], there[int32(p)].Start), min(from, there[int32(p)].Stable), isTelemetry)
		if err != nil {
			return began, err
		}
		if uncovered != nil {
			return began, fmt.Errorf("pipeline %q: the query reads $twin, but the twin history begins at %s, because the hub keeps it only while a query needs it; "+
				"give --from a later time, or leave it out: %w", d.Name, since.UTC().Add(time.Second).Format(time.RFC3339), pipelines.ErrDefinition)
		}
		if offsets[p] < from {
			offsets[p], began = from, windows.TickOf(since)
		}
	}
	return began, nil
}

// retainedSince returns the time from which a topic holds all records, as far as retention has reached
// the offsets from which it is to be read. It returns MinTick if retention has reached none.
func (rn *Runner) retainedSince(ctx context.Context, topic string, offsets []int64, there map[int32]eventlog.Range) (windows.Tick, error) {
	since := windows.MinTick
	for p, offset := range offsets {
		r := there[int32(p)]
		if r.Start == 0 || offset > r.Start {
			continue
		}
		oldest, err := rn.oldestArrival(ctx, topic, int32(p), r)
		if err != nil {
			return since, err
		}
		if oldest != windows.MaxTick {
			since = max(since, oldest)
		}
	}
	return since, nil
}

// logRanges holds the offsets of topics, each of which is asked for once.
type logRanges map[string]map[int32]eventlog.Range

func (l logRanges) of(ctx context.Context, rn *Runner, topic string) (_ map[int32]eventlog.Range, err error) {
	if l[topic] == nil {
		l[topic], err = rn.log.Offsets(ctx, topic)
	}
	return l[topic], err
}
