package hub

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"slices"
	"time"

	actor "github.com/oklog/run"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/console"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/ipfilter"
	"github.com/gemello/gemello/docs"
	"github.com/gemello/gemello/files"
	"github.com/gemello/gemello/hub/archive"
	"github.com/gemello/gemello/hub/bridges"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/delivery"
	"github.com/gemello/gemello/hub/figures"
	"github.com/gemello/gemello/hub/gateway"
	"github.com/gemello/gemello/hub/listen"
	"github.com/gemello/gemello/hub/memory"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp"
	"github.com/gemello/gemello/ingest/amqp/peer"
	"github.com/gemello/gemello/ingest/https"
	"github.com/gemello/gemello/ingest/mqtt"
	"github.com/gemello/gemello/ingest/websocket"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/transfer"
)

// nodeServers are the listeners of a running node.
type nodeServers struct {
	cfg      *config.Config
	Env      *Env
	disk     *nodeDisk
	node     *actors.Node
	log      *eventlog.Log
	registry *figures.Registry
	sealer   *credential.Sealer
	policies *gateway.Policies
	memory   *memory.Guard
	cas      *gateway.DeviceCAs
	started  time.Time
	watch    *clusterWatch
	refusals *refusedSignIns
	figures  *figures.Recorder
	files    *files.Files
	blobJobs *transfer.Jobs
	bridges  *bridges.Bridges
	sinks    *delivery.Manager
	archive  *archive.Archive

	provisioning *nodeProvisioning
}

// serve answers on all listeners until ctx ends, the node has drained, or one of them fails.
func (n *nodeServers) serve(ctx context.Context) error {
	s := n.Env.Drain.serving(ctx, n.node, n.Env.Logger)
	defer s.end()
	ctx, cancel := s.Context, s.end
	limiter, err := gateway.NewLimiter(&n.cfg.Throttle, n.registry)
	if err != nil {
		return config.Usagef("throttle: %v", err)
	}
	limiter.Stopped, limiter.Elapsed = ctx.Done(), n.Env.Clock.Elapsed
	defer n.node.FollowGateways(limiter.Share)()
	configured, err := ipfilter.Parse(n.cfg.IPFilter)
	if err != nil {
		return config.Usagef("ip_filter: %v", err)
	}
	filters, err := openIPFilters(n.node, configured, n.Env.Logger)
	if err != nil {
		return err
	}
	access := gateway.New(n.node, n.cfg.Hostnames, n.policies, n.sealer, limiter, filters.Accepts(ipfilter.Devices), n.Env.Logger)
	cas, err := gateway.OpenDeviceCAs(n.cfg.TLS.DeviceCA, n.Env.Logger)
	if err != nil {
		return config.Usagef("tls.device_ca: %v", err)
	}
	if err := cas.Revoke(n.cfg.TLS.DeviceRevoked); err != nil {
		return config.Usagef("tls.device_revoked: %v", err)
	}
	cas.Now, access.Now = n.Env.Clock.Now, n.Env.Clock.Now
	n.cas = cas
	access.TrustDeviceCAs(cas)
	if err := n.registry.Register(legacyHandshakes(n.Env.Identity)); err != nil {
		return err
	}
	if err := n.registry.Register(n.Env.Listeners.Balancers.Metric()); err != nil {
		return err
	}
	var devicesHub ingest.Hub = access
	if n.Env.Devices != nil {
		devicesHub = n.Env.Devices(access)
	}
	n.refusals = newRefusedSignIns(n.Env.Clock.Now)
	if n.provisioning, err = n.openProvisioning(access); err != nil {
		return err
	}
	defer n.provisioning.close()
	registrar := n.provisioning.registrar
	gate := mqtt.New(mqtt.Options{Hub: devicesHub, Registrar: registrar, Logger: n.Env.Logger, Registerer: n.registry, Clock: n.Env.Clock.Now,
		Limits: mqtt.Limits{Handshakes: n.cfg.Limits.Handshakes}, Generic: n.cfg.MQTT.Generic, Refused: n.refusals.note, HeldUntil: n.node.HeldUntil})
	amqpGate := amqp.New(amqp.Options{Hub: devicesHub, Registrar: registrar, Verify: gateway.Requests{Hub: access}.Verify, VerifyShared: access.VerifyShared,
		Services: gateway.Services{Hub: access, Accepts: filters.Accepts(ipfilter.Service)}, Events: newEventsAdapter(n.node, n.log, n.cfg.Hub, n.Env.Logger),
		Queued: access.QueuedCommands, Hostname: n.cfg.Hostnames[0],
		Name: n.cfg.Hub, Logger: n.Env.Logger, Registerer: n.registry, Clock: n.Env.Clock.Now,
		Limits: peer.Limits{Handshakes: n.cfg.Limits.Handshakes}, Refused: n.refusals.note})
	n.node.ShareReaders(amqpGate)
	if n.files, err = n.openFiles(filters); err != nil {
		return err
	}
	defer n.files.Close()
	n.blobJobs = n.newBlobJobs()
	n.bridges, err = bridges.New(ctx, bridges.Options{
		Config: n.cfg, Node: n.node, NodeName: n.Env.Node, Now: n.Env.Clock.Now, Logger: n.Env.Logger, Registerer: n.registry,
	})
	if err != nil {
		return err
	}
	releaseSinks, err := n.openSinks(ctx)
	if err != nil {
		return err
	}
	defer releaseSinks()
	n.watch = newClusterWatch(n.Env.Logger)
	n.watch.register(n.registry)
	n.figures = n.newFigures()
	service, err := n.service(limiter, filters)
	if err != nil {
		return err
	}
	health := cutHealth{diskHealth{healthAdapter{n}, n.disk, n.node.HasOthers}, n.node.SteppedAside}
	admin, err := n.admin(ctx, filters, health)
	if err != nil {
		return err
	}
	n.node.SetReporter(n.sinks.Reporter(n.archive.Reporter(admin.Report)))
	var g actor.Group
	g.Add(func() error { <-ctx.Done(); return nil }, func(error) { cancel() })
	g.Add(func() error { return n.node.Wait(ctx) }, func(error) {})
	g.Add(func() error { n.policies.Follow(ctx); return nil }, func(error) { cancel() })
	g.Add(func() error { filters.follow(ctx, access.RecheckAddresses); return nil }, func(error) { cancel() })
	g.Add(func() error { admin.Run(ctx); return nil }, func(error) { cancel() })
	g.Add(func() error { n.watchCluster(ctx); return nil }, func(error) { cancel() })
	g.Add(func() error { n.figures.Run(ctx); return nil }, func(error) { cancel() })
	g.Add(func() error { n.sinks.Run(ctx); return nil }, func(error) { cancel() })
	g.Add(func() error { n.files.Run(ctx); return nil }, func(error) { cancel() })
	g.Add(func() error { return n.blobJobs.Run(ctx) }, func(error) { cancel() })
	g.Add(func() error {
		ticker := pause.NewTicker(ctx, certificateCheck)
		defer ticker.Stop()
		cas.Watch(ctx, ticker.C)
		return nil
	}, func(error) { cancel() })
	for _, name := range []string{"mqtts", "mqtt"} {
		l := n.Env.Listeners.Named(name)
		if l == nil {
			continue
		}
		for _, socket := range l.Sockets {
			g.Add(func() error {
				if name == "mqtts" {
					return s.outlive(gate.ServeTLS(socket, n.Env.TLS.Clone()))
				}
				return s.outlive(gate.Serve(socket))
			}, func(error) { stopGate(gate) })
		}
	}
	if l := n.Env.Listeners.Named("amqps"); l != nil {
		for _, socket := range l.Sockets {
			g.Add(func() error { return s.outlive(amqpGate.ServeTLS(socket, n.Env.TLS.Clone())) }, func(error) { stopGate(amqpGate) })
		}
	}
	g.Add(func() error { n.bridges.Run(ctx); return nil }, func(error) { cancel() })
	devices := https.New(https.Options{Hub: gateway.Requests{Hub: access, Uploads: n.uploads()}, Registrar: registrar,
		Logger: n.Env.Logger, Registerer: n.registry, Clock: n.Env.Clock.Now, Refused: n.refusals.note})
	sockets := &websocket.Handler{
		Protocols: map[string]func(net.Conn){
			"mqtt":      func(c net.Conn) { gate.ServeConn(c, "mqttws") },
			"mqttv3.1":  func(c net.Conn) { gate.ServeConn(c, "mqttws") },
			"AMQPWSB10": func(c net.Conn) { amqpGate.ServeConn(c, "amqpws") },
		},
		Reserve: n.Env.Listeners.Devices.Reserve,
		Refused: n.refusals.noteSocket,
	}
	// A server of HTTP does not end what was upgraded.
	g.Add(func() error { return n.vacate(s, gate, amqpGate) }, func(error) { stopGate(gate); stopGate(amqpGate) })
	n.addHTTP(&g, s, "https", sharedPort{files: n.files, devices: devices, registrations: http.HandlerFunc(devices.ServeRegistration),
		service: service, sockets: sockets, ready: &readiness{ready: api.Probes{Health: health}.Ready, now: n.Env.Clock.Elapsed}})
	n.addHTTP(&g, s, "admin", admin)
	defer n.startMonitoring(health)()
	if err := n.disk.ready(n.Env.Ready, n.Env.Logger); err != nil {
		stopGate(gate)
		return err
	}
	if err := g.Run(); err != nil {
		return err
	}
	n.resign(ctx)
	return nil
}

// service is the interface that the SDKs of services know.
func (n *nodeServers) service(limiter *gateway.Limiter, filters *ipFilters) (*api.Service, error) {
	return api.NewService(api.ServiceOptions{
		Hub: n.node, Methods: n.node, Commands: n.node, Files: n.node, Jobs: n.node, BlobJobs: n.blobJobs, Configurations: n.node,
		Queries: n.node, Live: liveQueries{n.node}, Provisioning: n.provisioning.catalog,
		Policies: n.policies, Sealer: n.sealer, Hostnames: n.cfg.Hostnames, Skew: gateway.ClockSkew,
		Throttle: limiter, Accepts: filters.Accepts(ipfilter.Service),
		Logger: n.Env.Logger, Registerer: n.registry, Now: n.Env.Clock.Now, Trouble: n.disk.Trouble,
	})
}

// admin is the node's own interface.
func (n *nodeServers) admin(ctx context.Context, filters *ipFilters, health api.Health) (*api.Admin, error) {
	return api.NewAdmin(api.AdminOptions{
		Stopping:  ctx.Done(),
		Authority: n.Env.Identity, Users: n.accounts(),
		Token: n.Env.AdminToken, Hosts: adminHosts(n.cfg), Hostnames: n.cfg.Hostnames, HubName: n.cfg.Hub,
		Hub: n.node, Methods: n.node, Commands: n.node, Jobs: n.node, Configurations: n.node,
		Queries: n.node, Live: liveQueries{n.node}, Indexes: n.node, Moves: n.node, Histories: n.node,
		Backups: backupAdapter{n}, Pipelines: pipelinesAdapter{n.node}, References: newReferencesAdapter(n.node), Sinks: n.sinks, TopicManager: n.topicManager(),
		Provisioning: n.provisioning.catalog, LinkedHubs: n.provisioning.hubs,
		Routing:    routingAdapter{n.node, n.log, n.cfg.Hub, n.sealer, n.cfg.Routing.PrivateWebhooks},
		Topics:     topicsAdapter{n.log, n.cfg.Hub, 2 * time.Duration(n.cfg.Commit.Interval)},
		Exports:    n.exportAdapter(),
		AuditTopic: eventlog.HubTopic(n.cfg.Hub, eventlog.TopicDeviceLog),
		Policies:   n.policies, PolicyStore: n.policies, IPFilters: filters, Files: filesAdapter{n}, Sealer: n.sealer, Figures: n.figures, Refusals: n.refusals, Peers: n.node,
		Health: health, Status: statusAdapter{n}, Cluster: clusterAdapter{n.node, n.watch}, Roster: clusterAdapter{n.node, n.watch}, Drain: n.Env.Drain.Begin,
		Metrics: promhttp.HandlerFor(n.registry, promhttp.HandlerOpts{}), Console: console.Handler(docs.Files),
		Logger: n.Env.Logger, Registerer: n.registry, Now: n.Env.Clock.Now, Trouble: n.disk.Trouble,
	})
}

// gate is a server of connections that last.
type gate interface {
	Shutdown(ctx context.Context) error
	Vacate(ctx context.Context, over time.Duration) error
}

func stopGate(g gate) {
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout/2)
	defer cancel()
	_ = g.Shutdown(ctx)
}

// tlsOf is what a listener encrypts with: nil for the admin listener on loopback,
// which alone may do without.
func (n *nodeServers) tlsOf(name string) *tls.Config {
	if l := n.Env.Listeners.Named(name); name == "admin" && l != nil && l.Loopback {
		return nil
	}
	return n.Env.TLS
}

// addHTTP serves a handler on all sockets of a listener. The admin listener stays until the
// node stops.
func (n *nodeServers) addHTTP(g *actor.Group, s *service, name string, h http.Handler) {
	l := n.Env.Listeners.Named(name)
	if l == nil {
		return
	}
	t := n.tlsOf(name)
	patience, refused := listen.BodyPatience, n.refusals.noteHandshake
	if name == "admin" {
		patience, refused = listen.AdminBodyPatience, nil
	}
	for _, socket := range l.Sockets {
		server := &http.Server{
			Handler: listen.GuardHTTP(h, patience), ConnContext: listen.WithPlace, ReadHeaderTimeout: 10 * time.Second, IdleTimeout: 5 * time.Minute, MaxHeaderBytes: 64 << 10,
			ErrorLog: listen.DiscardLog,
		}
		stop := func() {
			ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
			defer cancel()
			if server.Shutdown(ctx) != nil {
				server.Close()
			}
		}
		if name != "admin" {
			context.AfterFunc(s.accepting, stop)
		}
		g.Add(func() error {
			if t != nil {
				config := t.Clone()
				config.NextProtos = []string{"http/1.1"}
				return s.outlive(listen.ServeLenient(server, socket, config, refused))
			}
			return s.outlive(server.Serve(socket))
		}, func(error) { stop() })
	}
}

// adminHosts are the names that a request to the admin listener may carry.
func adminHosts(cfg *config.Config) []string {
	hosts := append(slices.Clone(cfg.Hostnames), "localhost", "127.0.0.1", "::1")
	if host, _, err := net.SplitHostPort(cfg.Listeners.Admin); err == nil && host != "" {
		hosts = append(hosts, host)
	}
	return hosts
}
