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
	from, position   int64           // the run's first offset, and where it is held
	reached, written windows.Tick    // no row is later than reached, and all rows up to written are out
	rewind           int64           // the oldest of its queries' rewind points
	arrival          windows.Tick    // the arrival clock at rewind
	clock            windows.Tick    // the arrival clock at position
	newest           windows.Tick    // no record before position has a later time
	logTime          bool            // the log sets the timestamps of the records
	losses           []recovery.Loss // of the queries that lack some of this core's input
}

// heldRuns returns where the last previous run of a course stands, by topic and partition, and the IDs
// of its queries. It returns nil if a core has not held the run yet.
func heldRuns(cores []streams.CommittedCore, name string, since uint64) (held map[string][]heldRun, ids []string) {
	held = map[string][]heldRun{}
	for _, core := range cores {
		// A checkpoint from older settings may show the hold of another run.
		entries := slices.DeleteFunc(core.Entries(name), func(at *recovery.PipelineClock) bool { return !at.Lane.Held })
		if len(entries) == 0 || core.SettingsVersion < since {
			return nil, nil
		}

		held[core.Topic] = append(held[core.Topic], heldRunOf(entries, core.LogTime))
		for _, at := range entries {
			if !slices.Contains(ids, at.ID) {
				ids = append(ids, at.ID)
			}
		}
	}
	return held, ids
}

// heldRunOf sums up the checkpoint entries of a held run on one core. There must be at least one entry.
func heldRunOf(entries []*recovery.PipelineClock, logTime bool) heldRun {
	first := entries[0]
	h := heldRun{
		from:     first.From,
		position: first.Lane.Position,
		reached:  windows.Tick(first.Lane.Reached),
		written:  windows.MaxTick,
		rewind:   first.Rewind,
		arrival:  windows.Tick(first.RewindA),
		clock:    windows.Tick(first.Arrival),
		newest:   windows.Tick(first.Lane.Reached),
		logTime:  logTime,
	}

	for _, at := range entries {
		h.from = min(h.from, at.From)
		h.written = min(h.written, max(windows.Tick(at.Watermark), windows.MinTick)-1)
		h.newest = max(h.newest, windows.Tick(at.MaxTs))

		if at.Rewind < h.rewind {
			h.rewind = at.Rewind
			h.arrival = windows.Tick(at.RewindA)
		}
		if at.Loss.Count > 0 && at.Loss.At != 0 {
			h.losses = append(h.losses, at.Loss)
		}
	}
	return h
}

// heldWatermark returns the greatest watermark of the held run of a pipeline, including that of a step which
// the run has not finished.
func heldWatermark(cores []streams.CommittedCore, name string) windows.Tick {
	greatest := windows.Unset
	for _, core := range cores {
		for _, at := range core.Entries(name) {
			if !at.Lane.Held {
				continue
			}

			if midStep := at.Suspended || at.Written.Outputs > 0; midStep {
				greatest = max(greatest, windows.Tick(at.Lane.Reached))
			} else {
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
