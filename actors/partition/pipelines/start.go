package pipelines

// Postpone lets the pipelines that a Switch has just started begin at a later offset, so that a
// core that is behind does not give them records from before they were applied. start returns
// the first offset of a pipeline; an offset at or below the core's position changes nothing.
//
// It must be called between the Switch and its commit. The checkpoint then has the offset, and
// a replay needs no journal entry for it.
func (c *Core) Postpone(start func(name string) int64) {
	for _, p := range c.pipes {
		if p.from == c.position && !p.laned {
			p.from = max(p.from, start(p.def.Name))
		}
	}
}

// Starts returns the first offset of each pipeline by name. If the queries of a pipeline began at
// different offsets, it returns the newest.
func (c *Core) Starts() map[string]int64 {
	starts := make(map[string]int64, len(c.pipes))
	for _, p := range c.pipes {
		starts[p.def.Name] = max(starts[p.def.Name], p.from)
	}
	for _, l := range c.lanes {
		for _, p := range l.core.pipes {
			starts[p.def.Name] = max(starts[p.def.Name], p.from)
		}
	}
	return starts
}
