package admission

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"strings"
	"time"
	"unique"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/deviceactor"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/rowtable"
)

// ClockSkew is how long after its end a device's token still passes: devices'
// clocks drift (azure-iot-wire 1.2).
const ClockSkew = 5 * time.Minute

// Hub admits device sessions: it verifies credentials and joins what ingest
// asks for with what the node offers.
type Hub struct {
	node        *actors.Node
	hosts       []string // in lower case
	policies    *Policies
	sealer      *credential.Sealer
	logger      *slog.Logger
	Now         func() time.Time
	generations rowtable.Strings // of the sessions
	proofs      proofCache
	cas         *DeviceCAs      // nil: no CA is trusted for devices
	issuer      issuance.Issuer // nil: the hub issues no certificates
	onEdge      bool            // see ActAsEdge
	Limiter     *Limiter
	Accepts     func(netip.Addr) bool // addresses of devices
	Sensors     Sensors               // set before the first connect; nil: no device is a gateway of sensors
}

var _ ingest.Hub = (*Hub)(nil)

func New(node *actors.Node, hosts []string, p *Policies, s *credential.Sealer, limiter *Limiter, accepts func(netip.Addr) bool, logger *slog.Logger) *Hub {
	g := &Hub{node: node, policies: p, sealer: s, Limiter: limiter, Accepts: accepts, logger: logger, Now: time.Now}
	limiter.logger = logger
	for _, h := range hosts {
		g.hosts = append(g.hosts, strings.ToLower(h))
	}
	p.onChange(func(name string) { g.recheck("policy", name) })
	return g
}

// TrustDeviceCAs lets devices in whose certificates lead to one of the CAs. It is
// called before the first connect.
func (g *Hub) TrustDeviceCAs(d *DeviceCAs) {
	g.cas = d
	d.onChange(func() { g.recheck("device CAs", groupDeviceCA) })
}

// Connect verifies the credential and makes the connection the device's
// session.
func (g *Hub) Connect(ctx context.Context, c ingest.Credentials, s ingest.Session) (ingest.Link, error) {
	l, err := g.connect(ctx, c, s, nil)
	if err != nil {
		return nil, err
	}
	return l, nil
}

// connect is Connect. If carrier is not nil, that gateway vouches for the client.
func (g *Hub) connect(ctx context.Context, c ingest.Credentials, s ingest.Session, carrier *Edge) (*link, error) {
	if !g.Accepts(c.Remote.Addr()) {
		return nil, fmt.Errorf("%w: %w %s", ingest.ErrUnauthorized, errFiltered, c.Remote.Addr())
	}
	v := &verifier{hub: g, carrier: carrier}
	if carrier == nil {
		var err error
		if v, err = g.verifier(ctx, &c); err != nil {
			return nil, err
		}
	}
	l := &link{
		Hub: g, session: s, ref: device.Ref{Device: c.DeviceID, Module: c.ModuleID}, number: g.node.NewSessionNumber(c.Silence),
		modelID: unique.Make(c.ModelID), remote: c.Remote, sessionExpiry: c.SessionExpiry,
	}
	l.proof.Store(&proof{verifier: *v})
	err := g.node.Attach(ctx, l.ref, deviceactor.Attachment{
		ID: l.ID(), Client: actorClient{l}, Expiry: c.SessionExpiry, Clean: c.CleanStart, Commands: c.Commands,
		Begin: func(b deviceactor.Beginning) { l.resumed, l.subscriptions = b.Resumed, b.Subscriptions },
	})
	if err == nil {
		err = v.recordFirstUse(ctx, l.ref.Device, new(l.admitted()), l.audit())
	}
	if err != nil && l.recorded.Load() {
		l.Close(ingest.ReasonBusy, nil)
	}
	if c.Key != "" && errors.Is(err, device.ErrNotFound) {
		err = unknownNameError{err}
	}
	if errors.Is(err, device.ErrNotFound) || errors.Is(err, device.ErrModuleNotFound) {
		return nil, fmt.Errorf("%w: %w", ingest.ErrUnauthorized, err)
	}
	if err != nil {
		return nil, IngestError(err)
	}
	// The address filter, a policy or a CA may have changed before the session was registered.
	l.open.Store(true)
	l.closeIfFiltered()
	l.closeIfRevoked()
	return l, nil
}

// IngestError maps the node's errors to those of ingest.
func IngestError(err error) error {
	if err == nil {
		return nil
	}
	for _, m := range [...]struct{ from, to error }{
		{device.ErrNotFound, ingest.ErrNotFound}, {device.ErrModuleNotFound, ingest.ErrNotFound}, {device.ErrTooLarge, ingest.ErrTooLarge},
		{device.ErrArgument, ingest.ErrInvalid}, {device.ErrFormat, ingest.ErrInvalid}, {device.ErrPrecondition, ingest.ErrPrecondition},
		{device.ErrUnavailable, device.ErrBusy},
	} {
		if errors.Is(err, m.from) && !errors.Is(err, m.to) {
			return fmt.Errorf("%w: %w", m.to, err)
		}
	}
	return err
}
