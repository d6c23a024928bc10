package streams

import (
	"context"
	"fmt"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// foreignFor is how long the clock decides after a record that no pipeline has written. One stray
// record must not end a chain for good.
const foreignFor = 10 * windows.Minute

// chainState is what a core knows about the chains that read its source.
type chainState struct {
	feed     *chainFeed // nil: no pipeline follows the writer of the source
	wall     windows.Tick
	begun    bool // BeginChains has been called since the last Stamp
	caughtUp bool // the core has been idle, so its records are new

	demand pipelines.Demand // nil until all nodes announce what their pipelines wait for

	// See awaitWriter.
	unsure  bool   // the source may have a writer that this node does not know yet
	needed  uint64 // the version of the settings that the core waits for; 0: none
	checked uint64 // the newest version of the settings with which the core has waited
}

// Stamp implements host.Core.
func (c *pipelinesCore) Stamp(estimate, wall windows.Tick) {
	c.chain.wall = wall
	c.lookAtChains()
	c.Core.Stamp(estimate, wall)
}

// lookAtChains takes the node's newest chains, and returns them.
func (c *pipelinesCore) lookAtChains() *chains {
	s, all := &c.chain, c.runner.chains.Load()
	if s.needed != 0 && all.version >= s.needed {
		s.needed, s.checked = 0, all.version
	}
	s.feed, s.begun = all.feeds[c.source.topic], false
	s.unsure = all.vacant[c.source.topic] && s.checked < all.version
	return all
}

// awaitWriter is Await for a record that may be the first row of a new pipeline on another node. The
// clock would adjust that row, so the core waits until this node knows all pipelines. The core waits
// only once for each version of the settings, because a Kafka client can also write in transactions.
func (c *pipelinesCore) awaitWriter(ctx context.Context) (<-chan struct{}, error) {
	if c.chain.needed == 0 {
		ctx, cancel := context.WithTimeout(ctx, chainTimeout)
		defer cancel()
		if err := c.runner.Settings.CatchUp(ctx); err != nil {
			return nil, fmt.Errorf("cannot find out whether a pipeline writes topic %s: %w", c.source.topic, err)
		}
		c.chain.needed = c.runner.Settings.Version()
	}
	if all := c.lookAtChains(); c.chain.unsure {
		return all.replaced, nil
	}
	return nil, nil
}

// beforeRow is called before each live record of a topic that is followed. Pipelines write only in
// transactions, so any other record comes from another producer.
func (c *pipelinesCore) beforeRow(r *partition.Record) error {
	s := &c.chain
	if r.Plain && (s.caughtUp || r.Arrival > s.wall-foreignFor) {
		s.feed.foreign.Store(int64(s.wall + foreignFor))
	}
	if s.begun {
		return nil
	}
	s.begun = true
	return c.BeginChains()
}

// hasForeignWriter reports whether another producer has lately written to a topic that is followed.
func (c *pipelinesCore) hasForeignWriter() bool {
	f := c.runner.chains.Load().feeds[c.source.topic]
	return f != nil && c.chain.wall < windows.Tick(f.foreign.Load())
}

// guide is the core's [pipelines.Guide].
func (c *pipelinesCore) guide(run pipelines.Run, first *sql.Query, into string) (g pipelines.Guidance) {
	all, topic := c.runner.chains.Load(), c.source.topic
	if awaited := all.awaited.Load(); awaited != nil {
		g.Awaited = (*awaited)[outputName{run.Name, into}]
	}
	if c.chain.demand == nil {
		c.chain.demand = c.runner.demandOf
	}
	g.Demand, g.Required = c.chain.demand, c.runner.awaited.watermarks(all, run.Name)
	switch {
	case all.chained[chainedInput{run, topic, first.TimeColumn, into}]:
		// Rows from before the core has caught up keep their times, whatever another producer does now.
		g.Chained = !c.chain.caughtUp || !c.hasForeignWriter()
		g.Progress = all.feeds[topic].progressAt(c.partition, c.Position())
		g.WriterLoss = all.feeds[topic].loss.Load() // after the progress, so that it is at least as new
	case !all.runs[run]:
		g.Leaving = true
	}
	return g
}
