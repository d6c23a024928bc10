package change

import (
	"cmp"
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
	"github.com/gemello/gemello/windows"
)

// planBackfill returns the course of a pipeline that starts in the past (semantics 10.8). A source
// that does not exist yet needs no start: its cores will begin with its oldest record.
func (ed *Editor) planBackfill(ctx context.Context, d *pipelines.Definition, how How) (settings.Course, error) {
	t, err := ed.catalog.Compile(d)
	if err != nil {
		return settings.Course{}, err
	}
	now := ed.Group.Clocks().Stamp
	course := settings.Course{Backfilled: now, Origin: map[string][]int64{}, Current: settings.Run{Starts: map[string][]settings.RunStart{}}}
	began, needed := windows.MinTick, windows.MinTick
	if !how.FromStart {
		if how.From.After(now.Add(reach.ClockSlack.Duration())) {
			return course, fmt.Errorf("pipeline %q: --from %s is in the future; give an earlier time, or leave out --from%.0w",
				d.Name, how.From.UTC().Format(time.RFC3339), pipelines.ErrDefinition)
		}
		course.From = new(windows.TickOf(how.From))
		needed = reach.OldestNeeded(t.Plan, *course.From-1)
		began = needed
	}
	missing := map[string][]windows.Span{}
	if len(how.Imported) > 0 && ed.catalog.ObstacleToRepair(d) == nil { // no row of any other pipeline counts imports
		missing[ed.Topics.DeviceLog] = slices.Clone(how.Imported)
	}
	for _, topic := range t.SourceTopics() {
		there, err := ed.Log.Offsets(ctx, topic)
		if errors.Is(err, eventlog.ErrNoTopic) {
			continue
		}
		if err != nil {
			return course, err
		}
		offsets, err := ed.catalog.OffsetsFor(ctx, d, t.Plan, topic, needed, there)
		if err != nil {
			return course, err
		}
		lost, err := ed.deletedUpTo(ctx, topic, offsets, there)
		if err != nil {
			return course, err
		}
		if topic == ed.Topics.DeviceLog {
			wanted := slices.Clone(offsets)
			since, err := ed.keepToTwinHistory(ctx, d, how, offsets, there)
			if err != nil {
				return course, err
			}
			skipped, err := ed.newestMessage(ctx, wanted, offsets, there)
			if err != nil {
				return course, err
			}
			began, lost = max(began, since), max(lost, skipped)
		}
		if lost > windows.MinTick {
			missing[topic] = append(missing[topic], windows.Between(windows.MinTick, lost))
		}
		retained, err := ed.catalog.RetainedSince(ctx, topic, offsets, there)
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
	if cut := ed.cutRows(t.Plan, missing, *cmp.Or(course.From, new(windows.MinTick))); len(cut) > 0 {
		course.Current.Partial, course.Current.SkipsPartial = cut, true
	}
	return course, nil
}

// keepToTwinHistory refuses a start with messages before the twin history, and moves offsets that are
// only needed for the first windows up to it. It returns the time from which the offsets then hold all messages.
func (ed *Editor) keepToTwinHistory(ctx context.Context, d *pipelines.Definition, how How, offsets []int64, there map[int32]eventlog.Range) (windows.Tick, error) {
	began := windows.MinTick
	history, since, err := ed.catalog.TwinHistoryFrom(ctx, d)
	if err != nil || history == nil {
		return began, err
	}
	var first map[int32]int64
	if !how.FromStart {
		if first, err = ed.Log.OffsetsSince(ctx, ed.Topics.DeviceLog, how.From); err != nil {
			return began, err
		}
	}
	for p, from := range history {
		uncovered, err := ed.Log.FirstMatch(ctx, ed.Topics.DeviceLog, int32(p), max(first[int32(p)], there[int32(p)].Start), min(from, there[int32(p)].Stable), catalog.IsTelemetry)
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
