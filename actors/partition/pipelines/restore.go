package pipelines

import (
	"fmt"
	"slices"

	"github.com/gemello/gemello/windows"
)

// Clock is what a checkpoint holds of one pipeline.
type Clock struct {
	ID          string
	From        int64
	Clocks      windows.Clocks
	Rewind      int64
	RewindAt    windows.Clocks
	OpenWindows uint64
	Suspended   bool
	Reason      string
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
			ID: p.id, From: p.from, Clocks: now, Rewind: c.position, RewindAt: now,
			Suspended: p.suspended, Reason: p.cause,
		}
		if !p.suspended {
			oldest, open := p.oldest()
			m := p.rewind.point(oldest, open, c.position, now)
			m = p.heard(m)
			pc.Rewind, pc.RewindAt = m.offset, m.clocks
			pc.OpenWindows = p.openWindows()
		}
		clocks = append(clocks, pc)
	}
	return clocks, c.version
}

// Holds reports whether any stage of the core has state.
func (c *Core) Holds() bool { return slices.ContainsFunc(c.pipes, (*pipeline).holds) }

// Watermark returns a pipeline's watermark, or Unset.
func (c *Core) Watermark(name string) windows.Tick {
	for _, p := range c.pipes {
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
func (c *Core) Resume(defs []Definition, version uint64, checkpoint, saved []Clock) error {
	err := c.restore(defs, version, checkpoint, func(p *pipeline, at *Clock) error {
		for i := range saved {
			s := &saved[i]
			if s.ID != p.id || s.From != p.from || s.Suspended || p.suspended {
				continue
			}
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

// Rebuild adds them without saved state and returns the offset that the replay
// must start from: each pipeline reads from its own rewind point on.
func (c *Core) Rebuild(defs []Definition, version uint64, checkpoint []Clock, position int64) (int64, error) {
	from := position
	err := c.restore(defs, version, checkpoint, func(p *pipeline, at *Clock) error {
		p.begin = at.Rewind
		p.timeline.Reset(at.RewindAt)
		if !p.suspended {
			from = min(from, p.begin)
		}
		// Windows that had closed there are closed for late records, too.
		return p.advanceStages(at.RewindAt.Watermark)
	})
	c.position = from
	return from, err
}

func (c *Core) restore(defs []Definition, version uint64, checkpoint []Clock, fill func(*pipeline, *Clock) error) error {
	c.version = version
	byID := map[string]*pipeline{}
	for _, d := range defs {
		list, err := c.newPipelines(d, 0)
		if err != nil {
			return err
		}
		for _, p := range list {
			byID[p.id] = p
		}
	}
	for i := range checkpoint {
		at := &checkpoint[i]
		p := byID[at.ID]
		if p == nil {
			continue
		}
		p.from, p.suspended, p.cause = at.From, at.Suspended, at.Reason
		if err := fill(p, at); err != nil {
			return fmt.Errorf("pipeline %q: %w", p.def.Name, err)
		}
		p.resumeIdling(at.Clocks)
		if p.stamped() {
			c.stamp = max(c.stamp, p.timeline.Arrival()) // the stamp in force there
		}
		if g := p.timeline.Clocks().Guard; g != (windows.Guard{}) {
			c.guard.now = g
		}
		c.pipes = append(c.pipes, p)
	}
	c.rescan()
	c.resumeArrival()
	return nil
}

// Check compares the pipelines with the clocks of a checkpoint at the present
// position; a difference means that the saved state is not that of the log.
func (c *Core) Check(checkpoint []Clock) error {
	for i := range checkpoint {
		want := &checkpoint[i]
		for _, p := range c.pipes {
			if p.id != want.ID || p.suspended {
				continue
			}
			got, open := p.timeline.Clocks(), p.openWindows()
			if got != want.Clocks || open != want.OpenWindows {
				return fmt.Errorf("pipeline %q: recovery does not match the checkpoint: the recovered state has the clocks %+v and %d open windows, but the checkpoint has %+v and %d", p.def.Name, got, open, want.Clocks, want.OpenWindows)
			}
		}
	}
	return nil
}
