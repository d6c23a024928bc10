package amqp

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/peer"
	"github.com/gemello/gemello/ingest/amqp/registration"
	"github.com/gemello/gemello/internal/connlimit"
	"github.com/gemello/gemello/internal/loglimit"
	"github.com/gemello/gemello/internal/rowtable"
	"github.com/gemello/gemello/internal/share"
)

// Options configure a Server. Hub, Verify and Name are required.
type Options struct {
	Hub ingest.Hub
	// Verify says whether a credential would let a device in. It makes no session.
	Verify func(ctx context.Context, c ingest.Credentials) error
	// VerifyShared says whether a token is that of a policy for all devices; nil: none is.
	VerifyShared func(token string, remote netip.AddrPort) error
	// IsEdge reports whether a device is an edge device, whose token also admits its children and
	// modules; nil: none is.
	IsEdge func(ctx context.Context, deviceID string) (bool, error)
	// Batches takes the messages that edge gateways forward; nil: they are refused.
	Batches OpenBatches
	// Queued returns the number of commands in a device's queue, including the locked ones. If it is
	// nil, a drain does not wait for commands.
	Queued func(ctx context.Context, ref device.Ref) (int, error)
	// Hostname is the host of a redirect if the client has named none.
	Hostname   string
	Registrar  ingest.Registrar      // nil: no device can register
	Services   Services              // nil: none is let in
	Events     Events                // nil: nobody reads them here
	Name       string                // of the hub, as peers are told
	Logger     *slog.Logger          // nil discards
	Registerer prometheus.Registerer // nil registers nothing
	Clock      func() time.Time      // nil is time.Now
	Limits     peer.Limits
	Pools      *share.Registry // lists the shared limits; may be nil
	// HandshakeData is the pool for large handshakes, which listeners share. Nil gives the server its own.
	HandshakeData *share.Pool
	// Gate, if not nil, has the server spare slow handshakes and turn excess connections away.
	Gate *connlimit.Gate
	// AdmitLink, if not nil, may refuse a further link of a connected device. It must not block.
	AdmitLink func() error
	// Refused is told of each sign-in that fails; nil: nobody is. It must not block.
	Refused func(ingest.Refusal)
}

// Server accepts AMQP connections for a hub.
type Server struct {
	*peer.Server
	hub          ingest.Hub
	verify       func(context.Context, ingest.Credentials) error
	verifyShared func(string, netip.AddrPort) error
	isEdge       func(context.Context, string) (bool, error)
	batches      OpenBatches
	queued       func(context.Context, device.Ref) (int, error)
	hostname     string
	service      Services
	name         string
	events       Events
	readers      *eventReaders
	metrics      *metrics
	log          *slog.Logger
	refused      func(ingest.Refusal)
	admitLink    func() error
	ids          rowtable.Strings // of the devices that are connected or have put a token
	spareSignIns chan struct{}    // see signInQueue
	signInBytes  atomic.Int64     // see signInQueue

	clock                func() time.Time
	fullLines, busyLines loglimit.Limiter
}

// New returns a Server that accepts nothing until it serves a listener or connection.
func New(o Options) *Server {
	s := &Server{
		hub: o.Hub, verify: o.Verify, verifyShared: o.VerifyShared, isEdge: o.IsEdge, queued: o.Queued, hostname: o.Hostname, service: o.Services, name: o.Name,
		batches: o.Batches, events: o.Events, readers: newEventReaders(&o), metrics: newMetrics(o.Registerer), log: o.Logger, refused: o.Refused,
		spareSignIns: make(chan struct{}, spareSignIns), admitLink: o.AdmitLink, clock: o.Clock,
	}
	if s.clock == nil {
		s.clock = time.Now
	}
	if s.admitLink == nil {
		s.admitLink = func() error { return nil }
	}
	if s.log == nil {
		s.log = slog.New(slog.DiscardHandler)
	}
	handler := func(c *peer.Conn, protocol string) peer.Handler { return newConnection(s, c, protocol) }
	if o.Registrar != nil {
		handler = registration.Handler(registration.Options{Registrar: o.Registrar, Others: handler, Clock: o.Clock})
	}
	s.Server = peer.New(o.Name, peer.Options{
		Handler: handler, Pools: o.Pools, HandshakeData: o.HandshakeData, Gate: o.Gate,
		Logger: o.Logger, Registerer: o.Registerer, Clock: o.Clock, Limits: o.Limits, Refused: o.Refused,
	})
	return s
}

// maxLoggedRefusals is how many refusals a full or busy hub logs in a minute, for each of the two causes.
// One gateway can bring thousands of devices, and they all try again.
const maxLoggedRefusals = 10

// tellRefused says that a device was not admitted. A hub that is full or busy has found no fault
// with the credential, so that refusal must not look like an attack.
func (s *Server) tellRefused(c *peer.Conn, protocol string, id identity, err error) {
	message, cause := "amqp authentication failed", "credentials"
	logged, suppressed := true, 0
	switch {
	case errors.Is(err, device.ErrDeviceLimit):
		message, cause = "amqp connect rejected", "device_limit"
		logged, suppressed = s.fullLines.Allow(s.clock, maxLoggedRefusals)
	case errors.Is(err, device.ErrBusy), errors.Is(err, context.DeadlineExceeded):
		message, cause = "amqp connect rejected", "busy"
		logged, suppressed = s.busyLines.Allow(s.clock, maxLoggedRefusals)
	}
	if logged {
		args := []any{"cause", cause, "client", id.String(), "remote", c.Remote().String(), "err", err}
		if suppressed > 0 {
			args = append(args, "untold", suppressed)
		}
		s.log.Info(message, args...)
	}
	if s.refused != nil {
		s.refused(ingest.Refusal{Listener: peer.ListenerOf(protocol), Client: id.String(), Remote: c.Remote(), Cause: cause, Err: err})
	}
}
