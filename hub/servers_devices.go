package hub

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"time"

	actor "github.com/oklog/run"

	"github.com/gemello/gemello/device/ipfilter"
	"github.com/gemello/gemello/hub/admission"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/refusals"
	"github.com/gemello/gemello/ingest/amqp"
	"github.com/gemello/gemello/ingest/amqp/peer"
	"github.com/gemello/gemello/ingest/mqtt"
)

// intake holds the parts of a node that admit devices and speak their protocols.
type intake struct {
	limiter *admission.Limiter
	filters *ipFilters
	access  *admission.Hub
	mqtt    *mqtt.Server
	amqp    *amqp.Server
}

// recheckAddresses disconnects the devices and MQTT users whose addresses the IP filter rejects.
func (in *intake) recheckAddresses() {
	in.access.RecheckAddresses()
	in.mqtt.RecheckUsers()
}

// openAccess prepares the checks that a device must pass: rate limits, IP filters and credentials.
func (n *nodeServers) openAccess(ctx context.Context) (*intake, error) {
	limiter, err := admission.NewLimiter(&n.cfg.Throttle, n.registry)
	if err != nil {
		return nil, config.Usagef("throttle: %v", err)
	}
	limiter.Stopped, limiter.Elapsed = ctx.Done(), n.Env.Clock.Elapsed
	configured, err := ipfilter.Parse(n.cfg.IPFilter)
	if err != nil {
		return nil, config.Usagef("ip_filter: %v", err)
	}
	filters, err := openIPFilters(n.node, configured, n.Env.Logger)
	if err != nil {
		return nil, err
	}
	audiences := slices.Concat(n.cfg.Hostnames, n.Env.Extension.Audiences)
	access := admission.New(n.node, audiences, n.policies, n.sealer, limiter, filters.Accepts(ipfilter.Devices), n.Env.Logger)
	if n.cas, err = admission.OpenDeviceCAs(n.cfg.TLS.DeviceCA, n.Env.Logger); err != nil {
		return nil, config.Usagef("tls.device_ca: %v", err)
	}
	if err := n.cas.Revoke(n.cfg.TLS.DeviceRevoked); err != nil {
		return nil, config.Usagef("tls.device_revoked: %v", err)
	}
	n.cas.Now, access.Now = n.Env.Clock.Now, n.Env.Clock.Now
	access.TrustDeviceCAs(n.cas)
	if err := n.registry.Register(legacyHandshakes(n.Env.Identity)); err != nil {
		return nil, err
	}
	if err := n.registry.Register(n.Env.Listeners.Balancers.Metric()); err != nil {
		return nil, err
	}
	if err := n.registry.Register(n.Env.Listeners.Gate); err != nil {
		return nil, err
	}
	n.refusals = refusals.New(n.Env.Clock.Now)
	return &intake{limiter: limiter, filters: filters, access: access}, nil
}

// openProtocols creates the MQTT and AMQP servers for the node's role.
func (n *nodeServers) openProtocols(in *intake) {
	// MQTT handshakes, AMQP handshakes and refused MQTT clients all count toward limits.connections,
	// and must not fill that limit together.
	handshakes := min(n.cfg.Limits.Handshakes, max(n.cfg.Limits.Connections/4, 1))
	acceptsUser := in.filters.Accepts(ipfilter.Service)
	in.mqtt = mqtt.New(mqtt.Options{Hub: n.role.Devices, Registrar: n.role.Registrar, Logger: n.Env.Logger, Registerer: n.registry, Clock: n.Env.Clock.Now,
		Pools: n.Env.Pools, HandshakeData: n.Env.Listeners.HandshakeData, Gate: n.Env.Listeners.Gate,
		Limits: mqtt.Limits{Handshakes: handshakes, BufferBytes: int(n.memory.Shares.MQTTRouter)}, Refused: n.refusals.Note, HeldUntil: n.node.HeldUntil,
		Generic: n.cfg.MQTT.AcceptsGeneric(), PasswordsWithoutTLS: n.cfg.MQTT.PasswordsWithoutTLS, WrapValues: n.cfg.MQTT.WrapValues,
		Broker: n.features.broker(), MaxMessage: MQTTLimit(n.cfg), AcceptsUser: acceptsUser,
		// The clients of a shared login are devices, but have the topics of a user.
		Logins: n.features.logins(), AcceptsLogin: func(a netip.Addr) bool { return acceptsUser(a) && in.access.Accepts(a) }})
	o := amqp.Options{Hub: n.role.Devices, Registrar: n.role.Registrar, Verify: n.role.Verify, VerifyShared: in.access.VerifyShared,
		Services: admission.Services{Hub: in.access, Accepts: in.filters.Accepts(ipfilter.Service)}, Events: newEventsAdapter(n.node, n.log, n.cfg.Hub, n.Env.Logger),
		IsEdge: in.access.IsEdge, Queued: in.access.QueuedCommands, Hostname: n.cfg.Hostnames[0],
		Name: n.cfg.Hub, Logger: n.Env.Logger, Registerer: n.registry, Clock: n.Env.Clock.Now,
		Pools: n.Env.Pools, HandshakeData: n.Env.Listeners.HandshakeData, Gate: n.Env.Listeners.Gate,
		Limits: peer.Limits{Connections: n.cfg.Limits.Connections, Handshakes: handshakes}, Refused: n.refusals.Note}
	o.AdmitLink = func() error { return n.memory.AdmitLink(n.node.DeviceLoad) }
	n.features.changeAMQP(&o)
	if n.role.AMQP != nil {
		n.role.AMQP(&o)
	}
	in.amqp = amqp.New(o)
	n.node.ShareReaders(in.amqp)
}

// addDeviceListeners serves the MQTT and AMQP ports.
func (n *nodeServers) addDeviceListeners(g *actor.Group, s *service, in *intake) {
	for name, serve := range map[string]func(net.Listener) error{
		"mqtts": func(l net.Listener) error { return in.mqtt.ServeTLS(l, n.deviceTLS("mqtts")) },
		"mqtt":  in.mqtt.Serve,
		"amqps": func(l net.Listener) error { return in.amqp.ServeTLS(l, n.deviceTLS("amqps")) },
	} {
		if l := n.Env.Listeners.Named(name); l != nil {
			for _, socket := range l.Sockets {
				g.Add(func() error { return s.outlive(serve(socket)) }, func(error) {})
			}
		}
	}
	// Stopping a server closes its sockets, and also its WebSocket connections, which an HTTP server
	// does not end.
	g.Add(func() error { return n.vacate(s, in.mqtt, in.amqp) }, func(error) { stopGate(in.mqtt); stopGate(in.amqp) })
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
