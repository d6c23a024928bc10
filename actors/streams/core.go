package streams

import (
	"context"
	"encoding/hex"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/marks"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/metrics"
	"github.com/gemello/gemello/actors/twinfeed"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
	"github.com/gemello/gemello/windows/timezone"
)

// pipelinesCore makes a [pipelines.Core] a [host.Core].
type pipelinesCore struct {
	*pipelines.Core
	runner    *Runner
	source    *source
	topicID   string // in hexadecimal
	partition int32
	delay     func()            // called before each record; nil: none
	clocks    []pipelines.Clock // scratch of Checkpoint

	twins    *twinfeed.Feed // nil unless the source is the device log
	schemas  schemaReaders
	switched switched
	skipped  skipTally
	// unstoredLosses are the marks that Take has yet to store.
	unstoredLosses []marks.Mark
	weeks          remarkWeeks
	chain          chainState
	sighting       clockSighting
	directed       *sourcePlan // whose duties the core has
	lanes          map[*pipelines.Feed]*lane

	now      func() time.Time
	began    time.Time     // when the records at hand were begun; zero: there are none
	busy     time.Duration // spent on records since the metrics were updated
	followed time.Time     // when the topics of the actors were read
	load     loadMeter
}

// Tick implements host.Core. Where the log sets the timestamps, one idle
// clock moves all pipelines. Groups that have records in other partitions must not wait for that
// clock, so it follows the newest clock of the source.
func (c *pipelinesCore) Tick(estimate, wall windows.Tick) error {
	c.chain.wall, c.chain.caughtUp = wall, true
	if err := c.TickChains(max(estimate, wall)); err != nil {
		return err
	}
	if c.IdlesApart() {
		return c.TickApart(estimate, wall, c.peers(wall))
	}
	if c.Sends() {
		estimate = max(estimate, c.newestClock(wall))
	}
	return c.Core.Tick(estimate, wall)
}

// Apply implements host.Core.
func (c *pipelinesCore) Apply(r *partition.Record) error {
	if c.AwaitsTwins(r.Offset) || c.chain.unsure && !r.Plain {
		return partition.ErrWait
	}
	if c.began.IsZero() {
		c.began = c.now()
	}
	if c.delay != nil {
		c.delay()
	}
	if c.chain.feed != nil {
		if err := c.beforeRow(r); err != nil {
			return err
		}
	}
	return c.Core.Apply(r)
}

// Checkpoint implements host.Core.
func (c *pipelinesCore) Checkpoint(cp *recovery.Checkpoint) {
	clocks, version := c.AppendClocks(c.clocks[:0])
	c.clocks = clocks
	cp.SettingsVersion = version
	cp.SetFormerConstants()
	cp.Zones = timezone.Version()
	if earlier := c.Adopting(); earlier != nil {
		cp.Zones = earlier.Zones
	}
	cp.EnrichedFrom = uint64(c.EnrichedFrom() + 1)
	cp.Arrival, cp.Watermark = int64(windows.Unset), int64(windows.Unset)
	cp.RewindOffset, cp.RewindArrival, cp.RewindWatermark = cp.Offset, int64(windows.Unset), int64(windows.Unset)
	cp.Pipelines = slices.Grow(cp.Pipelines, len(clocks))
	for i := range clocks {
		p := &clocks[i]
		if p.Clocks.Guard != windows.ChainGuard() {
			cp.Arrival = max(cp.Arrival, int64(p.Clocks.Arrival))
		}
		if i == 0 || int64(p.Clocks.Watermark) < cp.Watermark {
			cp.Watermark = int64(p.Clocks.Watermark)
		}
		if p.Rewind < cp.RewindOffset && !p.Lane.Behind {
			cp.RewindOffset = p.Rewind
			cp.RewindArrival, cp.RewindWatermark = int64(p.RewindAt.Arrival), int64(p.RewindAt.Watermark)
		}
		cp.Pipelines = append(cp.Pipelines, recovery.PipelineClock{
			ID: p.ID, From: p.From,
			MaxTs: int64(p.Clocks.Newest), Watermark: int64(p.Clocks.Watermark), Arrival: int64(p.Clocks.Arrival),
			Rewind: p.Rewind, RewindM: int64(p.RewindAt.Newest), RewindW: int64(p.RewindAt.Watermark), RewindA: int64(p.RewindAt.Arrival),
			Guard: eventlogGuard(p.Clocks.Guard), RewindGuard: eventlogGuard(p.RewindAt.Guard),
			OpenWindows: p.OpenWindows, Suspended: p.Suspended, Reason: p.Reason, Lane: eventlogLane(p.Lane), Skips: p.Skips,
			Written: eventlogWritten(p.Written), Cause: eventlogCause(p.Cause), KeysUntil: p.KeysUntil,
			Snapshot: recovery.Snapshot(p.Snapshot), Loss: eventlogLoss(p.Loss), Empty: p.Empty,
		})
	}
	if c.IdlesApart() { // the partition's idle clock must not resume from a pipeline's
		cp.Arrival = int64(c.Arrival())
	}
	c.skipped.store(cp)
	now := windows.TickOf(c.now())
	c.weeks.advance(c.TakeRemarks(), now)
	cp.Remarks = c.weeks.encode(now, cp.Released, &c.runner.compressors)
	c.checkpointReferences(cp)
	cp.Partitions = c.source.partitions
	c.noteDue(cp)
}

// Check implements host.Core. The host calls it whenever a replay has reached a checkpoint.
func (c *pipelinesCore) Check(cp *recovery.Checkpoint) error {
	c.skipped.load(cp)
	if err := c.weeks.load(cp.Remarks); err != nil {
		c.runner.Group.Logger.Warn("cannot decode the counts behind the remarks of pipelines, so they start again; results are not affected", "topic", c.source.topic, "partition", c.partition, "err", err)
	}
	if err := c.ReachReferences(ReferencesOf(cp)); err != nil {
		return err
	}
	return c.Core.Check(pipelineClocks(cp))
}

func pipelineClocks(cp *recovery.Checkpoint) []pipelines.Clock {
	list := make([]pipelines.Clock, len(cp.Pipelines))
	for i := range cp.Pipelines {
		p := &cp.Pipelines[i]
		_, reason := splitReason(p.Reason)
		list[i] = pipelines.Clock{
			ID: p.ID, From: p.From,
			Clocks:      clocksOf(p.Arrival, p.MaxTs, p.Watermark, p.Guard),
			Rewind:      p.Rewind,
			RewindAt:    clocksOf(p.RewindA, p.RewindM, p.RewindW, p.RewindGuard),
			OpenWindows: p.OpenWindows, Suspended: p.Suspended, Reason: reason, Lane: laneOf(p.Lane), Skips: p.Skips,
			Written: writtenOf(p.Written), Cause: stepCauseOf(p.Cause), KeysUntil: p.KeysUntil,
			Snapshot: pipelines.Snapshot(p.Snapshot), Loss: lossOf(p.Loss), Empty: p.Empty,
		}
	}
	return list
}

func clocksOf(arrival, newest, watermark int64, g recovery.Guard) windows.Clocks {
	return windows.Clocks{
		Arrival: windows.Tick(arrival), Newest: windows.Tick(newest), Watermark: windows.Tick(watermark),
		Guard: windows.Guard{Wall: windows.Tick(g.Wall), Idle: windows.Tick(g.Idle)},
	}
}

func eventlogGuard(g windows.Guard) recovery.Guard {
	return recovery.Guard{Wall: int64(g.Wall), Idle: int64(g.Idle)}
}

// pipelinesHooks are the hooks of the host of one partition of a source. The host calls
// them from its goroutine.
type pipelinesHooks struct {
	runner                *Runner
	source                *source
	partition, partitions int32
	looked                time.Time                   // when the metrics were updated
	logged                map[string]pipelines.Behind // as of the last look: see logSuspensions
	affected              metrics.AffectedSeries      // as of the last look
}

// Metrics of more than fewPipelines are updated each lookEvery.
const (
	fewPipelines = 50
	lookEvery    = 5 * time.Second
)

// pipelinesHost returns the options of the host of one partition of a source.
func (rn *Runner) pipelinesHost(s *source, p, partitions int32) host.Options {
	return host.Options{
		Name: recovery.PipelinesCore(rn.Hub, s.topic, p), Kind: host.KindPipelines,
		Source: s.topic, Partition: p, Feed: rn.Feed, BoundedInput: s.messages,
		Hooks: &pipelinesHooks{runner: rn, source: s, partition: p, partitions: partitions},
		Left:  func() { rn.metrics.Leave(p) },
	}
}

func (h *pipelinesHooks) plan() *sourcePlan { return h.source.planOf(h.partition) }

// Restore implements host.Hooks.
func (h *pipelinesHooks) Restore(ctx context.Context, r host.Restoring) (host.Core, int64, error) {
	plans := h.plan() // a later plan has no earlier start
	c, from, err := h.runner.restorePipelines(ctx, h.source, h.partition, h.partitions, r)
	if err != nil || r.Copying || len(c.(*pipelinesCore).Starts()) > 0 {
		return c, from, err
	}
	// A core without pipelines need not read what lies before the start of those that it gets.
	if first := h.runner.firstWanted(h.source, h.partition, plans.pipelines); r.Checkpoint == nil || first > r.Checkpoint.Offset {
		from = max(from, first)
		c.Skip(from)
	}
	return c, from, err
}

// Reapplied implements host.Hooks.
func (h *pipelinesHooks) Reapplied(c *recovery.Checkpoint) bool {
	return !slices.ContainsFunc(h.plan().pipelines, func(d pipelines.Definition) bool {
		return h.runner.Settings.Written(settings.Pipeline+d.Name) <= c.SettingsVersion
	})
}

// Differs reports whether there may be something to change. A change begins with saving the
// core, for which a partition that was just taken must not wait without need.
func (h *pipelinesHooks) Differs(c host.Core) bool {
	c.(*pipelinesCore).direct(h.plan()) // duties alone need no barrier
	if c.(*pipelinesCore).Unfinished() {
		return len(h.runner.refusedBy(h.source, h.partition)) > 0
	}
	if c.(*pipelinesCore).finishesAdoption(h.plan()) || c.(*pipelinesCore).switchesEnrichments() {
		return true
	}
	if !c.(*pipelinesCore).HasReferences(h.plan().references) {
		return true
	}
	return !c.(*pipelinesCore).Runs(h.plan().pipelines) || len(h.runner.refusedBy(h.source, h.partition)) > 0
}

// Change switches the core to the pipelines of the settings.
func (h *pipelinesHooks) Change(c host.Core) (bool, error) {
	core, plans := c.(*pipelinesCore), h.plan()
	refused := h.runner.refusedBy(h.source, h.partition)
	if core.direct(plans); core.Unfinished() {
		return core.SuspendRefused(refused)
	}
	adopted := core.finishesAdoption(plans)
	if adopted {
		if err := core.FinishAdoption(); err != nil {
			return false, err
		}
	}
	changed, err := core.Switch(plans.pipelines, plans.version, refused)
	if err == nil {
		err = core.fillNewTables()
	}
	if err != nil {
		return false, err
	}
	core.switched = switched{plans, refused}
	if changed {
		core.schemas = schemaReaders{} // the readers of deleted pipelines would keep their problems
		core.Postpone(func(name string) int64 { return h.runner.startOffset(h.source, h.partition, name) })
		core.MarkStarts(windows.TickOf(h.runner.Group.Clocks().Stamp), core.missedInput)
		core.settleSkipped()
		core.Meter(windows.TickOf(core.now())) // the rates of a new pipeline include its first records
	}
	updated, err := core.UseReferences(plans.references)
	if err == nil && changed {
		err = core.BeginChains()
	}
	core.publishReport()
	return core.switchTwins() || changed || adopted || updated, err
}

// Began implements host.Hooks.
func (h *pipelinesHooks) Began(c host.Core) { c.(*pipelinesCore).publishReport() }

// Noted implements host.Hooks.
func (h *pipelinesHooks) Noted(core host.Core) {
	if c := core.(*pipelinesCore); !c.began.IsZero() {
		c.busy, c.began = c.busy+max(0, c.now().Sub(c.began)), time.Time{}
	}
}

// Applied implements host.Hooks.
func (h *pipelinesHooks) Applied(*partition.Effects) {}

// Look updates the metrics; those of many pipelines cost more than what they tell is worth twice
// a second.
func (h *pipelinesHooks) Look(c host.Core, caughtUp bool) {
	now := h.runner.Group.Now()
	if len(h.plan().pipelines) > fewPipelines && now.Sub(h.looked) < lookEvery {
		return
	}
	h.looked = now
	core := c.(*pipelinesCore)
	f := core.publishReport()
	core.load.observe(now, f.Pipelines, !caughtUp)
	core.Meter(windows.TickOf(now))
	h.runner.metrics.Observe(h.source.topic, h.partition, f.Pipelines, core.busy)
	for name, skipped := range core.skipped.byName {
		h.runner.metrics.ObserveSkipped(h.source.topic, h.partition, name, skipped.Total)
	}
	h.affected = h.runner.metrics.ObserveRemarks(h.source.topic, h.partition, f.Remarks, h.affected)
	core.busy = 0
	h.logSuspensions(core)
}

// logSuspensions logs each suspension once. A core suspends a pipeline by itself when a user function
// runs away, and a core has no logger.
func (h *pipelinesHooks) logSuspensions(core *pipelinesCore) {
	behind := core.Behind()
	for name, b := range behind {
		if b.Suspended != "" && b.Suspended != h.logged[name].Suspended {
			h.runner.Group.Logger.Warn("a pipeline is suspended and produces no results from this partition; fix the cause, then run gemello pipeline resume", "pipeline", name, "topic", h.source.topic, "partition", h.partition, "cause", b.Suspended)
		}
	}
	h.logged = behind
}

// Refused suspends the pipelines that write to the topic.
func (h *pipelinesHooks) Refused(ctx context.Context, err *eventlog.SinkError) bool {
	return !h.runner.CorrectClock(ctx, err) && h.runner.sinkFailed(h.source, h.partition, err)
}

// restorePipelines brings back the pipelines that the checkpoint names; those
// that were added or changed since come with the switch that follows recovery.
func (rn *Runner) restorePipelines(ctx context.Context, s *source, p, partitions int32, r host.Restoring) (host.Core, int64, error) {
	producerTime := s.topic != rn.Topics.DeviceLog && !rn.catalog.IsShuffle(s.topic)
	engine := &yieldingEngine{FunctionEngine: rn.Functions, yield: r.Yield}
	var c *pipelinesCore
	c = &pipelinesCore{runner: rn, source: s, partition: p, now: rn.Group.Now, Core: pipelines.New(pipelines.Options{
		Source: s.topic, Partition: p, SinglePartition: partitions == 1,
		FromDevices: s.topic == rn.Topics.DeviceLog, Messages: s.messages, ProducerTime: producerTime, LogTime: s.logTime,
		Reference: func(key string, id uint64) (*sql.Table, error) { return rn.Tables.Load(rn.ctx, key, id) },
		State:     r.Store, Scratch: &lazyScratch{store: r.Store}, Budget: rn.budget,
		Partitions: partitions, Shuffles: rn.Topics.Shuffles[:], ShufflePartitions: rn.Group.Partitions, Merges: rn.catalog.IsShuffle(s.topic),
		DeadLetter: rn.Topics.DeadLetter, Late: rn.Topics.Late, Repairs: eventlog.RepairsTopic(rn.Hub).Name,
		Compile:   rn.catalog.PlanFor,
		Functions: engine, PieceBytes: pieceBytes, Deleted: s.lacks, Births: rn.birthStore(s.topic, p), Actors: rn.actorOptions(p),
		Guide: func(run pipelines.Run, first *sql.Query, into string) pipelines.Guidance {
			return c.guide(run, first, into)
		},
		Stamp:     func(run pipelines.Run, query int) rowid.Stamp { return rn.Settings.Stamp(run.Name, run.Number, query) },
		Lost:      rn.lostArrivals,
		Snapshots: rn.snapshotOptions(r),
		Schemas:   func(r pipelines.SchemaRequest) (*payload.Schema, error) { return c.findSchema(r) },
		Pause:     func(mayCommit bool) error { return c.pauseIn(r.Pause, mayCommit) },
	}, 0)}
	engine.core, c.topicID = c, hex.EncodeToString(r.SourceID[:])
	c.restoreTwins(p, r.Checkpoint)
	if d := rn.Delay; d > 0 {
		c.delay = func() { pause.For(ctx, d) }
	}
	from, err := c.restore(ctx, r)
	if err != nil {
		c.Close()
		return nil, 0, err
	}
	return c, from, nil
}

// restore gives a new core its pipelines, and returns the offset to replay from.
func (c *pipelinesCore) restore(ctx context.Context, r host.Restoring) (from int64, err error) {
	rn, plans, cp := c.runner, c.source.planOf(c.partition), r.Checkpoint
	c.direct(plans)
	c.BeginAdoption(plans.writerOf(cp))
	if cp == nil {
		offsets, err := rn.Log.PartitionOffsets(ctx, c.source.topic, c.partition)
		if err != nil {
			return 0, err
		}
		c.Skip(offsets.Start)
		return offsets.Start, nil
	}
	c.Recover(pipelines.Recovery{Position: cp.Offset, Input: pipelines.Retained(r.Input), OldStore: r.OldStore, MayLose: r.MayLose})
	if r.Usable {
		saved, err := recovery.DecodeCheckpoint(r.Applied.Extra)
		if err != nil {
			return 0, err
		}
		c.Skip(r.Applied.Offset)
		if err := c.Resume(plans.pipelines, cp.SettingsVersion, pipelineClocks(cp), pipelineClocks(saved)); err != nil {
			return 0, err
		}
		if !c.RebuiltSome() {
			return r.Applied.Offset, c.StartReferences(ReferencesOf(cp), ReferencesOf(saved), r.Applied.Offset)
		}
	} else if _, err := c.Rebuild(plans.pipelines, cp.SettingsVersion, pipelineClocks(cp), cp.Offset); err != nil {
		return 0, err
	}
	from = c.Position()
	if err := c.StartReferences(ReferencesOf(cp), nil, from); err != nil {
		return 0, err
	}
	c.Schedule(from)
	return from, nil
}

// refusedBy returns the causes of a core's suspended pipelines by name.
func (rn *Runner) refusedBy(s *source, p int32) map[string]string {
	by, refused := map[string]string{}, s.refusals(p)
	plan := s.planOf(p)
	if len(refused) == 0 && len(plan.stopped) == 0 {
		return by
	}
	for _, d := range plan.pipelines {
		if cause := plan.stopped[d.Name]; cause != "" && !rn.catalog.IsShuffle(s.topic) {
			by[d.Name] = cause
		}
		t, err := rn.catalog.Compile(&d)
		if err != nil {
			continue
		}
		for topic, cause := range refused {
			if t.Writes(topic) {
				by[d.Name] = cause
			}
		}
	}
	return by
}

func partitionOfKey(key string, partitions int) int32 {
	return eventlog.Partition([]byte(key), int32(partitions))
}
