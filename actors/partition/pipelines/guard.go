package pipelines

import (
	"encoding/binary"
	"fmt"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/windows"
)

// guard keeps the looks at the node's clocks by which producers' timestamps are
// judged (windows.Guard): one a core, each pipeline with its own early tolerance.
//
//   - The host tells what the clocks say with Stamp. That alone changes nothing.
//   - A change of plans journals a look, so that a new pipeline has one, and so
//     does the first change of a core that was committed by a release without
//     any.
//   - A record beyond the limit journals a newer look, if there is one, and is
//     judged by that.
//   - Every timeline carries the look in force, and saves it with its clocks. A
//     rebuild thus begins with the look of its rewind point, or with none where
//     that lies before the first look, and takes over the journaled ones on the way.
//
// To judge by the clock of the moment instead would give other rows in each
// replay.
type guard struct {
	next  windows.Guard // what the clocks say; none while committed input is replayed
	now   windows.Guard // in force
	limit windows.Tick  // up to here all pipelines take timestamps as they are
}

// looks reports whether there are timestamps to judge and clocks to look at.
func (c *Core) looks() bool { return c.o.ProducerTime && c.guard.next != (windows.Guard{}) }

// limit is the smallest limit of the pipelines that read.
func (c *Core) limit() windows.Tick {
	limit := windows.Unlimited
	for _, p := range c.pipes {
		if !p.suspended {
			limit = min(limit, p.timeline.Limit())
		}
	}
	for _, l := range c.lanes { // it will meet the looks in the journal
		if c.o.ProducerTime && l.def.Arrival != "read" {
			limit = min(limit, c.guard.now.Wall+max(l.def.Early, windows.GuardEvery))
		}
	}
	return limit
}

// ahead takes a newer look before a record whose timestamp lies beyond the limit.
func (c *Core) ahead(r *partition.Record) {
	g := &c.guard
	if r.ByLog || g.now == (windows.Guard{}) || !c.looks() || c.Unfinished() {
		return
	}
	// The wall clock may have been set back.
	if age := g.next.Wall - g.now.Wall; age >= windows.GuardEvery || -age >= windows.GuardEvery {
		c.look(r.Offset)
	}
}

// look journals what the clocks say and judges by it from position on.
func (c *Core) look(position int64) {
	c.effects.Journal = append(c.effects.Journal, partition.Entry{
		Position: position, Kind: partition.EntryGuard, Time: c.guard.next.Wall, Payload: binary.AppendVarint(nil, int64(c.guard.next.Idle)),
	})
	c.inForce(c.guard.next, position)
}

// judgeBy replays a look.
func (c *Core) judgeBy(e partition.Entry) error {
	idle, n := binary.Varint(e.Payload)
	if n <= 0 || n != len(e.Payload) {
		return fmt.Errorf("%w: cannot decode the saved wall-clock time in the recovery journal at offset %d", partition.ErrCorrupt, e.Position)
	}
	c.inForce(windows.Guard{Wall: e.Time, Idle: windows.Tick(idle)}, e.Position)
	return nil
}

func (c *Core) inForce(g windows.Guard, position int64) {
	c.guard.now = g
	for _, p := range c.pipes {
		// Earlier looks were taken as often as other pipelines needed them.
		if p.reads(position) && position >= p.born && !p.chained() {
			p.timeline.SetGuard(g)
		}
	}
	c.guard.limit = c.limit()
}

// Arrival is the arrival clock of the partition, Unset before the first record.
// Where pipelines differ it is that of the smallest early tolerance. Where they
// idle apart, only records count.
func (c *Core) Arrival() windows.Tick {
	if c.IdlesApart() {
		return c.recorded
	}
	arrival, early := windows.Unset, windows.Unlimited
	look := func(p *pipeline) {
		a := p.timeline.Arrival()
		switch {
		case p.suspended || p.stamped() || p.chained() || a == windows.Unset:
		case p.def.Early < early:
			arrival, early = a, p.def.Early
		case p.def.Early == early:
			arrival = max(arrival, a)
		}
	}
	for _, s := range c.sharing.shared {
		look(s.lead)
	}
	for _, p := range c.sharing.alone {
		look(p)
	}
	return arrival
}
