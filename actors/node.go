package actors

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/actors/deviceactor"
	"github.com/gemello/gemello/actors/fleet"
	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/outages"
	"github.com/gemello/gemello/actors/queries"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/actors/routing"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/actors/streams/change"
	"github.com/gemello/gemello/actors/streams/handover"
	"github.com/gemello/gemello/actors/streams/inspect"
	"github.com/gemello/gemello/actors/twinfeed"
	"github.com/gemello/gemello/actors/wire"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Node runs the cores of this node's partitions and the device actors. Its methods are safe
// for concurrent use. All fields but the counters are set by Start.
type Node struct {
	*registry.Registry
	*deviceactor.Connections
	*deviceactor.Caller
	*queries.Queries
	*queries.Indexer
	*queries.Live
	*routing.Router
	*streams.Runner
	*change.Editor
	*inspect.Inspector
	*fleet.JobRunner
	*fleet.Configurator

	Catalog   *catalog.Catalog // of pipelines
	Campaigns *fleet.Campaigns

	options     Options
	log         *eventlog.Log
	topics      eventlog.TopicNames
	logger      *slog.Logger
	group       *host.Group
	twins       *twinfeed.Keeper
	appender    *eventlog.Appender
	settings    *settings.Settings
	outages     *outages.Watch
	life        string // this process among those of the same node name
	cluster     Cluster
	devices     *deviceactor.System
	codec       *wire.Codec
	peers       Peers   // nil: there are no other processes
	owners      *owners // nil as well then
	joined      func()  // lets messages of other processes in
	links       links
	backlogs    backlogs
	reconciling sync.Mutex // held during a round of reconcile, which must not overlap with another
	reconciled  reconciled
	readers     sharedReaders
	flows       actionFlowsCache
	reporter    atomic.Pointer[Reporter]
	endUplinks  atomic.Pointer[EndUplinks]

	replyWaits atomic.Int64 // messages with answers that wait for their link

	ctx       context.Context // ends when hosts must stop
	cancel    context.CancelFunc
	stopFeeds context.CancelFunc // ends the feeds, after the hosts
	work      *errgroup.Group
	failed    context.Context // ends with the cause when any of the work fails

	stopAdvertising context.CancelFunc // keeps a node that resigns off the roster; nil without peers
}

// Start prepares the hub's topics and settings and starts all cores; adopt
// lets an empty node join a log that already carries a hub.
func Start(ctx context.Context, o Options, adopt bool) (*Node, error) {
	o = o.EnsureDefaults()
	n := &Node{
		options: o, log: o.Log, topics: eventlog.NamesOf(o.Hub), logger: o.Logger,
	}
	n.reconciled.moved = make(chan struct{})
	var err error
	if n.codec, err = newCodec(); err != nil {
		return nil, err
	}
	alone, err := n.checkNeighbors(ctx)
	if err != nil {
		return nil, err
	}
	n.ctx, n.cancel = context.WithCancel(context.Background())
	specs := eventlog.HubTopics(o.Hub, o.Partitions, o.Topics)
	if err := n.log.EnsureTopics(ctx, specs...); err != nil {
		return nil, fmt.Errorf("cannot set up the hub's topics: %w", err)
	}
	info, err := n.log.Topic(ctx, n.topics.DeviceLog)
	if err != nil {
		return nil, err
	}
	n.options.Partitions = info.Partitions
	o.Appender.Compress, o.Appender.CanWait = o.Compress, registry.IsTelemetry
	if n.appender, err = n.log.NewAppender(o.Appender); err != nil {
		return nil, err
	}
	if n.settings, err = settings.Open(ctx, n.log, n.topics.Settings); err != nil {
		n.appender.Close()
		return nil, err
	}
	n.log.CloseTopics(func(topic string) bool { return n.settings.Claimed(o.Hub, topic) })
	feedsCtx, feeds := context.WithCancel(context.Background())
	n.stopFeeds = feeds
	n.work, feedsCtx = errgroup.WithContext(feedsCtx)
	n.failed = feedsCtx
	if err := n.start(ctx, feedsCtx, adopt, alone); err != nil {
		n.cancel()
		feeds()
		err = errors.Join(err, n.work.Wait())
		n.appender.Close()
		return nil, err
	}
	return n, nil
}

// start starts the node's parts. alone says that no node of an earlier release runs.
func (n *Node) start(ctx, feeds context.Context, adopt, alone bool) error {
	follower, err := n.log.NewReader(eventlog.ReaderOptions{})
	if err != nil {
		return err
	}
	n.work.Go(func() error {
		defer follower.Close()
		return n.settings.Follow(feeds, follower)
	})
	known, own, err := n.hubIDs()
	if err != nil {
		return err
	}
	if err := n.checkHub(known, own, adopt || n.options.Peers != nil); err != nil {
		return err
	}
	if err := n.continueOffsets(); err != nil {
		return err
	}
	// Before it writes anything else: a log refuses what is stamped by a wrong clock.
	if err := registry.SyncClock(ctx, n.log, n.appender, n.topics.DeviceLog, n.options.Node); err != nil {
		return err
	}
	if err := n.writeHubIDs(ctx, known, own); err != nil {
		return err
	}
	if alone {
		if err := n.completeUpgrade(ctx); err != nil {
			return err
		}
	}
	n.life = host.NewLife(n.options.Node, n.clocks().Stamp)
	groupOptions := n.options.groupOptions(n.topics, n.life)
	groupOptions.BeforeActions = n.topicsBeforeActions
	groupOptions.Snapshots = host.SnapshotOptions{
		Topic: eventlog.SnapshotsTopic(n.options.Hub, n.options.Partitions), Rescue: n.findRescuer,
	}
	if n.options.Peers != nil {
		if err := n.join(&groupOptions); err != nil {
			return err
		}
	}
	if err := n.openOutages(ctx); err != nil {
		return err
	}
	n.group = host.NewGroup(groupOptions)
	var feeding [2]*host.Feed
	for i, kind := range []string{host.KindDevices, host.KindPipelines} {
		if feeding[i], err = n.group.NewFeed(kind); err != nil {
			return err
		}
		n.work.Go(func() error { return feeding[i].Run(feeds) })
	}
	n.twins = twinfeed.NewKeeper(n.group, eventlog.TwinHistoryTopic(n.options.Hub, n.options.Partitions, n.options.Topics), n.options.Registerer)
	o := registry.Options{
		Twins: n.twins, Group: n.group, Feed: feeding[0], Appender: n.appender, Hub: n.options.Hub, Node: n.options.Node,
		HeldBelow: n.settings.HeldOffset(), Commands: n.options.Commands, Codec: n.codec, Requests: requests(), Sealer: n.options.Sealer, Registerer: n.options.Registerer,
	}
	if n.owners != nil {
		o.Forward = n.forwardReplies
		o.Alive = n.owners.Live
		o.Orphaned = func(ref device.Ref) { n.devices.ReleaseOrphan(ref) }
	}
	n.Registry = registry.New(o)
	n.followLatest()
	n.openPipelines(feeding[1])
	if n.Catalog.AlarmsNeedTwins() {
		n.twins.ExpectHolds()
	}
	if err := n.startDeviceActors(); err != nil {
		return err
	}
	n.settings.Audit = n.AuditSettings
	n.JobRunner = fleet.NewJobRunner(fleet.JobRunnerOptions{
		Registry: n.Registry, Devices: n, Life: n.life, History: n.options.JobHistory, Now: n.now, Logger: n.logger, Registerer: n.options.Registerer,
	})
	n.Campaigns = fleet.NewCampaigns(fleet.CampaignOptions{
		Registry: n.Registry, History: n.options.JobHistory, Now: n.now, Logger: n.logger, Registerer: n.options.Registerer,
	})
	// Devices cores have no idle clock.
	n.work.Go(func() error { return feeding[1].Watch(feeds) })
	if n.Router, err = routing.New(routing.Options{
		Registry: n.Registry, Settings: n.settings, Log: n.log, Appender: n.appender, Hub: n.options.Hub, Changed: n.AwaitEnrichments,
		Limits: n.options.Routing, Webhooks: n.options.Webhooks, Now: n.now, Logger: n.logger, Registerer: n.options.Registerer,
	}); err != nil {
		return err
	}
	n.work.Go(func() error { return n.Router.Run(feeds) })
	n.Indexer = queries.NewIndexer(queries.IndexerOptions{Registry: n.Registry, Settings: n.settings, Now: n.now, Logger: n.logger, Registerer: n.options.Registerer})
	n.Queries = queries.NewQueries(n.Registry, n.Indexer)
	n.Configurator = fleet.NewConfigurator(n.Registry, n.settings, n.Queries, n.now, n.logger)
	n.Live = queries.NewLive(n.Registry, n.log, n.topics.DeviceLog, n.options.Live, n.options.Pools, n.logger, n.options.Registerer)
	n.Registry.Run(n.ctx, n.Router, n.Live, n.devices.Notify)
	if n.owners != nil {
		n.joined()
		n.work.Go(func() error { return n.owners.run(feeds) })
		var advertising context.Context
		advertising, n.stopAdvertising = context.WithCancel(feeds)
		n.work.Go(func() error { return n.advertise(advertising) })
	} else {
		n.work.Go(func() error { return n.listen(feeds) })
	}
	n.work.Go(func() error { return n.outages.Store(n.ctx) })
	n.work.Go(func() error { return n.ExpireRequests(feeds) })
	n.work.Go(func() error { return n.reconcileLoop(feeds) })
	n.work.Go(func() error { return n.group.PublishOffsets(feeds, n.options.Hub) })
	n.work.Go(func() error { return n.group.WatchRetention(feeds) })
	n.work.Go(func() error { return n.group.CheckSnapshots(feeds) })
	n.work.Go(func() error { return n.JobRunner.Run(n.ctx) })
	n.work.Go(func() error { return n.Campaigns.Run(n.ctx) })
	n.work.Go(func() error { return n.Configurator.Run(n.ctx) })
	n.work.Go(func() error { return n.Indexer.Run(n.ctx) })
	n.work.Go(func() error { return n.KeepReferences(n.ctx) })
	n.work.Go(func() error { return handover.New(n.Catalog, n.Runner).Steer(n.ctx) })
	n.work.Go(func() error { return n.SweepActors(n.ctx) })
	n.work.Go(func() error { return n.FollowChains(feeds) })
	return nil
}

// Stop shuts the node down: every core commits, flushes and releases its partition. Ingest
// must have stopped before.
func (n *Node) Stop(ctx context.Context) error {
	n.StopLiveQueries()
	err := n.appender.Flush(ctx)
	if n.owners != nil {
		n.owners.releaseAll()
	}
	n.cancel()
	n.Runner.Close()
	n.Catalog.Close()
	n.group.Close()
	n.Registry.Wait()
	n.stopFeeds()
	err = errors.Join(err, n.cluster.Stop(ctx), n.work.Wait())
	if n.peers != nil {
		err = errors.Join(err, n.peers.Stop(ctx))
	}
	n.appender.Close()
	return err
}

// Wait returns when ctx ends, or with the error of a part of the node that all
// others need.
func (n *Node) Wait(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return nil
	case <-n.failed.Done():
		return context.Cause(n.failed)
	}
}

func (n *Node) now() time.Time { return n.clocks().At }

// clocks reads both clocks.
func (n *Node) clocks() host.Reading {
	at, stamp := n.options.Clock()
	return host.Reading{At: at, Stamp: stamp}
}

// TwinKeeper returns the node's access to the twin history.
func (n *Node) TwinKeeper() *twinfeed.Keeper { return n.twins }

// Statuses returns what every host is doing.
func (n *Node) Statuses() []host.Status { return n.group.Statuses() }

// CopyFailures is [host.Group.CopyFailures].
func (n *Node) CopyFailures() []string { return n.group.CopyFailures() }

// Floor implements the retention floor of the embedded log, see [host.Group.Floor].
func (n *Node) Floor(topic string, partition int32) (int64, bool) {
	if offset, ok := n.twins.Floor(topic, partition); ok {
		return offset, true
	}
	return n.group.Floor(topic, partition)
}

// RaiseFloor lets the floor follow when retention waits for it, see [host.Group.RaiseFloor].
func (n *Node) RaiseFloor(topic string, partition int32, offset int64) {
	n.group.RaiseFloor(topic, partition, offset)
}

// Setting returns the value of a setting, see [settings.Settings.Get].
func (n *Node) Setting(name string) []byte { return n.settings.Get(name) }

// SettingsMoved is [settings.Settings.NextChange].
func (n *Node) SettingsMoved() <-chan struct{} { return n.settings.NextChange() }

// ChangeSetting is [settings.Settings.Change].
func (n *Node) ChangeSetting(ctx context.Context, c device.SettingChange, change func(old []byte) ([]byte, error)) error {
	return n.settings.Change(ctx, c, change)
}

// NoteSetting is [settings.Settings.Note].
func (n *Node) NoteSetting(ctx context.Context, name string, change func(old []byte) ([]byte, error)) error {
	return n.settings.Note(ctx, name, change)
}
