package pipelines

import (
	"errors"
	"fmt"

	"github.com/gemello/gemello/windows"
)

// Recovery describes the log to a core that is about to be restored. With the zero value, the log has
// all input.
type Recovery struct {
	Position int64 // of the checkpoint
	Input    Retained
	// OldStore says that a replay from the store would be long, or would lack input or journal entries.
	// Each pipeline then starts from its newest state.
	OldStore bool
	// MayLose lets a pipeline continue although its state cannot be rebuilt: see Loss. A standby copy may not.
	MayLose bool

	running    bool // from Recover to the first Check
	journalCut bool
}

// Retained says where an input partition begins at the time Now.
type Retained struct {
	Start   int64
	Arrival windows.Tick // of the oldest record, or Now if there is none
	Now     windows.Tick
}

// ErrInputGone means that a pipeline's state cannot be rebuilt, and that the core may not do without.
var ErrInputGone = errors.New("retention has deleted input that its state was computed from, and it has no usable snapshot")

// Recover must be called before Resume or Rebuild. It applies until the first Check.
func (c *Core) Recover(r Recovery) {
	c.recovery = r
	c.recovery.running = true
}

// JournalCut tells the core that retention has deleted journal entries which its replay may need.
func (c *Core) JournalCut() { c.recovery.journalCut = true }

// notStored is the position of a pipeline whose state the store lacks.
const notStored = -1

// recover gives a pipeline the newest of three states, and takes the core back to the position of that
// state: an empty state at the rewind point, the stored state, or the snapshot.
func (p *pipeline) recover(at *Clock, stored int64) (err error) {
	c, r := p.core, &p.core.recovery
	from, oldest := max(at.Rewind, stored, p.snapshots.current.Offset), min(r.Input.Start, r.Position)
	exact := p.suspended || from >= max(oldest, at.Loss.Offset)
	if !exact && !r.MayLose {
		return ErrInputGone
	}
	switch {
	case from == at.Rewind, !exact && p.closesByKey():
		from, err = at.Rewind, p.rebuild(at)
	case from == stored:
		err = p.load()
		if p.cannotAdopt(err) {
			return p.recoverWithoutStore(at)
		}
	default:
		var ok bool
		ok, err = p.loadSnapshot()
		if !ok && err == nil {
			return p.recoverWithoutSnapshot(at, stored)
		}
	}
	p.begin, p.fromLog = max(from, oldest), from != stored
	if !p.suspended {
		c.position = min(c.position, p.begin)
	}
	if !exact {
		p.miss(from, r.Input, at)
	}
	return err
}

// recoverWithoutSnapshot follows an attempt to load a snapshot, which may have replaced the stored state.
func (p *pipeline) recoverWithoutSnapshot(at *Clock, stored int64) error {
	mark, err := p.core.o.State.Get(ImportMark(p.id))
	if err != nil {
		return err
	}
	if mark != nil {
		stored = notStored
	}
	return p.recover(at, stored)
}

// rebuild takes a pipeline without state back to a rewind point.
func (p *pipeline) rebuild(at *Clock) error {
	p.rewind.keysUntil = at.KeysUntil
	p.timeline.Reset(at.RewindAt)
	// Windows that had closed there are closed for late records, too.
	return p.advanceStages(at.RewindAt.Watermark)
}

// reachCheckpoint ends the replay of a pipeline, and compares the result with the checkpoint.
func (p *pipeline) reachCheckpoint(want *Clock) error {
	c, r := p.core, &p.core.recovery
	if p.gap != nil {
		return p.acceptLoss(want)
	}
	if c.Unfinished() {
		return nil
	}
	// The last tick stands for all ticks that came after the last record.
	if r.journalCut && p.timeline.Clocks() != want.Clocks {
		if err := p.reachArrival(want.Clocks); err != nil {
			return err
		}
	}
	got, open := p.timeline.Clocks(), p.openWindows()
	switch {
	case got == want.Clocks && open == want.OpenWindows:
		return nil
	case !r.journalCut && p.mayDiffer():
		return p.adopt(want)
	case r.MayLose && (p.fromLog || r.journalCut): // another attempt would give the same result
		p.miss(p.begin, Retained{Start: c.position, Arrival: r.Input.Now, Now: r.Input.Now}, want)
		return p.acceptLoss(want)
	}
	return fmt.Errorf("pipeline %q: recovery does not match the checkpoint: the recovered state has the watermarks and timestamps %+v and %d open windows, but the checkpoint has %+v and %d", p.def.Name, got, open, want.Clocks, want.OpenWindows)
}

// reachArrival gives a pipeline the guard and the arrival clock of a checkpoint. The core must be suppressed.
func (p *pipeline) reachArrival(want windows.Clocks) error {
	c := p.core
	if err := c.part(); err != nil {
		return err
	}
	p.timeline.SetGuard(want.Guard)
	if want.Guard != (windows.Guard{}) && !p.chained() {
		c.guard.now = want.Guard
	}
	c.guard.limit = c.limit()
	switch {
	case want.Arrival <= p.timeline.Arrival():
		return nil
	case p.chained():
		return p.moveClock(want.Arrival)
	}
	return p.advance(want.Arrival)
}

// raiseClocks is reachArrival, and also raises the watermark and the newest time to those of the checkpoint.
func (p *pipeline) raiseClocks(want windows.Clocks) error {
	if err := p.reachArrival(want); err != nil {
		return err
	}

	if now := p.timeline.Clocks(); now.Watermark < want.Watermark || now.Newest < want.Newest {
		now.Newest, now.Watermark = max(now.Newest, want.Newest), max(now.Watermark, want.Watermark)
		p.timeline.Reset(now)
	}
	return nil
}
