package pipelines

import (
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/timezone"
)

// EarlierRelease describes the release that has written a checkpoint.
//
// A replay normally repeats exactly what was committed. But there is only one evaluator, so after a correction a replay
// can end with other clocks or other open windows. The pipeline then adopts the outcome.
//
// # Steps
//
//  1. The pipeline loads its state, which the readers of the stored formats convert, and replays its input. Its stages
//     close no window that the checkpoint has open, because a replay writes no rows.
//  2. At the checkpoint, it raises its clocks to the committed ones. That silently closes the windows whose rows the
//     release has written.
//  3. When the hub is migrated, the host saves the state and calls [Core.FinishAdoption]. Until then, the checkpoints look
//     like those of the release, so a kill repeats all steps.
//
// Up to step 3, the windows have the edges of the release's time zone rules. So the replay puts each record into the window
// that has counted it, and all nodes of a cluster that rolls can read each other's state.
//
// # Invariants
//
//   - No row is written twice, and every window that was open writes its row.
//   - Only a pipeline with a reason to differ adopts. For all others, a difference still means damage.
//
// Adoption marks no row. Package migration knows which meanings have changed, and has made those rows outdated.
type EarlierRelease struct {
	// Zones is the version of its time zone rules.
	Zones string
	// MayDiffer reports whether the release may have evaluated a run in another way.
	MayDiffer func(*Definition, []*sql.Query) bool
}

// BeginAdoption must be called before the core is restored. A core without a checkpoint needs it too, as long as nodes of
// the release may take the core over.
func (c *Core) BeginAdoption(of *EarlierRelease) { c.adopting = of }

// Adopting returns the release whose state the core adopts, or nil after step 3.
func (c *Core) Adopting() *EarlierRelease { return c.main().adopting }

// FinishAdoption moves the open windows to the present zone rules. It must follow a Save, and precede a Switch.
func (c *Core) FinishAdoption() error {
	if c.adopting == nil {
		return nil
	}
	if err := c.part(); err != nil {
		return err
	}

	moving := slices.DeleteFunc(slices.Clone(c.pipes), func(p *pipeline) bool { return !p.hasFormerEdges() })
	behind := slices.DeleteFunc(slices.Clone(c.lanes), func(l *lane) bool {
		return !slices.ContainsFunc(l.core.pipes, (*pipeline).hasFormerEdges)
	})
	c.adopting = nil

	// Loading the saved state converts it: see windows.Window.PresentEdge.
	for _, p := range moving {
		if err := errors.Join(p.release(), p.open(), p.load()); err != nil {
			return fmt.Errorf("pipeline %q: %w", p.def.Name, err)
		}
	}

	// The store has no state of a lane, so a lane starts again from its snapshot or its input.
	for _, l := range behind {
		l.feed = nil
		if err := l.reset(); err != nil {
			return err
		}
	}

	c.rescan()
	c.unsaved++
	return nil
}

// IDsOf returns the IDs that the entries of a run have in the core's checkpoints, in their order.
func (c *Core) IDsOf(d Definition) ([]string, error) {
	pipes, err := c.newPipelines(d, 0)
	return idsOf(pipes), err
}

// mayDiffer reports whether an earlier release may have evaluated the pipeline's committed input in another way.
func (p *pipeline) mayDiffer() bool {
	earlier := p.core.adopting
	if earlier == nil || !p.core.recovery.running {
		return false
	}

	queries, _ := p.core.queriesOf(&p.def) // the pipeline was built from them
	return earlier.MayDiffer(&p.def, queries)
}

// limitReplay prepares step 1 of [EarlierRelease], given the pipeline's entry in the checkpoint. A lane may have stood still
// since the upgrade. Nothing compares it with its checkpoint, so it needs only this step.
func (p *pipeline) limitReplay(at *Clock) {
	if isOldLane := p.core.lane != nil && p.def.Former.Migrated; isOldLane || p.mayDiffer() {
		p.closesUpTo = at.Clocks.Watermark
	}
}

// window returns the window of the node's stage, or nil.
func (n *node) window() *windows.Window {
	earlier := n.pipeline.core.Adopting()
	if earlier == nil || n.query.Window == nil {
		return n.query.Window
	}

	zone, hasZone := n.query.Window.Zone.(timezone.Zone)
	if !hasZone || !zone.WasRevised() {
		return n.query.Window
	}
	if n.formerWindow == nil {
		n.formerWindow = new(*n.query.Window)
		n.formerWindow.Zone, _, _ = zone.Under(earlier.Zones)
	}
	return n.formerWindow
}

func (p *pipeline) hasFormerEdges() bool {
	return slices.ContainsFunc(p.nodes, func(n *node) bool { return n.window() != n.query.Window })
}

// adopt makes step 2 of [EarlierRelease].
func (p *pipeline) adopt(want *Clock) error {
	if err := p.raiseClocks(want.Clocks); err != nil {
		return err
	}
	return p.fire(nil)
}

// cannotAdopt reports whether the error of a load says that the release's state does not fit the present plan. The
// pipeline then does without that state, because waiting would stop the other pipelines of its core for ever.
func (p *pipeline) cannotAdopt(err error) bool {
	return errors.Is(err, windows.ErrState) && p.mayDiffer()
}

// loadOrRecover is load for a core that continues from its store.
func (p *pipeline) loadOrRecover(at *Clock) error {
	err := p.load()
	if !p.cannotAdopt(err) {
		return err
	}

	p.core.rebuilt = true
	return p.recoverWithoutStore(at)
}

// recoverWithoutStore computes the state again from the input that is left, after an attempt to load it.
func (p *pipeline) recoverWithoutStore(at *Clock) error {
	if err := p.discardState(); err != nil {
		return err
	}
	return p.recover(at, notStored)
}

func (p *pipeline) discardState() error {
	p.fresh = true
	return p.restart()
}

// endLimits lets the stages follow the watermark again, when a replay has ended.
func (c *Core) endLimits() {
	for _, p := range c.pipes {
		p.closesUpTo = windows.Unlimited
	}
}

// parkedEntry returns the entry that a pipeline would have if it had stopped in a lane at the checkpoint. A run that the
// migration has suspended must not even replay by the present meaning, which could move its rewind point past records
// that its successor needs.
func (l *lane) parkedEntry(at Clock) Clock {
	if at.Lane.Behind {
		return at
	}

	if !at.Lane.Used {
		at.Lane.Born = at.From
	}
	at.Lane.Used, at.Lane.Behind, at.Lane.Position = true, true, l.main.recovery.Position
	at.Lane.Reached = max(at.Clocks.Watermark, at.Clocks.Newest)
	at.Reason = l.duty().Suspension
	return at
}
