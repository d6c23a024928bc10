package change

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// backfill is a start in the past while it is being planned.
type backfill struct {
	def    *pipelines.Definition
	plan   []*sql.Query
	how    How
	needed windows.Tick // records after this time can affect the requested rows

	course  settings.Course
	began   windows.Tick              // see settings.Course.Began
	missing map[string][]windows.Span // the times of the input that the run will not read, by topic
}

// planBackfill returns the course of a pipeline that starts in the past (semantics 10.8).
func (ed *Editor) planBackfill(ctx context.Context, d *pipelines.Definition, how How) (settings.Course, error) {
	compiled, err := ed.catalog.Compile(d)
	if err != nil {
		return settings.Course{}, err
	}

	now := ed.Group.Clocks().Stamp
	b := backfill{def: d, plan: compiled.Plan, how: how, needed: windows.MinTick, missing: map[string][]windows.Span{}}
	b.course = settings.Course{
		Backfilled: now,
		Origin:     map[string][]int64{},
		Current:    settings.Run{Starts: map[string][]settings.RunStart{}},
	}

	firstRow := windows.MinTick
	if !how.FromStart {
		if how.From.After(now.Add(reach.ClockSlack.Duration())) {
			return settings.Course{}, fmt.Errorf("pipeline %q: --from %s is in the future; give an earlier time, or leave out --from%.0w",
				d.Name, how.From.UTC().Format(time.RFC3339), pipelines.ErrDefinition)
		}
		firstRow = windows.TickOf(how.From)
		b.course.From = &firstRow
		b.needed = reach.OldestNeeded(b.plan, firstRow-1)
	}

	// Only a repair reads imported readings, so no row of a pipeline that cannot be repaired counts them.
	if len(how.Imported) > 0 && ed.catalog.ObstacleToRepair(d) == nil {
		b.missing[ed.Topics.DeviceLog] = slices.Clone(how.Imported)
	}

	b.began = b.needed
	for _, topic := range compiled.SourceTopics() {
		if err := ed.addSource(ctx, &b, topic); err != nil {
			return settings.Course{}, err
		}
	}
	b.course.Began = new(b.began)

	if cut := ed.cutRows(b.plan, b.missing, firstRow); len(cut) > 0 {
		b.course.Current.Partial = cut
		b.course.Current.SkipsPartial = true
	}
	return b.course, nil
}

// addSource finds where a backfill starts in a topic, and which input it lacks there.
func (ed *Editor) addSource(ctx context.Context, b *backfill, topic string) error {
	there, err := ed.Log.Offsets(ctx, topic)
	if errors.Is(err, eventlog.ErrNoTopic) {
		// A source that does not exist yet needs no start: its cores will begin with its oldest record.
		return nil
	}
	if err != nil {
		return err
	}

	offsets, err := ed.catalog.OffsetsFor(ctx, b.def, b.plan, topic, b.needed, there)
	if err != nil {
		return err
	}
	lost, err := ed.deletedUpTo(ctx, topic, offsets, there)
	if err != nil {
		return err
	}

	// The run skips the messages from before the twin history, so they count as lost too.
	if topic == ed.Topics.DeviceLog {
		wanted := slices.Clone(offsets)
		since, err := ed.keepToTwinHistory(ctx, b.def, b.how, offsets, there)
		if err != nil {
			return err
		}
		b.began = max(b.began, since)

		skipped, err := ed.newestMessage(ctx, wanted, offsets, there)
		if err != nil {
			return err
		}
		lost = max(lost, skipped)
	}
	if lost > windows.MinTick {
		b.missing[topic] = append(b.missing[topic], windows.Between(windows.MinTick, lost))
	}

	retained, err := ed.catalog.RetainedSince(ctx, topic, offsets, there)
	if err != nil {
		return err
	}
	b.began = max(b.began, retained)

	b.startAt(topic, offsets, there)
	return nil
}

// startAt adds the first offsets of a topic to the course.
func (b *backfill) startAt(topic string, offsets []int64, there map[int32]eventlog.Range) {
	b.course.Origin[topic] = offsets

	run := &b.course.Current
	for p, offset := range offsets {
		start := settings.RunStart{Offset: offset, End: max(offset, there[int32(p)].Stable)}
		if b.def.Arrival == "read" {
			// The old records are first read by the backfill, so they all arrive at its time.
			start.Arrival = new(windows.TickOf(b.course.Backfilled))
			start.ArrivalFrom = offset
		}
		run.Starts[topic] = append(run.Starts[topic], start)
	}
}

// keepToTwinHistory refuses a start with messages before the twin history, and moves offsets that are
// only needed for the first windows up to it. It returns the time from which the offsets then hold all messages.
func (ed *Editor) keepToTwinHistory(ctx context.Context, d *pipelines.Definition, how How, offsets []int64, there map[int32]eventlog.Range) (windows.Tick, error) {
	began := windows.MinTick
	history, since, err := ed.catalog.TwinHistoryFrom(ctx, d)
	if err != nil || history == nil {
		return began, err
	}

	var requested map[int32]int64 // nil stands for the oldest records
	if !how.FromStart {
		if requested, err = ed.Log.OffsetsSince(ctx, ed.Topics.DeviceLog, how.From); err != nil {
			return began, err
		}
	}

	for p, from := range history {
		// A message between the requested start and the history would have no twin.
		partition := int32(p)
		start := max(requested[partition], there[partition].Start)
		end := min(from, there[partition].Stable)
		uncovered, err := ed.Log.FirstMatch(ctx, ed.Topics.DeviceLog, partition, start, end, catalog.IsTelemetry)
		if err != nil {
			return began, err
		}
		if uncovered != nil {
			return began, fmt.Errorf("pipeline %q: the query reads $twin, but the twin history begins at %s, because the hub keeps it only while a query needs it; "+
				"give --from a later time, or leave it out: %w", d.Name, since.UTC().Add(time.Second).Format(time.RFC3339), pipelines.ErrDefinition)
		}

		if offsets[p] < from {
			offsets[p] = from
			began = windows.TickOf(since)
		}
	}
	return began, nil
}
