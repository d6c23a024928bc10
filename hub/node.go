package hub

import (
	"context"
	"crypto/rand"
	"errors"
	"regexp"
	"time"

	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/migration"
	"github.com/gemello/gemello/actors/routing"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/hub/admission"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/figures"
	"github.com/gemello/gemello/hub/memory"
	"github.com/gemello/gemello/hub/routeadmin"
	"github.com/gemello/gemello/hub/setback"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks/webhook"
)

// stopTimeout bounds an orderly stop: what is not committed by then is done
// again by the next start.
const stopTimeout = 20 * time.Second

// Run connects the parts of a node and runs it until ctx ends or a part
// fails. It stops in the opposite order of the data's way: intake first, then
// cores, then the log.
func Run(ctx context.Context, cfg *config.Config, env *Env) (err error) {
	started := time.Now()
	disk, err := newNodeDisk(env.Data, env.FreeFile)
	if err != nil {
		return err
	}
	watching, free := context.WithCancel(context.WithoutCancel(ctx)) // a node that drains outlives ctx
	defer free()
	registry := figures.NewRegistry()
	collectorTime := collectors.WithGoCollectorRuntimeMetrics(collectors.GoRuntimeMetricsRule{Matcher: regexp.MustCompile(`^/cpu/classes/gc/total:`)})
	registry.MustRegister(collectors.NewGoCollector(collectorTime), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	registry.MustRegister(env.Pools)
	guard := memory.Budget(cfg, env.Logger, registry)
	if !env.NoMemoryWatch {
		guard.Watch(watching, cfg, env.Listeners.Devices.Taken)
	}
	env.Listeners.Devices.WaitWhile(guard.IsShort)
	sealer, err := credential.NewSealer(env.HubKey, rand.Reader)
	if err != nil {
		return config.Usagef("secrets: %w", err)
	}
	poster := webhook.New(webhook.Options{Private: cfg.Routing.PrivateWebhooks, Network: env.Network})
	defer poster.Close()
	if len(cfg.Log.Kafka) == 0 {
		if err := checkSpaceForLog(disk, env.Data.Join("log"), env.Logger); err != nil {
			return err
		}
	}
	owned := OwnedTopics(env.Features, cfg.Hub)
	floor := retentionFloor{owned: owned}
	options, closeLog, err := openLog(ctx, cfg, env, disk, guard.Shares, registry, &floor)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, closeLog()) }()
	defer disk.watch(options.Server, env.Logger)()
	defer func() { err = withFullDisk(err, disk.Trouble()) }()
	setbacks := setback.New(setback.Options{Hub: cfg.Hub, Data: env.Data.Path, Now: env.Clock.Stamp, Logger: env.Logger, Memory: env.marks})
	options.OnSetback = setbacks.Report
	log, err := eventlog.Open(ctx, options)
	if err != nil {
		return config.Usagef("log: %w", err)
	}
	defer log.Close()
	if err := checkTopics(ctx, log, cfg, env.Logger, owned...); err != nil {
		return disk.because(err)
	}
	if err := checkAlone(ctx, log, cfg, env.Adopt); err != nil {
		return err
	}
	if err := setbacks.Start(ctx, log); err != nil {
		return err
	}
	cores := guard.Cores(actors.Options{
		Log: log, Cluster: startActors, Peers: joinHub(cfg, env, registry), Weight: cfg.Cluster.Weight, Zone: cfg.Cluster.Zone, Standbys: cfg.Cluster.Standbys,
		Hub: cfg.Hub, Node: env.Node, Data: env.Data.Join(), Partitions: int32(cfg.Log.Partitions),
		CommitEvery: time.Duration(cfg.Commit.Interval),
		Heartbeat:   heartbeat(cfg), Compress: cfg.Log.Compression == config.CompressionLZ4,
		Topics: TopicOptions(cfg), OwnedTopics: owned,
		Routing: routingLimits(&cfg.Routing), Commands: cfg.Commands.Rules(), Webhooks: routing.WebhookOptions{Sender: routeadmin.WebhookSender{Poster: poster, Sealer: sealer}},
		GenericMQTT: cfg.MQTT.AcceptsGeneric() && !env.IsGateway(),
		Network:     webhook.Network{Private: cfg.Routing.PrivateWebhooks, Sockets: env.Network},
		Sealer:      sealer, SealWebhook: webhookSealer(sealer), Logger: env.Logger, Registerer: registry, Trouble: disk.Trouble,
		Pools: env.Pools, FlushRecords: env.FlushRecords, NewTerm: env.NewTerm, NoLatestValues: env.IsGateway(),
	})
	if env.Rehearsal {
		cores.Webhooks.Sender = nil
	}
	if cfg.Cluster.Listen == "" && !env.IsGateway() {
		cores.NewHubSettings = []settings.Entry{settings.DefaultHistoryEntry()}
	}
	cores.NewHubSettings = append(cores.NewHubSettings, settings.RestoredPartitionsEntry(cores.Partitions))
	if env.Extension.Cores != nil {
		env.Extension.Cores(&cores)
	}
	node, err := actors.Start(ctx, cores, env.Adopt)
	if err != nil {
		return startError(disk.because(err))
	}
	disk.tellOthers(node.SetFull)
	stop := func() error {
		ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
		defer cancel()
		return node.Stop(ctx)
	}
	writes := &startWrites{disk: disk, logger: env.Logger}
	// The embedded log deletes nothing before it has a floor, so a longer retention comes in time.
	if err = applyRetention(ctx, log, node, cfg, env, writes, func() { floor.node.Store(node) }); err == nil {
		err = dissolve(ctx, node, cfg)
	}
	if err == nil {
		err = noteReplacedKey(sealer, node.SharedSettings())
	}
	var policies *admission.Policies
	if err == nil {
		policies, err = admission.OpenPolicies(ctx, node, sealer, env.Logger)
	}
	if err == nil {
		err = writes.do(ctx, func(ctx context.Context) error { return applySections(ctx, cfg, env, node, sealer) })
	}
	if err != nil {
		return errors.Join(err, stop())
	}
	n := &nodeServers{cfg: cfg, Env: env, disk: disk, floor: &floor, writes: writes, node: node, log: log, registry: registry, sealer: sealer, policies: policies, memory: guard, started: started, setbacks: setbacks}
	if err := n.serve(ctx); err != nil {
		stopped := stop()
		if errors.Is(stopped, err) {
			stopped = nil // stop repeats the error of the part that failed
		}
		return errors.Join(startError(err), stopped)
	}
	return stop()
}

// heartbeat makes an idle owner commit where another process could own the same
// partitions.
func heartbeat(cfg *config.Config) time.Duration {
	if len(cfg.Log.Kafka) > 0 {
		return 2 * time.Second
	}
	return 0
}

// startError turns what is wrong with the set-up into exit code 2.
func startError(err error) error {
	switch {
	case errors.Is(err, settings.ErrForeignHub), errors.Is(err, settings.ErrRestoring):
		return config.Usagef("hub: %w", err)
	case errors.Is(err, migration.ErrCannotRoll):
		return config.Usagef("cluster: %w", err)
	case errors.Is(err, actors.ErrNodeName):
		return config.Usagef("data: %w", err)
	}
	return err
}
