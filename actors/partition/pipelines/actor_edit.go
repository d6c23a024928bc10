package pipelines

import (
	"math"
	"slices"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/actor"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/stage"
)

// awaitsActors reports whether a run must wait in its lane, because an earlier run of its pipeline has yet
// to give an actor the rows and timers up to its switch time.
func (c *Core) awaitsActors(d *Definition) (waits bool) {
	if len(c.actors.list) == 0 {
		return false
	}
	c.eachActor(func(a *actorHost) {
		p := a.p
		if p.def.Name != d.Name || p.def.Run >= d.Run || p.duty == nil || !p.duty.Outgoing || p.duty.Until == windows.Unset {
			return
		}
		passed := p.timeline.Watermark(nil)
		if l := p.core.lane; l != nil && p.core.suppressed { // it is on its way back to these clocks
			passed = l.clocks[slices.IndexFunc(l.clocks, func(at Clock) bool { return at.ID == p.id })].Clocks.Watermark
		}
		waits = waits || (passed <= p.duty.Until && !a.drained())
	})
	return waits
}

// takesRetimed reports whether the run keeps the row that its current leaf has made of the record at an offset.
//
// An edit usually divides the rows between two runs by time. If the runs give one record different times,
// an actor would then get that record twice or never. Such runs divide the records by offset instead, and the
// new run's rows get no time before the switch.
func (p *pipeline) takesRetimed(offset int64, row *stage.Row) bool {
	d, next := p.duty, p.node.next
	if next != nil && next.query.Actor() == nil || next == nil && p.segment.to.nodes[0].Actor() == nil {
		return true
	}
	if d.Retimed && offset < d.Takes || d.NextRetimed && offset >= d.Gives {
		return false
	}
	if d.Retimed && row.Time <= d.After {
		if row.Time = d.After + 1; p.horizon != nil {
			p.horizon.note(p, offset, row.Time, p.before)
		}
	}
	return true
}

// givesRetimed reports whether the run leaves all further records of its actors to a retimed run, and knows
// its switch time. Its rows then need not wait for the watermark, which may be hours behind.
func (p *pipeline) givesRetimed() bool {
	d := p.duty
	return d != nil && d.NextRetimed && d.Until != windows.Unset && d.Until != math.MaxInt64
}

// ReadsRecords reports whether a node is an actor that gets its rows straight from the sources. Only such rows
// can be divided by offset.
func ReadsRecords(q *sql.Query) bool {
	return q.Actor() != nil && !slices.ContainsFunc(q.Inputs, func(in sql.Input) bool { return !in.Query.IsLeaf() || in.Query.Window != nil })
}

// Drains implements actor.Host. Behind a shuffle, the senders say when all rows have come: see drainedWatermark.
func (a *actorHost) Drains() (drains, complete bool) {
	p := a.p
	drains = p.givesRetimed() && ReadsRecords(a.node.query)
	return drains, drains && !p.core.o.Merges && p.core.position >= p.duty.Gives
}

func (a *actorHost) drained() bool {
	return a.leader != nil && a.leader.node.stage.(*actor.Stage).Drained()
}

// drainedWatermark returns the watermark that a sender announces in place of w. It passes the switch time as
// soon as the sender has sent its last row to an actor, or the last row of an actor.
func (p *pipeline) drainedWatermark(w windows.Tick) windows.Tick {
	if !p.givesRetimed() || p.core.o.Merges || p.core.position < p.duty.Gives {
		return w
	}
	if ReadsRecords(p.segment.to.nodes[0]) || (p.actor != nil && p.actor.drained()) {
		return max(w, p.duty.Until+1)
	}
	return w
}

// clockAfterEdit returns the arrival clock that an edited pipeline needs for what has waited since before
// the edit, or Unset: the timers of its actors, and the readers that follow it in a chain.
// Otherwise its clock would wait for the first row of its own: see idling.
func (p *pipeline) clockAfterEdit(idle windows.Tick) windows.Tick {
	if p.duty == nil || !p.duty.Edited || p.idling.sent != windows.Unset && !p.unfed() || p.core.position == 0 || idle <= p.timeline.Arrival() {
		return windows.Unset
	}
	if p.reachesAwaited(idle) {
		return idle
	}
	for s := p.segment.to; s != nil; s = s.to {
		if s.nodes[0].Actor() != nil {
			return idle
		}
	}
	return windows.Unset
}

// redefine gives a run with actors another definition that has the same queries, and thereby its code. All
// pipelines of the run get it, because a Switch finds them by their definition.
func (c *Core) redefine(d *Definition) error {
	pipes := c.pipesOf(RunOf(d))
	if !c.sameQueries(pipes, *d) {
		return nil // the next Switch replaces the run
	}
	queries, err := c.queriesOf(d)
	if err != nil {
		return err
	}
	for _, p := range pipes {
		if p.def = *d; p.actor == nil {
			continue
		}
		node, err := sql.FindActor(queries, p.actor.op.ID())
		if err != nil {
			return err
		}
		p.actor.use(node.Actor())
	}
	return nil
}
