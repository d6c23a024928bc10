package handover

import (
	"slices"

	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// heldRun is where the old run stands still on one core.
type heldRun struct {
	from, position   int64
	reached, written windows.Tick // no row is later than reached, and all rows up to written are out
	rewind           int64        // the oldest of its queries' rewind points
	arrival          windows.Tick // there
	clock            windows.Tick // the arrival clock at position
	newest           windows.Tick // no record before position has a later time
	logTime          bool
	losses           []recovery.Loss // of the queries that lack some of this core's input
}

// heldRuns returns where the last previous run of a course stands, by topic and partition, and the IDs
// of its queries. It returns nil if a core has not held the run yet.
func heldRuns(cores []streams.CommittedCore, name string, since uint64) (held map[string][]heldRun, ids []string) {
	held = map[string][]heldRun{}
	for _, core := range cores {
		entries := slices.DeleteFunc(core.Entries(name), func(at *recovery.PipelineClock) bool { return !at.Lane.Held })
		if len(entries) == 0 || core.SettingsVersion < since {
			return nil, nil
		}
		first := entries[0]
		h := heldRun{
			from: first.From, position: first.Lane.Position, reached: windows.Tick(first.Lane.Reached), written: windows.MaxTick,
			rewind: first.Rewind, arrival: windows.Tick(first.RewindA), clock: windows.Tick(first.Arrival),
			newest: windows.Tick(first.Lane.Reached), logTime: core.LogTime,
		}
		for _, at := range entries {
			h.newest = max(h.newest, windows.Tick(at.MaxTs))
			h.from, h.written = min(h.from, at.From), min(h.written, max(windows.Tick(at.Watermark), windows.MinTick)-1)
			if at.Rewind < h.rewind {
				h.rewind, h.arrival = at.Rewind, windows.Tick(at.RewindA)
			}
			if at.Loss.Count > 0 && at.Loss.At != 0 {
				h.losses = append(h.losses, at.Loss)
			}
			if !slices.Contains(ids, at.ID) {
				ids = append(ids, at.ID)
			}
		}
		held[core.Topic] = append(held[core.Topic], h)
	}
	return held, ids
}

// heldWatermark returns the greatest watermark of the held run of a pipeline, including that of a step which
// the run has not finished.
func heldWatermark(cores []streams.CommittedCore, name string) windows.Tick {
	greatest := windows.Unset
	for _, core := range cores {
		for _, at := range core.Entries(name) {
			if at.Lane.Held && (at.Suspended || at.Written.Outputs > 0) {
				greatest = max(greatest, windows.Tick(at.Lane.Reached))
			} else if at.Lane.Held {
				greatest = max(greatest, windows.Tick(at.Watermark))
			}
		}
	}
	return greatest
}

// includeRowsAtWatermark corrects the written times if all queries have WINDOW BOUNDS START. Such a
// window closes as soon as the watermark reaches its end, whereas other rows wait until it has passed.
func includeRowsAtWatermark(held map[string][]heldRun, queries []*sql.Query) {
	if slices.ContainsFunc(queries, func(q *sql.Query) bool { return q.FixedWindow() == nil || !q.Window.StartInclusive }) {
		return
	}
	for _, list := range held {
		for i := range list {
			list[i].written++
		}
	}
}
