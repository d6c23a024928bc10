package pipelines

import (
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// Guidance is what a core is told about one query in a chain of pipelines. In a chain, a reader takes
// its event times from the System.Timestamp() of a writer.
//
// # Steps
//
//  1. Before its next record, the reader's timeline becomes chained (see [windows.ChainGuard]). Rows
//     then keep their times and wait in their windows, in whatever order they come.
//  2. At a tick, the reader's watermark moves to the writer's progress.
//  3. An idle writer advances only for its own windows, so it is told which watermarks readers await.
//  4. When the chain ends, the reader returns to the clock at a tick. It has read all rows by then.
//
// # Invariants
//
//   - Steps 1, 2 and 4 are journaled, and step 3 is an ordinary idle advance. A replay needs no Guidance.
//   - A lane gets no ticks of its own, so its windows stay open until it joins its core.
//
// Why not let rows move the watermark: several partitions of the writer share one partition of the
// topic, and during a backfill one of them can be months ahead of another.
type Guidance struct {
	Chained bool
	// Leaving says that the run is about to be dropped. The clock must not close its windows meanwhile.
	Leaving bool
	// Progress is that of the writer, as far as the core has read the writer's rows.
	Progress WriterProgress
	// WriterLoss is the writer's loss that reaches furthest, or nil. A missing row has no header to pass on.
	WriterLoss *Loss
	// Awaited has the watermarks that the query's own rows, or the readers of those rows, wait for.
	Awaited []windows.Tick
	// Required has the watermarks that a repair of the pipeline waits for. Unlike Awaited, they also move
	// a clock that producers have left in the past.
	Required []windows.Tick
	// Demand is for senders, also outside chains. If it is nil, a sender sends every advance.
	Demand Demand
}

// WriterProgress says that no later row of a writer has a time before Watermark. An edit that shortens
// the writer's windows can still add rows from Settled on, so a reader passes Settled only if it must.
type WriterProgress struct{ Settled, Watermark windows.Tick }

// A Guide returns the Guidance for the part of a query that begins with the node first.
type Guide func(run Run, first *sql.Query, into string) Guidance

// chaining is what a pipeline keeps for chains. None of it is needed for a replay.
type chaining struct {
	into     string // the topic of the query's rows
	awaited  []windows.Tick
	required []windows.Tick // among awaited
	demand   Demand
	position int64        // of the core when the watermark last followed the writer
	told     windows.Tick // the watermark that was last sent to the shuffle topic
}

// OutputIDs returns, for each query of a definition, the ID of the part that writes its rows.
func OutputIDs(d *Definition, queries []*sql.Query) (ids []string) {
	plans, merged := planNames(queries)
	for i, q := range queries {
		all := segments(q)
		ids = append(ids, idOf(d.Name, d.Hash(all[len(all)-1].plan(plans[i], merged[i]))))
	}
	return ids
}

func (p *pipeline) chained() bool { return p.timeline != nil && p.timeline.Chained() }

func (p *pipeline) guidance() (g Guidance) {
	if guide := p.core.o.Guide; guide != nil {
		g = guide(RunOf(&p.def), p.query, p.chain.into)
	}
	g.Chained = g.Chained && p.timeMode() != windows.ByArrival
	return g
}

// BeginChains makes step 1 of [Guidance]. It must be called before live records are applied.
func (c *Core) BeginChains() error {
	if c.suppressed || c.Unfinished() {
		return nil
	}
	for _, p := range c.pipes {
		if !p.chained() && p.reads(c.position) && p.guidance().Chained {
			if err := p.journalChain(partition.EntryChain, windows.Unset); err != nil {
				return err
			}
		}
	}
	return nil
}

// TickChains makes the steps of [Guidance]. It must come before each Tick or TickApart. now is the
// time from which the clock goes on if a chain has ended.
func (c *Core) TickChains(now windows.Tick) error {
	if c.Unfinished() {
		return nil
	}
	err := c.BeginChains()
	for _, p := range c.pipes {
		if err == nil && p.core == c && p.reads(c.position) { // a function may have halted p meanwhile
			err = p.tickChain(now)
		}
	}
	return err
}

func (p *pipeline) tickChain(now windows.Tick) error {
	c, g := p.core, p.guidance()
	if g.Leaving {
		return nil
	}

	// A repair may wait for a watermark that was sent, but that the merging core has dropped. That happens
	// if a pipeline is deleted and created again so quickly that this core has kept it running.
	if isNewWait := len(g.Required) > 0 && !slices.Equal(g.Required, p.chain.required); isNewWait {
		p.chain.told = windows.Unset
	}

	p.chain.awaited, p.chain.required, p.chain.demand = append(slices.Clip(g.Awaited), g.Required...), g.Required, g.Demand
	if p.chained() && !g.Chained {
		return p.journalChain(partition.EntryUnchain, now)
	}
	for _, w := range [...]windows.Tick{g.Progress.Settled, g.Progress.Watermark} {
		if !p.chained() || p.core != c || w <= max(p.timeline.Watermark(nil), windows.MinTick) {
			continue
		}
		// After new rows, the watermark moves even if nothing is due, so that the rewind point moves too.
		if p.dueAt(w+p.def.Late) || w == g.Progress.Settled && p.chain.position != c.position {
			p.chain.position = c.position
			if g.WriterLoss != nil && p.delaysRows() {
				p.markIncomplete(g.WriterLoss.Until, g.WriterLoss.At)
			}
			if err := p.journalChain(partition.EntryChain, w); err != nil {
				return err
			}
		}
	}
	if p.sender != nil && p.core == c && p.awaits(p.chain.told, p.timeline.Watermark(nil)) {
		p.tell()
	}
	return nil
}

func (p *pipeline) journalChain(kind partition.EntryKind, t windows.Tick) error {
	return p.core.tick(partition.Entry{Position: p.core.position, Kind: kind, Time: t, Payload: p.tag[:]})
}

// replayChain applies an EntryChain or an EntryUnchain.
func (c *Core) replayChain(e partition.Entry) error {
	i := slices.IndexFunc(c.pipes, func(p *pipeline) bool { return string(p.tag[:]) == string(e.Payload) && p.reads(e.Position) })
	if i < 0 {
		return nil
	}
	p, guard, arrival := c.pipes[i], windows.Guard{Wall: e.Time, Idle: e.Time}, e.Time
	if e.Kind == partition.EntryChain {
		guard, arrival = windows.ChainGuard(), e.Time+p.def.Late
	} else if c.guard.now == (windows.Guard{}) {
		c.guard.now = guard // a core without any look at the clocks would never take a newer one
	}
	if p.shared != nil {
		if err := c.part(); err != nil {
			return err
		}
	}
	p.timeline.SetGuard(guard)
	if c.guard.limit = c.limit(); e.Time == windows.Unset {
		return nil
	}
	return p.moveClock(arrival)
}

// reachChains brings chained pipelines to the watermarks of a checkpoint at the end of a replay. A window
// can stay open for longer than the journal keeps the entry that closed the window before it.
func (c *Core) reachChains(checkpoint []Clock) error {
	for i := range checkpoint {
		at := &checkpoint[i]
		if at.Clocks.Guard != windows.ChainGuard() {
			continue
		}
		for _, p := range c.pipes {
			if p.id == at.ID && p.chained() && at.Clocks.Arrival > p.timeline.Arrival() {
				e := partition.Entry{Position: c.position, Kind: partition.EntryChain, Time: at.Clocks.Arrival - p.def.Late, Payload: p.tag[:]}
				if err := c.Replay(e); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// awaits reports whether a watermark in (from, to] is awaited.
func (p *pipeline) awaits(from, to windows.Tick) bool {
	return slices.ContainsFunc(p.chain.awaited, func(w windows.Tick) bool { return from < w && w <= to })
}

// reachesAwaited reports whether the arrival clock at a would reach an awaited watermark.
func (p *pipeline) reachesAwaited(a windows.Tick) bool {
	return a != windows.Unset && !p.suspended && p.awaits(p.timeline.Watermark(nil), a-p.lateness())
}

// holdsUp reports whether other partitions or pipelines wait for the watermark to move from mark to target.
func (p *pipeline) holdsUp(mark, target windows.Tick) bool {
	return p.sender != nil && p.passed(target) > p.passed(mark) || p.awaits(mark, target)
}
