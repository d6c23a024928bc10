package pipelines

import (
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/windows"
)

// Written is what the log has of the step at a pipeline's position: see pieces.
type Written struct {
	Outputs int64        // of the pipeline
	Letters int64        // dead letters about events that no pipeline of its core or lane can read
	Reached windows.Tick // no output is later; 0 without outputs
}

// Cause is what began the unfinished step of a core: the journal entry of a tick, or for a record, a
// partition.EntryArrival with the time of its first read. The zero Cause means that there is no such step.
type Cause struct {
	Kind    partition.EntryKind
	Time    windows.Tick
	Payload string
}

// cause returns the Cause for a checkpoint.
func (c *Core) cause() Cause {
	switch tick := c.pieces.tick; {
	case !c.midStep():
		return c.unfinished
	case tick != nil:
		return Cause{tick.Kind, tick.Time, string(tick.Payload)}
	}
	return Cause{Kind: partition.EntryArrival, Time: c.stamp}
}

func (p *pipeline) written() Written {
	w := Written{Outputs: p.tally.committed, Letters: p.core.letters.committed}
	if w.Outputs > 0 {
		w.Reached = p.tally.reached
	}
	return w
}

// beforeStep turns a pipeline's entry into that of a checkpoint in the middle of a step. The entry
// repeats earlier clocks, because to note those of all pipelines before each record would be slow.
func (p *pipeline) beforeStep(at *Clock) {
	at.Clocks, at.Rewind, at.RewindAt, at.KeysUntil = p.settled, p.rewound.offset, p.rewound.clocks, p.keysUntil
	at.OpenWindows = uint64(min(len(p.stages), 1)) // so that an edit does not retire the run yet
	// A skip counts only together with its suspension.
	if p.halted() {
		at.Skips = p.calls.step.skips
	}
}

// resumeAt takes from a checkpoint what no replay gives, and what the pipeline needs for beforeStep.
func (p *pipeline) resumeAt(at *Clock) {
	p.settled, p.rewound, p.keysUntil = at.Clocks, rewindMark{at.Rewind, at.RewindAt}, at.KeysUntil
	p.loss, p.snapshots.current = at.Loss, Snapshot{}
	if at.Snapshot.ID != p.snapshots.damaged {
		p.snapshots.current = at.Snapshot
	}
	if w := at.Written; w != (Written{}) {
		p.tally = tally{committed: w.Outputs, reached: w.Reached}
		p.core.letters, p.core.divided = tally{committed: w.Letters}, true
	}
}

// Unfinished reports whether the core was recovered from a checkpoint in the middle of a step, and has
// not repeated that step yet. The host must call RepeatTick before it applies records. Until the step
// has ended, the only change that the host may make is SuspendRefused, because new plans or reference
// data would change the rows of the step.
func (c *Core) Unfinished() bool { return c.unfinished.Kind != 0 }

// RepeatTick finishes the unfinished step if that step is a tick.
func (c *Core) RepeatTick() error {
	u := c.unfinished
	if !c.Unfinished() || u.Kind == partition.EntryArrival {
		return nil
	}
	return c.tick(partition.Entry{Position: c.position, Kind: u.Kind, Time: u.Time, Payload: []byte(u.Payload)})
}

// tick advances idle clocks as a journal entry says, and then journals the entry.
func (c *Core) tick(e partition.Entry) error {
	c.rested = c.suppressed
	err := c.Replay(e)
	c.effects.Journal = append(c.effects.Journal, e)
	return err
}

// SuspendRefused stops the pipelines whose names are in refused, for the reasons given there, and
// reports whether it has stopped any. A step could never end while a topic refuses its rows.
func (c *Core) SuspendRefused(refused map[string]string) (changed bool, err error) {
	if err := c.part(); err != nil {
		return false, err
	}
	for _, p := range slices.Clone(c.pipes) {
		cause := refused[p.def.Name]
		if cause == "" || p.core != c || p.suspended {
			continue
		}
		l, err := c.park(p.def, c.pipesOf(RunOf(&p.def)))
		if err != nil {
			return false, err
		}
		l.stopped, c.lanes, changed = stopped{cause: cause}, append(c.lanes, l), true
	}
	if !changed {
		return false, nil
	}
	c.rescan()
	return true, c.notePlans()
}

// pipesOf returns the core's pipelines of one run.
func (c *Core) pipesOf(run Run) []*pipeline {
	return slices.DeleteFunc(slices.Clone(c.pipes), func(p *pipeline) bool { return RunOf(&p.def) != run })
}
