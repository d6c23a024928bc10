package streams

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/partition/twins"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/sql"
)

// When the twin history is written.
//
// Each node derives that from the settings: while a pipeline has twin columns, while a pipeline
// reads application properties and the built-in endpoint has enrichments, or while an alarm rule needs
// twins. That alone would start the history a moment after the first offset of a new pipeline or rule.
// So an apply works in this order:
//
//  1. It stores a request for the history, and waits until all devices cores have started it.
//  2. It stores the pipeline or rule, which starts at the end of the device log.
//  3. It removes the request. If the node dies before that, the request expires.

// twinRequest is the key of the request. No pipeline has this name, and like the starts of
// pipelines, the request is not part of a backup.
const twinRequest = settings.PipelineStart + "$twin"

const twinRequestLasts = time.Minute

// twinUse says which kinds of queries that may need the twin history a pipeline has.
type twinUse struct{ columns, properties bool }

// twinUseOf looks at the queries of a pipeline that read a source.
func twinUseOf(queries []*sql.Query) (use twinUse) {
	for _, leaf := range sql.Leaves(queries) {
		use.columns, use.properties = use.columns || leaf.ReadsTwin(), use.properties || leaf.ReadsEnrichments()
	}
	return use
}

// needsTwins reports whether one of the pipelines needs the twin history.
func (rn *Runner) needsTwins(defs []pipelines.Definition) bool {
	enriches := rn.enriches()
	return slices.ContainsFunc(defs, func(d pipelines.Definition) bool {
		t, _ := rn.topicsOf(&d) // a pipeline that does not compile needs nothing
		use := twinUseOf(t.plans[0])
		return use.columns || use.properties && enriches
	})
}

// PipelinesNeedTwins reports whether one of the stored pipelines needs the twin history.
func (rn *Runner) PipelinesNeedTwins() bool {
	defs, _, _ := rn.Settings.Pipelines() // Reconcile reports the error
	return rn.needsTwins(defs)
}

// TwinPaths returns the paths of the twin columns of all stored pipelines.
func (rn *Runner) TwinPaths() (paths [][]string) {
	defs, _, _ := rn.Settings.Pipelines() // Reconcile reports the error
	for i := range defs {
		t, _ := rn.topicsOf(&defs[i]) // a pipeline that does not compile has no queries
		for _, leaf := range sql.Leaves(t.plans[0]) {
			paths = append(paths, sql.NewScanner(leaf).TwinPaths()...)
		}
	}
	return paths
}

// enriches reports whether queries see message enrichments. A node with the previous build could not
// read the checkpoints of cores that do.
func (rn *Runner) enriches() bool {
	return len(rn.Enrichments()) > 0 && rn.Settings.Has(settings.GraphsReady)
}

// reconcileTwins tells the devices cores whether to write the history. If the topic cannot be
// created, the pipelines that need it get that as their error.
func (rn *Runner) reconcileTwins(ctx context.Context, defs []pipelines.Definition, list []prepared, version uint64) {
	var until time.Time
	requested := json.Unmarshal(rn.Settings.Get(twinRequest), &until) == nil && rn.Group.Now().Before(until)
	err := rn.Twins.Want(ctx, requested || rn.needsTwins(defs) || rn.AlarmsNeedTwins(), version)
	for i := range list {
		if err != nil && list[i].err == nil && twinUseOf(list[i].plans[0]).columns {
			list[i].err = err
		}
	}
}

// startTwinHistory starts the history if pipelines that are about to be stored need it. The caller
// calls done after storing them. A partition that does not confirm in time is not waited for: its
// first messages then see the twins of a slightly later time.
func (rn *Runner) startTwinHistory(ctx context.Context, defs []pipelines.Definition) (done func(), err error) {
	stored, err := rn.Settings.PipelineRuns()
	if err != nil || !rn.needsTwins(defs) || rn.needsTwins(stored.Definitions) || resource.RequestOf(ctx).DryRun {
		return func() {}, err
	}
	return rn.requestTwinHistory(ctx)
}

// AlarmsNeedTwins reports whether one of the stored alarm rules needs the twin history.
func (rn *Runner) AlarmsNeedTwins() bool { return rulesNeedTwins(rn.alarmRules.Get()) }

func rulesNeedTwins(rules []alarm.Rule) bool {
	return slices.ContainsFunc(rules, func(r alarm.Rule) bool { return twins.NeededBy(&r) })
}

// StartTwinsFor starts the twin history if alarm rules that are about to be stored need it. The caller
// reads the rules' first offsets after this call, and calls done after storing the rules.
func (rn *Runner) StartTwinsFor(ctx context.Context, rules ...alarm.Rule) (done func(), err error) {
	if !rulesNeedTwins(rules) || rn.AlarmsNeedTwins() {
		return func() {}, nil
	}
	return rn.requestTwinHistory(ctx)
}

// requestTwinHistory stores the request, and waits for the history. done removes the request.
func (rn *Runner) requestTwinHistory(ctx context.Context) (done func(), err error) {
	request, err := json.Marshal(rn.Group.Now().Add(twinRequestLasts))
	if err == nil {
		err = rn.Settings.Note(ctx, twinRequest, func([]byte) ([]byte, error) { return request, nil })
	}
	if err != nil {
		return nil, err
	}
	rn.awaitTwinHistory(ctx)
	return func() {
		_ = rn.Settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) { // otherwise it expires
			if !bytes.Equal(values[twinRequest], request) {
				return nil, nil // another apply has renewed it
			}
			return []settings.Entry{{Key: twinRequest}}, nil
		})
	}, nil
}

func (rn *Runner) awaitTwinHistory(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, switchTimeout)
	defer cancel()
	if err := rn.Twins.AwaitRunning(ctx); err != nil {
		rn.Group.Logger.Warn("not all partitions have confirmed that they write the twin history (the record of twin changes that pipelines read); a pipeline may join its first messages with newer twins", "err", err)
	}
}

// AwaitEnrichments returns when the queries over the devices see the enrichments of the present
// routing, or after a timeout.
func (rn *Runner) AwaitEnrichments(ctx context.Context) {
	defs, version, err := rn.Settings.Pipelines()
	if err != nil || !rn.enriches() || !rn.needsTwins(defs) {
		return
	}
	rn.awaitTwinHistory(ctx)
	ctx, cancel := context.WithTimeout(ctx, switchTimeout)
	defer cancel()
	for rn.reconciled.Load() < version && pause.For(ctx, switchPoll) {
	}
	rn.mu.Lock()
	s := rn.sources[rn.topics.DeviceLog]
	rn.mu.Unlock()
	if s != nil {
		rn.awaitCores(ctx, s, version)
	}
}

// TwinHistoryFrom returns from where a pipeline can read the device log and find the twin of every
// message: the first such offset of each partition, and the latest of their times. If the history is
// not being written, that is the present. The offsets are nil if the pipeline has no twin columns.
func (rn *Runner) TwinHistoryFrom(ctx context.Context, d *pipelines.Definition) (offsets []int64, since time.Time, err error) {
	t, err := rn.topicsOf(d)
	if err != nil || !twinUseOf(t.plans[0]).columns {
		return nil, since, err
	}
	if offsets, err = rn.deviceLogEnds(ctx); err != nil {
		return nil, since, err
	}
	for p := range offsets {
		offset, at, ok, err := rn.Twins.CompleteFrom(ctx, int32(p))
		switch {
		case err != nil:
			return nil, since, err
		case ok:
			offsets[p] = offset
		default:
			at = rn.Group.Now()
		}
		if at.After(since) {
			since = at
		}
	}
	return offsets, since, nil
}

// restoreTwins connects a new core over the devices to the twin history.
func (c *pipelinesCore) restoreTwins(p int32, checkpoint *recovery.Checkpoint) {
	if c.source.topic != c.runner.topics.DeviceLog {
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
	return c.source.topic == c.runner.topics.DeviceLog && c.source.plan.Load().enriched && c.ReadsEnrichments()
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
