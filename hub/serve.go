package hub

import (
	"context"
	"log/slog"
	"net"
	"os"
	"strconv"
	"time"

	"github.com/oklog/run"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/listen"
	"github.com/gemello/gemello/hub/monitor"
	"github.com/gemello/gemello/hub/setback"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/cutnet"
	"github.com/gemello/gemello/internal/nodetime"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/pki"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/sockets"
)

// Options say how a node runs, beside its configuration.
type Options struct {
	Config *config.Config // checked
	Logger *slog.Logger   // nil discards
	// Version is what the node says of itself.
	Version string
	// freePorts takes another port where a configured one is in use.
	FreePorts bool
	// Adopt takes over a Kafka that already holds the hub's topics.
	Adopt bool
	// Clock is the node's; nil: the machine's.
	Clock *nodetime.Clock
	// Drain takes the node out of service; nil: it stops when ctx ends.
	Drain *Drain
	// Ready is called once every listener is served.
	Ready func(*datadir.RunInfo)

	// Network has all of the node's listeners and connections; nil is the machine's.
	Network sockets.Network
	// NoMemoryWatch is for a node that shares its process with other nodes, as in a simulation. The node
	// still divides its memory budget. But it leaves the garbage collector's settings alone, and does not
	// pause when the process uses too much memory.
	NoMemoryWatch bool

	// Features plug into the node. features.All returns those of the product.
	Features []Feature
	// Extension turns the node into an edge gateway.
	Extension Extension

	// SyncDelay and the following are for measurements and trials.
	SyncDelay time.Duration
	// Devices takes the place of what devices connect to, NewTerm that of how a core's
	// owner begins to write; nil: they stay. A checker that has to find a broken
	// guarantee breaks it there.
	Devices      func(ingest.Hub) ingest.Hub
	NewTerm      host.NewTerm
	Peers        func(actors.Peers) actors.Peers // what the node reaches others by; nil: it stays
	FlushRecords int64
	FreeFile     string
	Cuts         *cutnet.Net

	ports map[string]int // by listener, before Serve started the node again
	marks *setback.Memory
}

// serveOnce is one attempt of [Serve] to run a node. It prepares, runs and cleans up in this
// order: the lock before any file, ports before keys are shown to anybody, run.json last.
func serveOnce(ctx context.Context, o Options) (err error) {
	cfg, logger := o.Config, o.Logger
	if o.Clock == nil {
		o.Clock = nodetime.New(nodetime.Options{Logger: logger})
	}
	if o.Drain == nil {
		o.Drain = NewDrain()
	}
	data, err := datadir.Open(cfg.Data)
	if err != nil {
		return err
	}
	defer data.Close()
	if err := data.ClaimRole(o.Extension.Open != nil); err != nil {
		return err
	}

	_, err = os.Stat(data.Join(datadir.RehearsalFile))
	isRehearsal := err == nil
	if isRehearsal {
		cfg = cfg.ForRehearsal(data.Join(datadir.HistoryDir))
	}
	if err := data.PlaceRestoredFolders(cfg); err != nil {
		return err
	}

	env := &Env{
		Logger: logger, Data: data, Rehearsal: isRehearsal, Pools: &share.Registry{}, Clock: o.Clock, Drain: o.Drain, Adopt: o.Adopt, SyncDelay: o.SyncDelay, Version: o.Version,
		Features: o.Features, Extension: o.Extension, Network: o.Network, NoMemoryWatch: o.NoMemoryWatch,
		Devices: o.Devices, NewTerm: o.NewTerm, Peers: o.Peers, FlushRecords: o.FlushRecords, FreeFile: o.FreeFile, Cuts: o.Cuts,
	}
	if env.HubKey, err = data.HubKey(cfg); err != nil {
		return err
	}
	if env.Node, err = data.NameNode(cfg.Node.Name, logger); err != nil {
		return err
	}
	datadir.WarnLooseFiles(logger, datadir.SecretFiles(cfg, data.Path))
	env.marks = o.marks
	binder := listen.NewBinder(o.FreePorts)
	binder.Listen, binder.Pools, binder.Earlier = sockets.OrMachine(o.Network).Listen, env.Pools, o.ports
	env.Monitor = monitor.NewEndpoint(monitor.Identity{Version: o.Version, Hub: cfg.Hub, Node: env.Node})
	metrics, stopMetrics, err := binder.ServeMetrics(cfg, env.Monitor)
	if err != nil {
		return err
	}
	defer stopMetrics()
	if cfg.Cluster.Listen != "" {
		err = env.openSharedCredentials(ctx, cfg)
	} else {
		err = env.openCredentials(cfg)
	}
	if err != nil {
		return err
	}
	ports, err := binder.Bind(cfg)
	if err != nil {
		return err
	}
	defer ports.Close()
	if metrics != nil {
		ports.All = append(ports.All, metrics)
	}
	ports.Balancers.Logger = logger
	ports.LogLimitations(ctx, logger, cfg)

	env.Listeners = ports
	info := newRunInfo(o.Version, cfg, data, env.Identity, ports)
	env.Ready = func() error {
		if err := data.WriteRunInfo(info); err != nil {
			return err
		}
		attrs := []any{"hub", cfg.Hub, "node", env.Node, "hostnames", cfg.Hostnames, "mqtts", info.Port("mqtts"), "https", info.Port("https"), "admin", info.Admin, "kafka", info.Kafka}
		if info.KafkaTLS != "" {
			attrs = append(attrs, "kafka_tls", info.KafkaTLS)
		}
		logger.Info("ready", attrs...)
		if o.Ready != nil {
			o.Ready(info)
		}
		return nil
	}
	defer func() {
		if e := data.RemoveRunInfo(); err == nil {
			err = e
		}
	}()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := func(error) { cancel() }
	var g run.Group
	g.Add(func() error { return Run(ctx, cfg, env) }, stop)
	g.Add(func() error {
		ticker := pause.NewTicker(ctx, certificateCheck)
		defer ticker.Stop()
		env.Identity.Watch(ctx, ticker.C)
		return nil
	}, stop)
	return g.Run()
}

// newRunInfo says where a node with these ports is found.
func newRunInfo(version string, cfg *config.Config, data *datadir.Dir, identity *pki.Identity, ports *listen.Listeners) *datadir.RunInfo {
	info := &datadir.RunInfo{
		PID: os.Getpid(), Version: version, Hub: cfg.Hub, StartedAt: time.Now().UTC(),
		TokenFile: data.Join(datadir.TokenFile), Hostnames: cfg.Hostnames,
		Ports: make(map[string]int), Listen: make(map[string][]string),
		Kafka: cfg.Log.Kafka, KafkaTLS: kafkaTLSAddress(cfg, ports), CA: datadir.Absolute(identity.CAFile()),
	}
	for i, s := range ports.Log {
		at := s.Addr().String()
		if len(cfg.Log.Advertise) > 0 {
			at = cfg.Log.Advertise[i]
		}
		info.Kafka = append(info.Kafka, at)
	}
	for _, l := range ports.All {
		info.Ports[l.Name] = l.Port
		info.Listen[l.Name] = l.Addrs()
	}
	info.Admin = adminURL(cfg, ports)
	return info
}

// adminURL returns the address of the admin API and the console, or "" if that listener is off.
func adminURL(cfg *config.Config, ports *listen.Listeners) string {
	switch l := ports.Named("admin"); {
	case l == nil:
		return ""
	case l.Loopback:
		return "http://" + l.DialAddr()
	default: // the certificate carries the host names, not the wildcard address
		return "https://" + net.JoinHostPort(cfg.Hostnames[0], strconv.Itoa(l.Port))
	}
}
