package pipelines

import (
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/windows"
)

// pieces divides a step into parts of bounded size. A step is one record or one advance of the idle
// clock, and the watermark of a single step can release more rows than fit into memory. A core and
// its lanes share one value, because only one of them works at a time.
//
// # Steps
//
//  1. Each pipeline counts its outputs within the step, and the stages report their work.
//  2. After Options.PieceBytes of both, the core calls Options.Pause from inside the operator.
//  3. The host may commit there. The checkpoint has the position before the step, the [Cause] of the
//     step, and the number of outputs that each pipeline has [Written].
//  4. After a crash, the core recovers to that position and repeats the step before anything else.
//     Each pipeline discards as many outputs as it had written.
//
// # Example
//
// The record at offset 70 releases 900 rows, and the node dies after two commits of 300 rows. The
// checkpoint says "offset 70, 600 written". The next owner replays the input below 70, applies the
// record at 70, discards 600 rows and writes the last 300.
//
// # Invariants
//
//   - The order of a pipeline's outputs within a step follows from the input and the journal alone.
//     A release that changes this order needs a step in package migration.
//   - State is saved only between steps. A tick is journaled, and the shuffle topic hears of a
//     watermark, only when the step has ended. So replays and standby copies never see half a step.
//   - A pipeline that is suspended within a step takes its count along into its lane.
//
// Why not move the watermark in smaller steps: millions of rows can have the same time and the same
// key. Why not let operators return early: each of their loops would need a cursor that can be
// saved, and that can be found again when a lost store is rebuilt.
type pieces struct {
	core     *Core            // that is in a step; nil: none is
	serial   uint64           // tells steps apart
	position int64            // before the step
	tick     *partition.Entry // nil: the step is a record
	bytes    int              // of the step's outputs, including the discarded ones
	cost     int64            // since the last pause, in bytes of output
	final    bool             // the outputs are those of an actor's call, which is never repeated
	pausedIn string           // the name of the pipeline that paused last
}

const (
	// workBytes is the cost of a row or a timer that a stage handles, and of a comparison in a join.
	workBytes = 64
	// timePerByte converts the time of user functions into cost.
	timePerByte = 16 * time.Nanosecond
)

// tally counts outputs within a step.
type tally struct {
	serial    uint64 // of the step that made belongs to
	made      int64
	committed int64        // outputs of the step that are in the log
	reached   windows.Tick // none of those is later
}

// admit counts an output of a size, and reports whether the log still lacks that output.
func (s *pieces) admit(t *tally, bytes int) bool {
	s.bytes += bytes
	s.cost += int64(bytes)
	if s.core == nil || s.final {
		return true
	}
	if t.serial != s.serial {
		t.serial, t.made = s.serial, 0
	}
	t.made++
	return t.made > t.committed
}

// commit notes that all outputs of the step so far go into the log.
func (s *pieces) commit(t *tally) {
	if t.serial == s.serial {
		t.committed = max(t.committed, t.made)
	}
}

// keepOutput must follow each output that is added to the effects, which had a number of bytes before.
// It removes an output that is in the log already, and reports whether the output stays.
func (c *Core) keepOutput(t *tally, before int) bool {
	if c.pieces.admit(t, c.effects.Bytes()-before) {
		return true
	}
	c.effects.Drop()
	return false
}

// writeLetter writes a dead letter or a late record.
func (c *Core) writeLetter(t *tally, topic string, f partition.Refusal) {
	before := c.effects.Bytes()
	partition.DeadLetter(c.effects, topic, f)
	c.keepOutput(t, before)
}

// beginStep starts the step of the record at a position, or of a tick there.
func (c *Core) beginStep(position int64, tick *partition.Entry) {
	s := c.pieces
	s.core, s.position, s.tick, s.bytes, s.cost = c, position, tick, 0, 0
	s.serial++
	if c.lane != nil { // a lane finds its place among the ticks of one position by its clocks
		for _, p := range c.pipes {
			p.timeline.ReadClocks(&p.settled)
		}
	}
}

// midStep reports whether the caller runs within Options.Pause of this core.
func (c *Core) midStep() bool { return c.pieces.core == c }

// PausedIn returns the name of the pipeline for whose long step the core's other pipelines wait. It
// reports false unless the caller runs between two pieces of such a step.
func (c *Core) PausedIn() (name string, paused bool) { return c.pieces.pausedIn, c.midStep() }

// finishStep ends the step that beginStep started. err is the outcome of the step.
func (c *Core) finishStep(err error) error {
	s := c.pieces
	if s.core = nil; err != nil || len(c.stepping) == 0 && !c.divided {
		return err
	}
	if err := c.endStep(s.position, s.tick == nil); err != nil || !c.divided {
		return err
	}
	// A lane may meet earlier ticks of its position before the step that it has to repeat.
	repeated := c.lane == nil || s.tick == nil
	for _, p := range c.pipes {
		repeated = repeated || p.tally.serial == s.serial
		if p.deleted && !p.suspended {
			if err := errors.Join(c.part(), p.suspend(errDeleted.Error())); err != nil {
				return err
			}
		}
	}
	if repeated && !c.suppressed {
		c.forgetPieces()
	}
	return nil
}

// forgetPieces drops what the core knows about the committed pieces of a step.
func (c *Core) forgetPieces() {
	c.divided, c.unfinished, c.letters = false, Cause{}, tally{}
	for _, p := range c.pipes {
		p.tally = tally{}
	}
}

// work counts a unit of work in a stage, and pauses if the current piece is complete.
func (p *pipeline) work() error {
	c := p.core
	if c.pieces.cost += workBytes; c.pieces.cost < c.o.PieceBytes {
		return nil
	}
	return p.pause()
}

// errDeleted interrupts the stages of a pipeline whose rows nobody wants any more.
var errDeleted = errors.New("the pipeline was deleted while it was writing rows")

func (p *pipeline) pause() error {
	c, main := p.core, p.core.main()
	if c.pieces.cost, c.pieces.pausedIn = 0, p.def.Name; c.o.Pause == nil {
		return nil
	}
	live := c.midStep() && !main.suppressed
	if live && c.o.Deleted != nil && c.o.Deleted(RunOf(&p.def)) {
		return errDeleted
	}
	return c.o.Pause(live)
}

// stagesFailed handles an error of the pipeline's stages. A deleted pipeline gives up its state and
// the rest of its step, which could keep the core from its next Switch for hours.
func (p *pipeline) stagesFailed(err error) error {
	if !errors.Is(err, errDeleted) {
		return fmt.Errorf("pipeline %q: %w", p.def.Name, err)
	}
	p.deleted, p.core.divided = true, true
	return errors.Join(p.release(), p.open())
}

// commitPiece notes that the host takes the effects in the middle of the core's step.
func (c *Core) commitPiece() {
	if c.suppressed {
		return
	}
	c.divided = true
	c.cutStepLogs()
	c.pieces.commit(&c.letters)
	for _, p := range c.pipes {
		if !p.halted() {
			p.tally.reached = p.reached()
			c.pieces.commit(&p.tally)
		}
	}
}
