package streams

import (
	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/sql"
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
}

// Stamp implements host.Core.
func (c *pipelinesCore) Stamp(estimate, wall windows.Tick) {
	c.chain.feed, c.chain.wall, c.chain.begun = c.runner.chains.Load().feeds[c.source.topic], wall, false
	c.Core.Stamp(estimate, wall)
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
	switch {
	case all.chained[chainedInput{run, topic, first.TimeColumn, into}]:
		// Rows from before the core has caught up keep their times, whatever another producer does now.
		g.Chained = !c.chain.caughtUp || !c.hasForeignWriter()
		g.Progress = all.feeds[topic].progressAt(c.partition, c.Position())
	case !all.runs[run]:
		g.Leaving = true
	}
	return g
}
