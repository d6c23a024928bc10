package pipelines

import (
	"encoding/json"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/stage"
)

// Switch makes the pipelines those of the definitions: one whose definition and
// plan are the same goes on, a changed or new one starts at the present
// position, others are dropped with their state. The names in refused stop
// in a lane for the reason given. It reports whether anything changed, which the first look at the
// node's clocks does as well. The host makes it a barrier.
func (c *Core) Switch(defs []Definition, version uint64, refused map[string]string) (bool, error) {
	before, err := c.prepareBirths(defs)
	if err != nil {
		return false, err
	}
	changed, err := c.switchPlans(defs, version, refused)
	if err == nil {
		c.startBirths(before)
		err = c.SettleActors(defs)
	}
	return changed, err
}

func (c *Core) switchPlans(defs []Definition, version uint64, refused map[string]string) (bool, error) {
	if err := c.part(); err != nil {
		return false, err
	}
	defs, changed, err := c.steer(defs, version, refused)
	if err != nil {
		return false, err
	}
	old, same := map[string]*pipeline{}, map[Definition][]*pipeline{}
	for _, p := range c.pipes {
		old[p.id], same[p.def] = p, append(same[p.def], p)
	}
	var next []*pipeline
	for _, d := range defs {
		mine := same[d] // needs no compiling
		if len(mine) == 0 || mine[0].lacks || mine[0].suspended {
			if mine, err = c.newPipelines(d, c.position); err != nil {
				return false, err
			}
		}
		hasActor := slices.ContainsFunc(mine, func(p *pipeline) bool { return old[p.id] != nil && old[p.id].actor != nil })
		for _, p := range mine {
			if kept := old[p.id]; kept != nil && !kept.suspended && kept.meaning == p.meaning {
				kept.labels = p.labels // the query may have another place in the script now
				p, kept.lacks = kept, false
				if !hasActor { // otherwise SettleActors changes the definition, together with the code
					p.def = d // by which the next Switch finds the pipeline
				}
				delete(old, p.id)
			} else {
				changed = true
				c.effects.Journal = append(c.effects.Journal, partition.Entry{Position: c.position, Kind: partition.EntryResume, Payload: []byte(p.id)})
			}
			next = append(next, p)
		}
	}
	changed = changed || len(old) > 0
	if !changed {
		c.version = version
		first := len(next)+len(c.lanes) > 0 && c.guard.now == (windows.Guard{}) && c.looks()
		if first {
			c.look(c.position)
			c.unsaved++
		}
		return first, nil
	}
	for _, p := range c.pipes {
		if old[p.id] != p {
			continue
		}
		p.markDropped(next)
		c.drop(p.id)
		if err := p.release(); err != nil {
			return false, err
		}
	}
	c.pipes, c.version = next, version
	c.rescan()
	if err := c.notePlans(); err != nil {
		return false, err
	}
	if c.stamps && c.stamp != windows.Unset {
		c.effects.Journal = append(c.effects.Journal, partition.Entry{Position: c.position, Kind: partition.EntryArrival, Time: c.stamp})
	}
	if c.looks() {
		c.look(c.position)
	}
	c.unsaved++
	return true, nil
}

// notePlans journals which pipelines the core has from its position on.
func (c *Core) notePlans() error {
	names, err := json.Marshal(idsOf(c.pipes))
	c.effects.Journal = append(c.effects.Journal, partition.Entry{Position: c.position, Kind: partition.EntryPlans, Payload: names})
	return err
}

// Runs reports whether a Switch to these definitions would change nothing, as long as none of
// them is refused.
func (c *Core) Runs(defs []Definition) bool {
	if c.guard.now == (windows.Guard{}) && c.looks() {
		return false
	}
	run := map[Definition]bool{}
	for _, p := range c.pipes {
		if p.suspended || p.lacks || p.duty != nil && p.duty.Held {
			return false
		}
		run[p.def] = true
	}
	for _, l := range c.lanes {
		if !l.settled("") {
			return false
		}
		run[l.def] = true
	}
	return len(run) == len(defs) && !slices.ContainsFunc(defs, func(d Definition) bool { return !run[d] })
}

// drop makes the next Save delete a pipeline's state.
func (c *Core) drop(id string) { c.dropped = append(c.dropped, id) }

// suspend ends the windows of a pipeline that the next Switch drops.
func (p *pipeline) suspend(cause string) error {
	if err := p.release(); err != nil {
		return err
	}
	p.suspended, p.cause, p.fresh = true, cause, true
	p.rewind.marks, p.upstreams, p.told = nil, nil, windows.Unset
	return p.open()
}

// release gives back what the stages of a pipeline hold outside of it. Another
// run of the same query spills under the same keys.
func (p *pipeline) release() error {
	if p.horizon != nil {
		p.horizon.stretches = nil
	}
	for i, n := range p.nodes {
		if n.stage == nil {
			continue
		}
		if err := p.releaseStage(n.stage, p.nodePrefix(i)); err != nil {
			return err
		}
	}
	if p.dedup != nil {
		return p.releaseStage(p.dedup, p.stagePrefix(dedupPlace))
	}
	return nil
}

func (p *pipeline) releaseStage(s stage.Stage, prefix []byte) error {
	if s.Release(); p.core.o.Scratch == nil {
		return nil
	}
	return p.core.o.Scratch.DeleteRange(prefix, partition.PrefixEnd(prefix))
}

// Close gives back the memory budget of a core that is thrown away.
func (c *Core) Close() {
	for _, l := range c.lanes {
		l.core.Close()
	}
	for _, t := range c.actors.list {
		t.Release()
	}
	c.releaseTwins()
	c.births.byID = nil
	c.bookBirths()
	for _, p := range c.pipes {
		for _, s := range p.stages {
			s.Release()
		}
	}
}
