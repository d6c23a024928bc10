package registry

import (
	"context"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/partition/twinhistory"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/windows"
)

// devicesCore makes a [devices.Core] a [host.Core].
type devicesCore struct {
	*devices.Core
	registry *Registry
	counted  uint64 // the newest record of the twin history that the metrics have
}

// Checkpoint implements host.Core.
func (c *devicesCore) Checkpoint(cp *recovery.Checkpoint) {
	cp.Arrival = int64(c.Arrival())
	cp.Watermark = int64(windows.Unset)
	cp.RewindOffset = c.OldestUnsaved()
	cp.SettingsVersion, cp.PlanHash = c.RoutesVersion(), c.RoutesHash()
	cp.TwinHistory = string(c.TwinHistory().Encode())
}

// Check has nothing to compare, because a devices core has no windows. It takes over the state of the
// twin history, which a replay does not write, and learns which activity is saved.
func (c *devicesCore) Check(cp *recovery.Checkpoint) (err error) {
	c.SavedBelow(cp.RewindOffset)
	w := c.TwinHistory()
	w.State, err = twinhistory.DecodeState([]byte(cp.TwinHistory))
	c.counted = w.Seq
	return err
}

// devicesHooks are the hooks of the host of one partition of the device log. The host
// calls them from its goroutine.
type devicesHooks struct {
	registry  *Registry
	partition int32
	timers    queueTimers
	orphans   *orphanedSessions
}

// devicesHost returns the options of the host of one partition of the device log.
func (reg *Registry) devicesHost(p int32) host.Options {
	orphans := &orphanedSessions{registry: reg, partition: p}
	reg.orphans = append(reg.orphans, orphans)
	return host.Options{
		Name: fmt.Sprintf("%s.d.%d", reg.options.Hub, p), Kind: host.KindDevices,
		Source: reg.topics.DeviceLog, Partition: p, Feed: reg.options.Feed, Current: true,
		Hooks: &devicesHooks{registry: reg, partition: p, timers: queueTimers{registry: reg}, orphans: orphans},
	}
}

// Restore implements host.Hooks.
func (h *devicesHooks) Restore(ctx context.Context, r host.Restoring) (host.Core, int64, error) {
	if r.Checkpoint == nil || r.Checkpoint.Node != h.registry.group.Life {
		h.orphans.reset()
	}
	return h.registry.restoreDevices(ctx, h.partition, r)
}

// Differs reports whether the core routes by another plan than the node, or has to start or
// end its twin history or its latest values.
func (h *devicesHooks) Differs(c host.Core) bool {
	return c.(*devicesCore).RoutesHash() != h.registry.router.Plan().Hash() || h.switchesHistory(c.(*devicesCore)) ||
		c.(*devicesCore).LatestPeriod() < h.registry.wantedLatestPeriod() || hasNewerLatestRules(c.(*devicesCore).Core)
}

// Change switches the core to the node's routing plan, and starts or ends its twin history and its
// latest values.
func (h *devicesHooks) Change(c host.Core) (bool, error) {
	routes, err := c.(*devicesCore).SwitchRoutes(h.registry.router.Plan())
	if err != nil {
		return false, err
	}
	history, err := h.switchHistory(c.(*devicesCore))
	switched := c.(*devicesCore).SwitchLatest(h.registry.wantedLatestPeriod())
	if switched {
		h.Noted(c) // live queries must drop the discarded values, even if no record follows
	}
	upgraded := upgradeLatestRules(c.(*devicesCore).Core)
	return routes || history || switched || upgraded, err
}

// Reapplied implements host.Hooks. Devices are no pipelines: their state is never given up.
func (h *devicesHooks) Reapplied(*recovery.Checkpoint) bool { return false }

// Began implements host.Hooks.
func (h *devicesHooks) Began(c host.Core) {
	h.registry.watcher.CoreStarted(h.partition, c.(*devicesCore).Core)
}

// Noted implements host.Hooks.
func (h *devicesHooks) Noted(c host.Core) {
	core := c.(*devicesCore).Core
	h.registry.watcher.CoreAdvanced(h.partition, core)
	h.awaited(core)
}

// Applied implements host.Hooks.
func (h *devicesHooks) Applied(e *partition.Effects) { h.registry.deviceEffects(h.partition, e) }

// awaited answers those who wait for a notice that the core has.
func (h *devicesHooks) awaited(c *devices.Core) {
	if n := h.registry.noticesReady[h.partition]; len(n) > 0 {
		n.look(c, h.registry.StampTick())
	}
}

// Look updates the metrics, continues a snapshot of the twins, and saves activity. Once the core has
// caught up, it also appends records for what is due.
func (h *devicesHooks) Look(c host.Core, caughtUp bool) {
	var f partition.Figures
	d := c.(*devicesCore).Core
	d.Report(&f)
	m := h.registry.metrics
	m.routing.observe(h.partition, &f.Routing)
	m.commands.observe(h.partition, &f.Commands)
	m.sessions.observe(h.partition, f.Sessions)
	m.latest.observe(h.partition, f.Latest)
	h.continueHistory(c.(*devicesCore))
	h.saveActivity(d)
	if caughtUp {
		h.awaited(d)
		h.timers.fire(d)
		h.orphans.scan(d)
	}
}

// Refused suspends the endpoint that writes to the topic, or the twin history.
func (h *devicesHooks) Refused(ctx context.Context, err *eventlog.SinkError) bool {
	return !h.registry.CorrectClock(ctx, err) && (h.historyRefused(err) || h.registry.router.Refused(err))
}

// restoreDevices opens the store's state, or rebuilds a lost store.
func (reg *Registry) restoreDevices(ctx context.Context, p int32, r host.Restoring) (host.Core, int64, error) {
	from := int64(0)
	if r.Usable {
		from = r.Applied.Offset
	}
	d, err := devices.New(devices.DevicesOptions{
		HeldBelow: reg.options.HeldBelow, Partition: p, State: r.Store, TwinBytes: reg.group.Memory.TwinBytes / int64(reg.group.Partitions),
		StateTopic: reg.topics.State, TwinsTopic: reg.topics.Twins, History: reg.topics.TwinHistory,
		DeadLetter: reg.topics.DeadLetter, Source: reg.topics.DeviceLog, Routing: reg.router.Topics(),
	}, from)
	if err != nil {
		return nil, 0, err
	}
	c := &devicesCore{Core: d, registry: reg}
	plan := reg.router.Plan()
	routes := plan.Hash() // a new core has no earlier plan to switch from
	if r.Checkpoint != nil {
		routes = r.Checkpoint.PlanHash
	}
	if err := d.RestoreRoutes(plan, routes); err != nil {
		return nil, 0, err
	}
	if r.Usable {
		return c, from, nil
	}
	offsets, err := reg.log.PartitionOffsets(ctx, reg.topics.DeviceLog, p)
	if err != nil {
		return nil, 0, err
	}
	if r.Checkpoint == nil {
		d.Skip(offsets.Start)
		d.SwitchLatest(reg.wantedLatestPeriod()) // a new core needs no barrier
		upgradeLatestRules(d)
		return c, offsets.Start, nil
	}
	if err := reg.rebuildDevices(ctx, p, r, d); err != nil {
		return nil, 0, err
	}
	return c, r.Checkpoint.Offset, nil
}

// rebuildDevices brings an empty core to a checkpoint. The records of the state topic were committed
// with the checkpoint, so the newest ones are the state at exactly that point. Only the unsaved
// activity comes from the device log.
func (reg *Registry) rebuildDevices(ctx context.Context, p int32, r host.Restoring, d *devices.Core) error {
	began := time.Now()
	state, err := reg.log.PartitionOffsets(ctx, reg.topics.State, p)
	if err != nil {
		return err
	}
	if r.Copying {
		if err := reg.sameCommit(ctx, p, r.Checkpoint, state); err != nil {
			return err
		}
	}
	var activity devices.ActivityReplay
	err = reg.log.ReadRange(ctx, reg.topics.State, p, state.Start, state.High, func(rec *eventlog.Record) error {
		key := string(rec.Key)
		if err := d.Restore(key, rec.Value); err != nil {
			return err
		}
		return activity.State(key, rec.Value)
	})
	if err != nil {
		return fmt.Errorf("cannot rebuild the device state from topic %s: %w", reg.topics.State, err)
	}
	if r.Copying && time.Since(began) >= eventlog.StateCompactionLag {
		return host.ErrMovedOn // compaction may have removed records that the owner has replaced since
	}
	if err := reg.ReplayActivity(ctx, &activity, p, r.Checkpoint.RewindOffset, r.Checkpoint.Offset); err != nil {
		return err
	}
	d.RestoreActivity(&activity)
	d.Skip(r.Checkpoint.Offset)
	return nil
}

// sameCommit returns an error unless the state topic up to its end is that of a checkpoint,
// although the owner of the core goes on.
//
// The records of a commit become readable at different moments in different partitions. So
// no transaction may be open at the end of either topic: then the newest checkpoint is the
// one that the newest state was committed with.
func (reg *Registry) sameCommit(ctx context.Context, p int32, c *recovery.Checkpoint, state eventlog.Range) error {
	books, err := reg.log.PartitionOffsets(ctx, reg.topics.Checkpoints, p)
	if err != nil {
		return err
	}
	if state.Stable != state.High || books.Stable != books.High {
		return host.ErrMovedOn
	}
	r, _, found, err := reg.log.LastCommitted(ctx, reg.topics.Checkpoints, p, []byte(reg.CoreName(p)))
	if err != nil {
		return err
	}
	if !found {
		return host.ErrMovedOn
	}
	newest, err := recovery.DecodeCheckpoint(r.Value)
	if err == nil && newest.Offset != c.Offset {
		err = host.ErrMovedOn
	}
	return err
}

// deviceEffects sends what depends on the log prefix alone.
func (reg *Registry) deviceEffects(p int32, e *partition.Effects) {
	reg.answer(p, e.Replies)
	clear(e.Replies)
	e.Replies = e.Replies[:0]
	for _, notice := range e.Notices {
		if err := reg.notify(notice); err != nil {
			reg.metrics.busy.Inc()
		}
	}
	clear(e.Notices)
	e.Notices = e.Notices[:0]
}
