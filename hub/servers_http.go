package hub

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/url"
	"slices"
	"time"

	actor "github.com/oklog/run"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/console"
	"github.com/gemello/gemello/device/ipfilter"
	"github.com/gemello/gemello/docs"
	"github.com/gemello/gemello/hub/admission"
	"github.com/gemello/gemello/hub/clusterwatch"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/listen"
	"github.com/gemello/gemello/hub/monitor"
	"github.com/gemello/gemello/hub/pipelineadmin"
	"github.com/gemello/gemello/hub/routeadmin"
	"github.com/gemello/gemello/ingest/https"
	"github.com/gemello/gemello/ingest/websocket"
	"github.com/gemello/gemello/internal/outage"
	"github.com/gemello/gemello/persistence/eventlog"
)

// sharedPort returns the handler of the HTTPS listener.
func (n *nodeServers) sharedPort(in *intake, health api.Health) (http.Handler, error) {
	service, err := n.service(in.limiter, in.filters)
	if err != nil {
		return nil, err
	}
	devices := https.New(https.Options{Hub: n.role.Requests, Registrar: n.role.Registrar, Pools: n.Env.Pools,
		Logger: n.Env.Logger, Registerer: n.registry, Clock: n.Env.Clock.Now, Refused: n.refusals.Note})
	sockets := &websocket.Handler{
		Protocols: map[string]func(net.Conn){
			"mqtt":      func(c net.Conn) { in.mqtt.ServeConn(c, "mqttws") },
			"mqttv3.1":  func(c net.Conn) { in.mqtt.ServeConn(c, "mqttws") },
			"AMQPWSB10": func(c net.Conn) { in.amqp.ServeConn(c, "amqpws") },
		},
		Reserve: n.Env.Listeners.Devices.Reserve,
		Refused: n.refusals.NoteSocket,
	}
	p := sharedPort{devices: devices, service: service, sockets: sockets, features: n.features.mounts(),
		ready: &readiness{ready: api.Probes{Health: health}.Ready, now: n.Env.Clock.Elapsed}}
	if n.role.Files {
		p.files = n.files
	}
	if n.role.Registrar != nil {
		p.registrations = http.HandlerFunc(devices.ServeRegistration)
	}
	if n.role.Service != nil {
		p.service = n.role.Service(service)
	}
	return p, nil
}

// service is the interface that the SDKs of services know.
func (n *nodeServers) service(limiter *admission.Limiter, filters *ipFilters) (*api.Service, error) {
	return api.NewService(api.ServiceOptions{
		Hub:     api.NonAdminHub{Hub: n.node, Revoked: n.node.Blocked},
		Methods: n.node, Commands: n.node, Files: n.node, Jobs: n.node, BlobJobs: n.blobJobs, Configurations: n.node,
		Queries: n.node, Live: liveQueries{n.node}, Routes: n.features.serviceRoutes,
		Policies: n.policies, Sealer: n.sealer, Hostnames: n.cfg.Hostnames, Skew: admission.ClockSkew,
		Throttle: limiter, Pools: n.Env.Pools, Accepts: filters.Accepts(ipfilter.Service),
		Logger: n.Env.Logger, Registerer: n.registry, Now: n.Env.Clock.Now, Trouble: n.disk.Trouble,
	})
}

// admin is the node's own interface.
func (n *nodeServers) admin(ctx context.Context, filters *ipFilters, health api.Health) (*api.Admin, error) {
	cluster := clusterwatch.View{Node: n.node, Watch: n.watch}
	o := api.AdminOptions{
		Stopping:  ctx.Done(),
		SignOn:    n.features.signOn(),
		Writable:  n.features.writable(),
		Authority: n.Env.Identity, Users: n.accounts(), Node: n.Env.Node, Pools: n.Env.Pools,
		Token: n.Env.AdminToken, Hosts: adminHosts(n.cfg), Hostnames: n.cfg.Hostnames, HubName: n.cfg.Hub,
		Hub: n.node, Methods: n.node, Commands: n.node, Jobs: n.node, GroupJobs: n.node, Configurations: n.node,
		Queries: n.node, Live: liveQueries{n.node}, Latest: n.node, Indexes: n.node, Moves: n.node, Histories: n.node, Verdicts: n.node,
		Backups: backupAdapter{n}, Pipelines: n.pipelines, Schemas: n.node.Catalog.Schemas, ActorStates: pipelineadmin.ActorStates{Node: n.node},
		References: pipelineadmin.References{Node: n.node}, TopicManager: n.topicManager(), Resources: n.resources,
		Groups: n.groups, GroupDevices: n.node, SensorGateways: n.node.Sensors(), SensorMoves: n.features.sensorMoves(), Tags: n.groupTags, UserWarnings: n.userWarnings,
		Routes: n.features.adminRoutes, KeySource: n.features.keySource, Revoked: n.node.Blocked, IsGateway: n.Env.IsGateway(),
		Routing:    routeadmin.Routing{Node: n.node, Log: n.log, Hub: n.cfg.Hub, Sealer: n.sealer, Private: n.cfg.Routing.PrivateWebhooks},
		Topics:     n.settledTopics(),
		Exports:    n.exporter(),
		Doubts:     n.doubts,
		AlarmTopic: func() string { name, _ := n.node.SharedSettings().AlarmTopic(); return name },
		AuditTopic: eventlog.HubTopic(n.cfg.Hub, eventlog.TopicDeviceLog),
		Policies:   n.policies, PolicyStore: n.policies, IPFilters: filters, Files: filesAdapter{n}, Sealer: n.sealer, Figures: n.figures, Refusals: n.refusals, Peers: n.node,
		Health: &monitor.SharedHealth{Health: health}, Status: statusAdapter{n}, Cluster: cluster, Roster: cluster, Drain: n.Env.Drain.Begin,
		Metrics: listen.LimitScrapes(n.Env.Listeners.Scrapes, n.Env.AdminToken, promhttp.HandlerFor(n.registry, promhttp.HandlerOpts{})), Console: console.Handler(docs.Files, n.cfg.Map.TileOrigin()),
		Logger: n.Env.Logger, Registerer: n.registry, Now: n.Env.Clock.Now, Trouble: n.disk.Trouble,
	}
	if l := n.Env.Listeners.Named("admin"); l != nil {
		o.OpenMetrics = l.Loopback
	}
	if n.role.Admin != nil {
		n.role.Admin(&o)
	}
	return api.NewAdmin(o)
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
	refused := n.refusals.NoteHandshake
	if name == "admin" {
		refused = nil
	} else {
		t = n.deviceTLS(name)
	}
	for _, socket := range l.Sockets {
		server := l.HTTP.NewServer(h)
		server.BaseContext = func(net.Listener) context.Context { return outage.Watch(context.Background(), n.logOutage()) }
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
			return s.outlive(server.Serve(l.HTTP.Listener(socket, t, refused)))
		}, func(error) { stop() })
	}
}

// adminHosts are the names that a request to the admin listener may carry.
func adminHosts(cfg *config.Config) []string {
	hosts := append(slices.Clone(cfg.Hostnames), "localhost", "127.0.0.1", "::1")
	if host, _, err := net.SplitHostPort(cfg.Listeners.Admin); err == nil && host != "" {
		hosts = append(hosts, host)
	}
	if u, err := url.Parse(cfg.OIDC.RedirectURL); err == nil && u.Hostname() != "" {
		hosts = append(hosts, u.Hostname())
	}
	return hosts
}
