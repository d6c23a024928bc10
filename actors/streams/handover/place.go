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

// placeRun gives the new run its starts, for the rows after a time. twinOffsets has the least offsets in
// the device log, or is nil.
func (t *takeover) placeRun(ctx context.Context, after windows.Tick, twinOffsets []int64) error {
	t.next.run.Starts = map[string][]settings.RunStart{}
	if t.course.Origin == nil {
		t.course.Origin = map[string][]int64{}
	}

	// The rewind points of the old run cover neither a longer window nor state behind the shuffle topic.
	beyondRewind := t.looksFurtherBack() || (t.wasShuffled() && reach.LongestLookback(t.next.Plan) > 0)
	if t.next.def.Arrival == "read" && beyondRewind && after != windows.Unset {
		t.noteGap("with arrival: read, the log does not say when earlier records were read, so the first rows after %s may be missing or partial", after)
	}

	firstInput := reach.FirstInput(t.next.Plan, after)
	for _, topic := range t.next.SourceTopics() {
		if err := t.placeInSource(ctx, topic, firstInput, twinOffsets); err != nil {
			return err
		}
	}

	// Each shuffle core of a suspended run has stopped at a different row.
	if t.next.run.Inherits {
		for _, h := range t.held[t.old.Shuffle.Name] {
			t.addStart(t.next.Shuffle.Name, settings.RunStart{Offset: atCorePosition, After: &h.written})
		}
	}
	return nil
}

// atCorePosition is the offset of a run that starts wherever its core is.
const atCorePosition = -1

// looksFurtherBack reports whether a row of the new queries can need older records than a row of the old queries.
func (t *takeover) looksFurtherBack() bool {
	return reach.LongestLookback(t.next.Plan) > reach.LongestLookback(t.old.Plan)
}

// addStart gives the new run its start in the next partition of a topic.
func (t *takeover) addStart(topic string, start settings.RunStart) {
	t.next.run.Starts[topic] = append(t.next.run.Starts[topic], start)
}

// placeInSource gives the new run its starts in one source, for the records from the time firstInput on.
func (t *takeover) placeInSource(ctx context.Context, topic string, firstInput windows.Tick, twinOffsets []int64) error {
	there, err := t.Log.Offsets(ctx, topic)
	if errors.Is(err, eventlog.ErrNoTopic) {
		return nil // its cores will begin with its oldest record
	}
	if err != nil {
		return err
	}
	indexed, err := t.catalog.OffsetsFor(ctx, t.next.def, t.next.Plan, topic, firstInput-1, there)
	if err != nil {
		return err
	}

	origin := t.course.Origin[topic]
	offsets := make([]int64, len(indexed))
	for p, offset := range indexed {
		start := settings.RunStart{Offset: offset, End: offset}
		firstRead := offset
		if p < len(t.held[topic]) {
			h := t.held[topic][p]
			start = t.startAfter(h, offset, there[int32(p)], firstInput)
			firstRead = h.from
		}

		// No run reads records from before the pipeline's first record in the partition.
		if p == len(origin) {
			origin = append(origin, firstRead)
		}
		start.Offset = max(start.Offset, origin[p])

		// A run that has waited for the twin history reads no message from before that history.
		if topic == t.Topics.DeviceLog && twinOffsets != nil {
			start.Offset = max(start.Offset, twinOffsets[p])
		}

		offsets[p] = start.Offset
		t.addStart(topic, start)
	}
	t.course.Origin[topic] = origin

	// A longer window can begin before the oldest record, unless the switch waits for that reason.
	if t.next.run.Expired == "" && t.looksFurtherBack() {
		retained, err := t.catalog.RetainedSince(ctx, topic, offsets, there)
		if err != nil {
			return err
		}
		t.course.Began = new(max(*t.course.Began, retained))
	}
	return nil
}

// startAfter returns the start of the new run in a partition in which the old run is held. indexed is where
// the log's index says that the records from the time firstInput on begin.
func (t *takeover) startAfter(h heldRun, indexed int64, there eventlog.Range, firstInput windows.Tick) settings.RunStart {
	switch {
	case t.next.run.Expired != "" && h.newest < firstInput:
		// The switch is so far ahead that no record before the hold counts.
		indexed = h.position
		h.dropRewind()

	case h.rewind < there.Start:
		// Retention has deleted the rewind point.
		h.dropRewind()
	}
	return h.successor(t.old.def, t.next.def, indexed, windows.TickOf(t.Group.Clocks().Stamp), t.next.run.Inherits)
}

// dropRewind moves the rewind point to where the run is held.
func (h *heldRun) dropRewind() {
	h.rewind = h.position
	h.arrival = h.clock
}

// successor returns the start of the run that follows a held run. offset is where the log's index
// says that the new run's input begins.
func (h *heldRun) successor(old, next *pipelines.Definition, offset int64, now windows.Tick, inherits bool) settings.RunStart {
	start := settings.RunStart{End: h.position}
	if inherits {
		start.After = &h.written
	}

	switch {
	case next.Arrival != "read":
		// An idle tick can have moved an older record into an open window.
		start.Offset = min(offset, h.rewind)

	case old.Arrival == "read":
		// The index says nothing about when records were read, but the rewind point does.
		start.Offset = h.rewind

	default:
		// Nobody knows when earlier records were read.
		start.Offset = h.position
		start.Arrival, start.ArrivalFrom = &now, h.position
	}

	// With the old run's clock, the same records are late for both runs.
	if next.Arrival == old.Arrival && h.arrival != windows.Unset {
		start.Arrival, start.ArrivalFrom = &h.arrival, h.rewind
	}
	return start
}
