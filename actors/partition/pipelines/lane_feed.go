package pipelines

import (
	"cmp"
	"errors"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/windows"
)

// Feed takes the input of a lane from when the lane starts until it stops or joins. The caller gives
// it the records and the journal entries from its first position on, in the order of a replay.
type Feed struct{ lane *lane }

// Feeds returns the feeds of the lanes that are running.
func (c *Core) Feeds() (feeds []*Feed) {
	for _, l := range c.lanes {
		if l.feed != nil && !c.awaitsActors(&l.def) {
			feeds = append(feeds, l.feed)
		}
	}
	return feeds
}

// Name returns the name of the lane's pipeline.
func (f *Feed) Name() string { return f.lane.def.Name }

// Core returns the core that runs the lane's pipelines.
func (f *Feed) Core() *Core { return f.lane.core }

// Position returns the next offset that the lane needs, or -1 if the feed has ended.
func (f *Feed) Position() int64 {
	if f.lane.feed != f {
		return -1
	}
	return f.lane.core.position
}

// Apply handles a record.
func (f *Feed) Apply(r *partition.Record) error {
	if err := f.lane.reach(r.Offset); err != nil || f.lane.feed != f {
		return err
	}
	err := f.lane.core.Apply(r)
	if errors.Is(err, partition.ErrPlans) { // the record is for a pipeline that is not in the lane
		f.lane.core.Skip(r.Offset + 1)
		return nil
	}
	return err
}

// Replay applies a journal entry of the main core.
func (f *Feed) Replay(e partition.Entry) error {
	if err := f.Skip(e.Position); err != nil || f.lane.feed != f {
		return err
	}
	return f.lane.core.Replay(e)
}

// Skip moves past offsets that hold no records.
func (f *Feed) Skip(next int64) error {
	if err := f.lane.reach(next); err != nil || f.lane.feed != f {
		return err
	}
	f.lane.core.Skip(next)
	return nil
}

// reach prepares the lane's core for what comes at an offset. It ends the suppression at the lane's
// position. A function may halt the lane meanwhile.
func (l *lane) reach(offset int64) error {
	c := l.core
	c.effects = l.main.effects
	if !l.hasReferences { // the main core gets those of a new pipeline after the lane was created
		if err := l.startReferences(c.position); err != nil {
			return err
		}
	}
	if c.suppressed && offset >= l.position {
		if err := c.passDue(l.position); err != nil {
			return err
		}
		// Some of the journal's ticks at this position were applied before the checkpoint, and others
		// after it. The clocks tell how far the former went.
		if err := c.part(); err != nil {
			return err
		}
		c.Skip(l.position)
		for _, p := range c.pipes {
			if p.gap != nil {
				if err := p.acceptLoss(l.clockOf(p)); err != nil {
					return err
				}
			}
			at := l.clockOf(p).Clocks.Arrival
			if at != windows.Unset && at > p.timeline.Arrival() {
				if err := p.moveClock(at); err != nil {
					return err
				}
			}
		}
		if err := c.endStep(l.position, false); err != nil {
			return err
		}
		c.endLimits()
		c.Suppress(false)
		if l.stopped != (stopped{}) {
			l.feed = nil
		}
	}
	if len(c.due) == 0 || l.feed == nil {
		return nil
	}
	return c.passDue(offset)
}

// Join moves the lane's pipelines into the main core. The lane must have had all records and
// journal entries that the main core has had.
func (f *Feed) Join() error {
	l, c := f.lane, f.lane.main
	if l.core.suppressed || l.core.position != c.position {
		return errors.New("internal error: a pipeline that was catching up on older records was switched to live processing before it had caught up; report this bug")
	}
	l.tell()
	if err := errors.Join(l.core.part(), c.part()); err != nil {
		return err
	}
	for _, p := range l.core.pipes {
		p.core = c
	}
	c.pipes = slices.Concat(c.pipes, l.core.pipes)
	c.lanes = slices.DeleteFunc(c.lanes, func(o *lane) bool { return o == l })
	l.feed, l.core.pipes = nil, nil
	c.rescan()
	c.unsaved++
	return errors.Join(l.release(), c.notePlans())
}

// due is a change that a replay must make before the record at an offset, although the journal has
// no entry for it: the run began further back than the journal is read.
type due struct {
	offset  int64
	pipe    *pipeline // whose arrival clock moves
	arrival windows.Tick
}

// Schedule lists what is due for a replay from an offset on, if a pipeline is or was in a lane. It must
// follow Resume or Rebuild.
func (c *Core) Schedule(from int64) {
	c.due = nil
	if !slices.ContainsFunc(c.pipes, func(p *pipeline) bool { return p.laned }) {
		return
	}
	for _, p := range c.pipes {
		if d := p.duty; d != nil && d.Arrival != windows.Unset && p.from == d.Start && d.ArrivalFrom >= max(p.begin, from) {
			c.due = append(c.due, due{offset: d.ArrivalFrom, pipe: p, arrival: d.Arrival})
		}
	}
	slices.SortStableFunc(c.due, func(a, b due) int { return cmp.Compare(a.offset, b.offset) })
}

// passDue makes the changes that are due up to an offset.
func (c *Core) passDue(offset int64) (err error) {
	for len(c.due) > 0 && c.due[0].offset <= offset && err == nil {
		d := c.due[0]
		c.due = c.due[1:]
		if err = c.part(); err == nil {
			c.Skip(d.offset)
			if err = d.pipe.advance(d.arrival); err == nil {
				err = c.endStep(d.offset, false)
			}
		}
	}
	return err
}
