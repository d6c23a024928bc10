package streams

import (
	"context"
	"encoding/json"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/recovery"
)

// reconcileTwins tells the devices cores whether to write the history. If the topic cannot be
// created, the pipelines that need it get that as their error.
func (rn *Runner) reconcileTwins(ctx context.Context, defs []pipelines.Definition, list []catalog.Prepared, version uint64) {
	var until time.Time
	requested := json.Unmarshal(rn.Settings.Get(catalog.TwinRequest), &until) == nil && rn.Group.Now().Before(until)
	err := rn.Twins.Want(ctx, requested || rn.catalog.NeedsTwins(defs) || rn.catalog.AlarmsNeedTwins(), version)
	for i := range list {
		if err != nil && list[i].Err == nil && catalog.TwinUseOf(list[i].Plan).Columns {
			list[i].Err = err
		}
	}
}

// AwaitEnrichments returns when the queries over the devices see the enrichments of the present
// routing, or after a timeout.
func (rn *Runner) AwaitEnrichments(ctx context.Context) {
	defs, version, err := rn.Settings.Pipelines()
	if err != nil || !rn.catalog.Enriches() || !rn.catalog.NeedsTwins(defs) {
		return
	}
	rn.catalog.AwaitTwinHistory(ctx)
	ctx, cancel := context.WithTimeout(ctx, SwitchTimeout)
	defer cancel()
	for !rn.HasReconciled(version) && pause.For(ctx, SwitchPoll) {
	}
	rn.mu.Lock()
	s := rn.sources[rn.Topics.DeviceLog]
	rn.mu.Unlock()
	if s != nil {
		rn.awaitCores(ctx, s, version)
	}
}

// restoreTwins connects a new core over the devices to the twin history.
func (c *pipelinesCore) restoreTwins(p int32, checkpoint *recovery.Checkpoint) {
	if c.source.topic != c.runner.Topics.DeviceLog {
		return
	}
	c.twins = c.runner.Twins.NewFeed(p)
	if checkpoint != nil {
		c.EnrichFrom(int64(checkpoint.EnrichedFrom) - 1)
	}
}

// Close implements host.Core.
func (c *pipelinesCore) Close() {
	if c.twins != nil {
		c.twins.Close()
	}
	for _, l := range c.lanes {
		l.close()
	}
	c.Core.Close()
}

// Await implements host.Waiter.
func (c *pipelinesCore) Await(ctx context.Context, offset int64) (<-chan struct{}, error) {
	if wait := c.schemas.await(); wait != nil {
		return wait, nil
	}
	if c.chain.unsure {
		return c.awaitWriter(ctx)
	}
	return c.twins.Await(ctx, c.Core, offset)
}

// switchesEnrichments reports whether the core's queries have to begin or cease to look for
// enrichments. They do not cease while one of them remains, because a replay needs the first offset.
func (c *pipelinesCore) switchesEnrichments() bool {
	if c.EnrichedFrom() >= 0 {
		return !c.ReadsEnrichments()
	}
	return c.source.topic == c.runner.Topics.DeviceLog && c.source.plan.Load().enriched && c.ReadsEnrichments()
}

// switchTwins follows a switch of the pipelines, and reports whether the checkpoint changes.
func (c *pipelinesCore) switchTwins() bool {
	switches := c.switchesEnrichments()
	switch {
	case switches && c.EnrichedFrom() >= 0:
		c.EnrichFrom(-1)
	case switches:
		c.EnrichFrom(c.Position())
	}
	if table, _ := c.Twins(); table == nil && c.twins != nil {
		c.twins.Close()
	}
	return switches
}
