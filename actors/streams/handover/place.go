package handover

import (
	"context"
	"errors"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

// placeRun gives the current run of a course its starts, for the rows after a time. history has the
// least offsets in the device log, or is nil.
func (st *Steerer) placeRun(ctx context.Context, course *settings.Course, d *pipelines.Definition, held map[string][]heldRun, after windows.Tick, history []int64) error {
	old, run := course.Previous[len(course.Previous)-1].Definition, &course.Current
	t, _ := st.catalog.Compile(d) // decide has compiled both
	before, _ := st.catalog.Compile(old)
	if run.Starts = map[string][]settings.RunStart{}; course.Origin == nil {
		course.Origin = map[string][]int64{}
	}
	// The rewind points of the old run cover neither a longer window nor state behind the shuffle topic.
	lookback, shuffled := reach.LongestLookback(t.Plan), len(held[before.Shuffle.Name]) > 0
	beyondRewind := lookback > reach.LongestLookback(before.Plan) || shuffled && lookback > 0
	if d.Arrival == "read" && beyondRewind && after != windows.Unset {
		reach.NoteGap(course, st.Group.Now(), t.Plan, "with arrival: read, the log does not say when earlier records were read, so the first rows after %s may be missing or partial", after)
	}
	for _, topic := range t.SourceTopics() {
		there, err := st.Log.Offsets(ctx, topic)
		if errors.Is(err, eventlog.ErrNoTopic) {
			continue // its cores will begin with its oldest record
		}
		if err != nil {
			return err
		}
		offsets, err := st.catalog.OffsetsFor(ctx, d, t.Plan, topic, reach.FirstInput(t.Plan, after)-1, there)
		if err != nil {
			return err
		}
		origin := course.Origin[topic]
		for p, offset := range offsets {
			start := settings.RunStart{Offset: offset, End: offset}
			if p < len(held[topic]) {
				h := held[topic][p]
				if run.Expired != "" && h.newest < reach.FirstInput(t.Plan, after) {
					offset, h.rewind, h.arrival = h.position, h.position, h.clock // no earlier record counts
				} else if h.rewind < there[int32(p)].Start {
					h.rewind, h.arrival = h.position, h.clock
				}
				start = h.successor(old, d, offset, windows.TickOf(st.Group.Clocks().Stamp), run.Inherits)
				offset = h.from
			}
			if p == len(origin) {
				origin = append(origin, offset)
			}
			if start.Offset = max(start.Offset, origin[p]); topic == st.Topics.DeviceLog && history != nil {
				start.Offset = max(start.Offset, history[p])
			}
			offsets[p], run.Starts[topic] = start.Offset, append(run.Starts[topic], start)
		}
		course.Origin[topic] = origin
		if run.Expired == "" && lookback > reach.LongestLookback(before.Plan) {
			retained, err := st.catalog.RetainedSince(ctx, topic, offsets, there)
			if err != nil {
				return err
			}
			course.Began = new(max(*course.Began, retained))
		}
	}
	for _, h := range held[before.Shuffle.Name] {
		if run.Inherits {
			run.Starts[t.Shuffle.Name] = append(run.Starts[t.Shuffle.Name], settings.RunStart{Offset: -1, After: &h.written})
		}
	}
	return nil
}

// successor returns the start of the run that follows a held run. offset is where the log's index
// says that the new run's input begins.
func (h *heldRun) successor(old, next *pipelines.Definition, offset int64, now windows.Tick, inherits bool) settings.RunStart {
	// An idle tick can have moved an older record into an open window.
	start := settings.RunStart{Offset: min(offset, h.rewind), End: h.position}
	if inherits {
		start.After = &h.written
	}
	switch {
	case next.Arrival == "read" && old.Arrival != "read": // nobody knows when earlier records were read
		start.Offset, start.Arrival, start.ArrivalFrom = h.position, &now, h.position
		return start
	case next.Arrival == "read":
		start.Offset = h.rewind
	}
	if next.Arrival == old.Arrival && h.arrival != windows.Unset {
		start.Arrival, start.ArrivalFrom = &h.arrival, h.rewind
	}
	return start
}
