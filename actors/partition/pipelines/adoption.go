package pipelines

import (
	"errors"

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
//  3. The host saves the state. Until then, its checkpoints look like those of the release, so a kill repeats all steps.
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

// Adopting reports whether step 3 of [EarlierRelease] is still to come.
func (c *Core) Adopting() bool { return c.adopting }

// IDsOf returns the IDs that the entries of a run have in the core's checkpoints, in their order.
func (c *Core) IDsOf(d Definition) ([]string, error) {
	pipes, err := c.newPipelines(d, 0)
	return idsOf(pipes), err
}

// mayDiffer reports whether an earlier release has written the checkpoint, and may have evaluated the pipeline in another way.
func (p *pipeline) mayDiffer() bool {
	earlier := p.core.recovery.Earlier
	if earlier == nil {
		return false
	}

	queries, _ := p.core.queriesOf(&p.def) // the pipeline was built from them
	return earlier.MayDiffer(&p.def, queries)
}

// beginAdoption prepares step 1 of [EarlierRelease], given the pipeline's entry in the checkpoint.
func (p *pipeline) beginAdoption(at *Clock) {
	switch c := p.core; {
	case p.mayDiffer():
		c.adopting = true
		p.closesUpTo = p.stillOpenAfter(at.Clocks.Watermark, c.recovery.Earlier.Zones)

	case c.lane != nil && p.def.Former.Migrated:
		// A lane may have stood still since the upgrade. Nothing compares it with its checkpoint, so it needs only this step.
		p.closesUpTo = at.Clocks.Watermark
	}
}

// stillOpenAfter returns the watermark at which the present windows are as open as they were at a committed watermark
// under other zone rules. If a day now ends at 07:00 instead of 08:00, and the watermark was 07:30, that is 07:00.
func (p *pipeline) stillOpenAfter(committed windows.Tick, zones string) windows.Tick {
	limit := committed
	for _, n := range p.nodes {
		if n.query.Window == nil || committed == windows.Unset {
			continue
		}
		zone, hasZone := n.query.Window.Zone.(timezone.Zone)
		if !hasZone {
			continue
		}

		before := *n.query.Window
		before.Zone, _, _ = zone.Under(zones)
		_, openEnd := before.Slice(committed)
		limit = min(limit, n.query.Window.PresentEdge(openEnd))
	}
	return limit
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
