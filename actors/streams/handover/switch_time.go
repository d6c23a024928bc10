package handover

import (
	"context"
	"slices"

	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/windows"
)

// sumUpTimes sets the times of a takeover from those of its held cores.
func (t *takeover) sumUpTimes() {
	t.reached = windows.Unset
	t.written = windows.MaxTick
	t.newest = windows.Unset

	for _, partitions := range t.held {
		for p := range partitions {
			h := &partitions[p]
			if seen := t.old.run.Seen; seen != nil {
				h.newest = max(h.newest, *seen) // the old run may have started after that record
			}

			t.reached = max(t.reached, h.reached)
			t.written = min(t.written, h.written)
			t.newest = max(t.newest, h.newest)
		}
	}
}

// tightenReached lowers the time that the cores have reported, where a late switch does harm and the old
// run's rows are known to be earlier.
func (t *takeover) tightenReached() {
	// After a growth, the old run would split the windows that are still open.
	if t.next.run.Grown != "" && reach.WritesAtWatermark(t.old.Plan) {
		closed := reach.ClosedBy(t.old.Plan, heldWatermark(t.cores, t.next.def.Name))
		t.reached = min(t.reached, closed)
	}

	// A retimed actor gets no new record before the switch, so one record from a fast clock would stall it.
	retimesOnlyActors := t.next.run.Retimed && onlyActorsRead(slices.Concat(t.old.MergingPlan, t.next.MergingPlan))
	if retimesOnlyActors {
		present := max(heldWatermark(t.cores, t.next.def.Name), windows.TickOf(t.Group.Clocks().Stamp))
		t.reached = min(t.reached, present)
	}
}

// earliestSwitchTime returns the switch time for queries that have all of their input and no actor. It also
// returns the offsets of awaitTwinHistory.
func (t *takeover) earliestSwitchTime(ctx context.Context) (at windows.Tick, twinOffsets []int64, err error) {
	at, twinOffsets, err = t.awaitTwinHistory(ctx, reach.LastRowTime(t.old.Plan, t.reached))
	if err != nil {
		return 0, nil, err
	}

	if t.next.run.Inherits {
		// A suspended run writes no more rows, so the new run begins where the slowest core has stopped.
		at = t.written
	} else {
		at = reach.CommonEdge(t.old.Plan, t.next.Plan, at, t.reached)
	}

	// The old run may not have reached its own first row yet.
	if after := t.old.run.After; after != nil {
		at = max(at, *after)
	}

	// A restored run may not have reached the rows again that the earlier hub has written.
	for _, written := range t.old.run.Written {
		at = max(at, written)
	}
	return at, twinOffsets, nil
}

// awaitTwinHistory delays the switch for a query that begins to read twins, and so has no history for its open
// windows. It returns the switch time, and after a delay the offsets in the device log at which the history
// begins. A query that does not wait sees the oldest twins that there are.
func (t *takeover) awaitTwinHistory(ctx context.Context, at windows.Tick) (windows.Tick, []int64, error) {
	offsets, since, err := t.catalog.TwinHistoryFrom(ctx, t.next.def)
	if err != nil {
		return 0, nil, err
	}
	begins := windows.TickOf(since)
	complete := begins + reach.LongestLookback(t.next.Plan)

	switch {
	case offsets == nil, reach.OldestNeeded(t.next.Plan, at) >= begins:
		// The new queries have all the history that they need.
		return at, nil, nil

	case t.reached == windows.Unset, complete > t.reached+reach.MaxSwitchDelay:
		// The first windows with a whole history are not near.
		return at, nil, nil

	case catalog.TwinUseOf(t.old.Plan).Columns:
		// The old queries read twins too, so the history does not begin with this edit.
		return at, nil, nil

	case t.next.run.Inherits:
		// A suspended run cannot write the rows in between.
		return at, nil, nil
	}
	return complete, offsets, nil
}
