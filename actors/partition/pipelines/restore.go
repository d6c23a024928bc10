package pipelines

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/windows"
)

// Clock is what a checkpoint holds of one pipeline.
type Clock struct {
	ID          string
	From        int64
	Clocks      windows.Clocks
	Rewind      int64
	RewindAt    windows.Clocks
	KeysUntil   int64 // before this offset, a rebuild only notes keys: see dedup
	OpenWindows uint64
	Suspended   bool
	Reason      string
	Lane        Lane
	Skips       string // see calls
	Written     Written
	Cause       Cause // of the core; only its first entry has it
	Snapshot    Snapshot
	Loss        Loss
	Empty       bool // the operators hold nothing, although Rewind lies in the past
}

// Clock returns the pipelines' clocks and the settings version that they are of,
// for a checkpoint.
func (c *Core) Clock() (clocks []Clock, version uint64) { return c.AppendClocks(nil) }

// AppendClocks is Clock for a caller that has a slice to append to.
func (c *Core) AppendClocks(clocks []Clock) (_ []Clock, version uint64) {
	clocks = slices.Grow(clocks, len(c.pipes))
	for _, p := range c.pipes {
		now := p.timeline.Clocks()
		pc := Clock{
			ID: p.id, From: p.from, Clocks: now, Rewind: c.Position(), RewindAt: now,
			Suspended: p.suspended, Reason: p.cause, Lane: Lane{Used: p.laned, Born: p.born}, Skips: p.skips, Written: p.written(),
		}
		switch {
		case p.suspended:
		case c.midStep():
			p.beforeStep(&pc)
		default:
			p.moveRewindPoint(now)
			pc.Rewind, pc.RewindAt, pc.KeysUntil = p.rewound.offset, p.rewound.clocks, p.keysUntil
			pc.OpenWindows, p.settled = p.openWindows(), now
			pc.Empty = pc.Rewind < c.position && p.isEmpty()
		}
		if p.snapshots.current.Offset <= pc.Rewind { // the input alone now gives a shorter replay
			p.snapshots.current = Snapshot{}
		}
		pc.Snapshot, pc.Loss = p.snapshots.current, p.loss
		clocks = append(clocks, pc)
	}
	for _, l := range c.lanes {
		clocks = l.appendClocks(clocks)
	}
	if len(c.lanes) > 0 { // the entries of a pipeline belong together
		slices.SortStableFunc(clocks, func(a, b Clock) int { return strings.Compare(NameOf(a.ID), NameOf(b.ID)) })
	}
	if c.lane == nil && len(clocks) > 0 {
		clocks[0].Cause = c.cause()
	}
	return clocks, c.version
}

// NameOf returns the name of the pipeline in the ID of one of its queries.
func NameOf(id string) string {
	name, _, _ := strings.Cut(id, "@")
	return name
}

// Holds reports whether any stage of the core has state, or any actor has a timer.
func (c *Core) Holds() bool {
	return slices.ContainsFunc(c.pipes, (*pipeline).holds) || slices.ContainsFunc(c.actors.list, (*ActorTable).HasTimers)
}

// Watermark returns a pipeline's watermark, or Unset.
func (c *Core) Watermark(name string) windows.Tick {
	for _, p := range c.current() {
		if p.def.Name == name {
			return p.timeline.Watermark(nil)
		}
	}
	return windows.Unset
}

// Resume adds the pipelines that a checkpoint names and the definitions still
// hold, with the state of a store that was flushed when the saved clocks held. A
// pipeline without saved clocks, or with those of an earlier run of the same
// query, began after that flush. What else the store holds is dropped.
//
// If the store is old, or lacks a pipeline that began before the flush, each pipeline starts from its
// newest state. The core's position then changes: see [Core.RebuiltSome].
func (c *Core) Resume(defs []Definition, version uint64, checkpoint, saved []Clock) error {
	stored, err := c.storedPipelines(saved)
	if err != nil {
		return err
	}
	has := func(at *Clock) bool {
		s := stored[at.ID]
		return s != nil && s.From == at.From && s.Loss.Count == at.Loss.Count && !at.Suspended
	}
	flushed := c.position
	c.rebuilt = c.recovery.OldStore || slices.ContainsFunc(checkpoint, func(at Clock) bool {
		beganLater := !at.Lane.Used && at.Loss.Count == 0 && (at.From >= flushed || at.Suspended)
		return !beganLater && !at.Lane.Behind && !has(&at)
	})
	if c.rebuilt {
		c.position = max(flushed, c.recovery.Position)
	}
	err = c.restore(defs, version, checkpoint, func(p *pipeline, at *Clock) error {
		switch {
		case c.rebuilt && has(at):
			return p.recover(at, flushed)
		case c.rebuilt:
			return p.recover(at, notStored)
		case has(at):
			p.begin = flushed
			return p.loadOrRecover(at)
		}
		return nil
	})
	for i := range saved {
		if !slices.ContainsFunc(c.pipes, func(p *pipeline) bool { return p.id == saved[i].ID }) {
			c.drop(saved[i].ID)
		}
	}
	return err
}

// storedPipelines returns the saved clocks of the pipelines whose state the store still has, by ID.
func (c *Core) storedPipelines(saved []Clock) (map[string]*Clock, error) {
	stored := map[string]*Clock{}
	for i := range saved {
		s := &saved[i]
		mark, err := c.o.State.Get(ImportMark(s.ID))
		if err != nil {
			return nil, err
		}
		if mark == nil && !s.Suspended && !s.Lane.Behind {
			stored[s.ID] = s
		}
	}
	return stored, nil
}

// RebuiltSome reports whether Resume could not simply continue from the store. The replay then starts at
// the core's position, and needs the journal as for a rebuild.
func (c *Core) RebuiltSome() bool { return c.rebuilt }

// load gives a pipeline the state that the store has.
func (p *pipeline) load() error {
	c := p.core
	v, err := c.o.State.Get(pipelineKeyOf('t', p.id))
	if err != nil {
		return err
	}
	if err := p.decode(v); err != nil {
		return err
	}
	if c.o.Merges {
		if v, err = c.o.State.Get(pipelineKeyOf('u', p.id)); err != nil {
			return err
		}
		if err := p.decodeUpstreams(v); err != nil {
			return err
		}
	}
	p.fresh = false
	if p.horizon != nil {
		if v, err = c.o.State.Get(p.stagePrefix(horizonPlace)); err != nil {
			return err
		}
		if err := p.horizon.decode(v); err != nil {
			return err
		}
	}
	for _, st := range p.stages {
		if err := st.Load(c.o.State); err != nil {
			return err
		}
	}
	return nil
}

// Rebuild adds them without saved state and returns the offset that the replay
// must start from: each pipeline reads from its snapshot or its rewind point on.
func (c *Core) Rebuild(defs []Definition, version uint64, checkpoint []Clock, position int64) (int64, error) {
	c.position = position
	err := c.restore(defs, version, checkpoint, func(p *pipeline, at *Clock) error { return p.recover(at, notStored) })
	return c.position, err
}

func (c *Core) restore(defs []Definition, version uint64, checkpoint []Clock, fill func(*pipeline, *Clock) error) error {
	c.version = version
	byID, wanted := map[string]*pipeline{}, map[Definition]int{}
	behind := slices.DeleteFunc(slices.Clone(checkpoint), func(at Clock) bool { return !at.Lane.Behind })
	for _, d := range defs {
		list, err := c.newPipelines(d, 0)
		if err != nil {
			return err
		}
		wanted[d] = len(list)
		if c.lane == nil && c.dutyOf(&d).Suspension != "" { // see parkedEntry
			err = c.restoreLane(d, list, checkpoint)
		} else {
			err = c.restoreLane(d, list, behind)
			for _, p := range list {
				byID[p.id] = p
			}
		}
		if err != nil {
			return err
		}
	}
	for i := range checkpoint {
		at := &checkpoint[i]
		p := byID[at.ID]
		if p == nil || at.Lane.Behind {
			continue
		}
		p.from, p.suspended, p.cause = at.From, at.Suspended, at.Reason
		p.laned, p.born, p.skips = at.Lane.Used, at.Lane.Born, at.Skips
		p.resumeAt(at)
		p.limitReplay(at)
		if err := fill(p, at); err != nil {
			return fmt.Errorf("pipeline %q: %w", p.def.Name, err)
		}
		p.resumeIdling(at.Clocks)
		if g := p.timeline.Clocks().Guard; g != (windows.Guard{}) && !p.chained() {
			c.guard.now = g
		}
		c.pipes = append(c.pipes, p)
	}
	for _, p := range c.pipes {
		wanted[p.def]--
	}
	for _, p := range c.pipes {
		p.lacks = wanted[p.def] > 0
	}
	c.rescan()
	c.resumeArrival()
	return c.SettleActors(defs)
}

// Check compares the pipelines with the clocks of a checkpoint at the present
// position; a difference means that the saved state is not that of the log. Lanes
// are not replayed, so they take their positions from the checkpoint. A checkpoint in the middle of a
// step has no clocks to compare, and makes the core [Core.Unfinished].
func (c *Core) Check(checkpoint []Clock) error {
	suppressed := c.suppressed
	c.suppressed = true
	defer func() {
		c.suppressed, c.recovery = suppressed, Recovery{}
		c.endLimits()
	}()
	err := c.passDue(c.position)
	if err == nil {
		err = c.reachChains(checkpoint)
	}
	if c.births.checked = true; suppressed { // the owner deletes these births from the topic
		c.forgetBirths(checkpoint)
	}
	if err != nil {
		return err
	}
	for _, l := range c.lanes {
		l.load(checkpoint, idsOf(l.core.pipes))
	}
	c.forgetPieces()
	if len(checkpoint) > 0 && checkpoint[0].Cause.Kind != 0 && len(c.pipes)+len(c.lanes) > 0 {
		c.unfinished, c.divided = checkpoint[0].Cause, true
	}
	for i := range checkpoint {
		want := &checkpoint[i]
		for _, p := range c.pipes {
			if p.id != want.ID || p.suspended {
				continue
			}
			p.resumeAt(want)
			if err := p.reachCheckpoint(want); err != nil {
				return err
			}
		}
	}
	return nil
}
