package streams

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/windows"
)

// demand is what the pipelines of all cores wait for: see [pipelines.Demand]. It goes by checkpoints, which
// every node of a cluster follows. The cores of a node tick together, so they share one look at those.
type demand struct {
	mu     sync.Mutex // guards the following; nothing blocks while it is held
	looked time.Time
	byName map[string][]windows.Tick
}

const (
	// Special values of recovery.PipelineClock.Due.
	dueUnknown = 0
	dueNever   = -1

	// demandLooksPerTick bounds how often the demand is collected between two ticks.
	demandLooksPerTick = 20
)

// noteDue adds to a checkpoint what its pipelines wait for.
func (c *pipelinesCore) noteDue(cp *recovery.Checkpoint) {
	if cp.Partitions == 0 {
		return
	}
	rest := cp.Pipelines // in the order of EachDue
	c.EachDue(func(id string, due windows.Tick) {
		i := slices.IndexFunc(rest, func(at recovery.PipelineClock) bool { return at.ID == id })
		switch {
		case i < 0:
		case due == pipelines.NothingDue:
			rest[i].Due = dueNever
		case due > 0: // a time before 1970 stays unknown
			rest[i].Due = int64(due)
		}
		rest = rest[i+1:]
	})
}

// clockSighting is the newest arrival clock in the checkpoints of a source, and when a core first saw it.
type clockSighting struct{ arrival, wall windows.Tick }

// newestClock returns the newest idle clock among the partitions of the source. Silent senders commit only
// on demand, so the clock of their checkpoints runs on from the tick at which the core first saw it.
func (c *pipelinesCore) newestClock(wall windows.Tick) windows.Tick {
	newest := windows.Unset
	for _, h := range c.source.hosts() {
		newest = max(newest, h.Arrival())
	}
	if newest != c.sighting.arrival || newest == windows.Unset || c.chain.demand == nil {
		c.sighting = clockSighting{newest, wall}
	}
	return min(newest, c.sighting.wall) + (wall - c.sighting.wall)
}

// demandOf is the node's [pipelines.Demand].
func (rn *Runner) demandOf(pipeline string) []windows.Tick {
	d := &rn.demand
	d.mu.Lock()
	defer d.mu.Unlock()
	if time.Since(d.looked) >= rn.Group.IdleTick/demandLooksPerTick {
		d.byName, d.looked = rn.collectDemand(), time.Now()
	}
	return d.byName[pipeline]
}

func (rn *Runner) collectDemand() map[string][]windows.Tick {
	byName := map[string][]windows.Tick{}
	rn.mu.Lock()
	sources := slices.Collect(maps.Values(rn.sources))
	rn.mu.Unlock()
	for _, s := range sources {
		s.progress.wanted.Store(true)
		for _, h := range s.hosts() {
			cp := h.Committed()
			for i := 0; cp != nil && i < len(cp.Pipelines); i++ {
				at := &cp.Pipelines[i]
				if at.Due == dueNever || at.Suspended {
					continue
				}
				name, due := pipelines.NameOf(at.ID), windows.Tick(at.Due)
				if due == dueUnknown {
					due = max(windows.Tick(at.Watermark), windows.MinTick) + 1
				}
				byName[name] = append(byName[name], due)
			}
		}
	}
	// The old run of an edit retires when the watermarks have passed its last row.
	for _, outputs := range rn.chains.Load().writers {
		for _, o := range outputs {
			if until := o.run.Until; until != nil {
				byName[o.def.Name] = append(byName[o.def.Name], *until+o.query.Grace+1)
			}
		}
	}
	return byName
}

// idleUntil returns the watermark up to which no part of a pipeline has work.
func (rn *Runner) idleUntil(pipeline string) windows.Tick {
	until := windows.MaxTick
	for _, due := range rn.demandOf(pipeline) {
		until = min(until, due-1)
	}
	return until
}

// showIdleWatermarks gives the partitions of the shuffle topic the watermark that they would have if their
// silent senders sent every advance. It does nothing while something that was sent may be on its way.
func (s *Status) showIdleWatermarks() {
	heard, sent, reached := windows.MaxTick, windows.Unset, windows.MaxTick
	for i := range s.Partitions {
		p := &s.Partitions[i]
		if p.Merges && p.Figures.Due == dueUnknown {
			return
		}
		sent = max(sent, p.Figures.Sent)
		if p.Merges {
			heard, reached = min(heard, p.Figures.Watermark), min(reached, p.Figures.Due-1)
		} else {
			reached = min(reached, p.Figures.Watermark)
		}
	}
	for i := range s.Partitions {
		if p := &s.Partitions[i]; p.Merges && heard > sent && reached < windows.MaxTick {
			p.Figures.Watermark = max(p.Figures.Watermark, reached)
		}
	}
}
