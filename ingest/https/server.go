package https

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/bodies"
	"github.com/gemello/gemello/internal/connlimit"
	"github.com/gemello/gemello/internal/loglimit"
	"github.com/gemello/gemello/internal/share"
)

// Hub admits requests.
type Hub interface {
	// Admit verifies the credential of one request. The errors are those of
	// package ingest; any other means that the hub is unavailable.
	Admit(ctx context.Context, c ingest.Credentials) (Device, error)
}

// Device is what an admitted request may ask for. The methods block until the
// log has what they change. Beside the errors of package ingest they return
// device.ErrLockLost.
type Device interface {
	// Publish appends telemetry in order and returns when all of it is durable.
	Publish(ctx context.Context, batch []ingest.Message) error
	// Receive locks the next command of the device, nil when none waits.
	Receive(ctx context.Context) (*device.Delivery, error)
	// Settle ends the delivery that has the lock.
	Settle(ctx context.Context, lock string, o device.Outcome) error
	// BeginUpload says where to put a file. The errors are also ErrTooManyUploads and
	// ErrNoEndpoint.
	BeginUpload(ctx context.Context, name string) (Upload, error)
	// EndUpload takes what became of it; services are told of a file that is there. The errors
	// are also ErrCorrelation, ErrCorrelationLate and ErrNoFile.
	EndUpload(ctx context.Context, e UploadEnd) error
}

// Options configure a Server. Only Hub is required.
type Options struct {
	Hub        Hub
	Registrar  ingest.Registrar      // needed only for ServeRegistration
	Logger     *slog.Logger          // nil discards
	Registerer prometheus.Registerer // nil registers nothing
	Clock      func() time.Time      // nil is time.Now
	Limits     Limits
	Pools      *share.Registry // lists the shared limits; may be nil
	// Refused is told of each request whose device is not let in; nil: nobody is. It must
	// not block.
	Refused func(ingest.Refusal)
}

// Limits bound what clients can make the server hold. A zero field means its
// default.
type Limits struct {
	// Bytes is how much memory the bodies of requests under way may take, beyond
	// connlimit.OwnBytes each. Registration requests may take a quarter as much again. Default 64 MiB.
	Bytes int64
	// RequestTime is how long a request may take, its body included. Default 30 s.
	RequestTime time.Duration
}

// Server answers the requests of devices. It is an http.Handler for the HTTPS
// listener.
type Server struct {
	hub     Hub
	log     *slog.Logger
	clock   func() time.Time
	limits  Limits
	metrics *metrics
	bodies  *share.Pool
	serial  atomic.Uint64

	registrar     ingest.Registrar
	registrations *share.Pool // of their bodies

	refusals loglimit.Limiter
	refused  func(ingest.Refusal) // nil: nobody is told
}

// New returns a Server. Options.Hub must be set.
func New(o Options) *Server {
	s := &Server{hub: o.Hub, registrar: o.Registrar, log: o.Logger, clock: o.Clock, limits: o.Limits, metrics: newMetrics(o.Registerer), refused: o.Refused}
	if s.log == nil {
		s.log = slog.New(slog.DiscardHandler)
	}
	if s.clock == nil {
		s.clock = time.Now
	}
	if s.limits.Bytes <= 0 {
		s.limits.Bytes = 64 << 20
	}
	if s.limits.RequestTime <= 0 {
		s.limits.RequestTime = 30 * time.Second
	}
	s.bodies = o.Pools.New(share.Options{Name: "https-bodies", What: "large HTTPS messages", Bytes: true, Size: s.limits.Bytes, Largest: maxBatchBody})
	s.registrations = o.Pools.New(share.Options{Name: "registration-bodies", What: "large registration requests", Bytes: true, Size: s.limits.Bytes / 4, Largest: ingest.MaxRegistrationBytes})
	return s
}

// Handles reports whether a request is one of a device's: both interfaces share
// a listener, and their paths begin alike (azure-iot-wire 0). A message that is
// posted to a device comes from a service.
func Handles(r *http.Request) bool {
	p := device.PathSegments(r.URL.EscapedPath())
	if r.Method == http.MethodPost && len(p) == 4 && strings.EqualFold(p[3], "devicebound") {
		return false
	}
	return len(p) >= 3 && strings.EqualFold(p[0], "devices") && (strings.EqualFold(p[2], "messages") || strings.EqualFold(p[2], "files")) ||
		len(p) >= 5 && strings.EqualFold(p[0], "devices") && strings.EqualFold(p[2], "modules") && strings.EqualFold(p[4], "messages")
}

// exchange is one request on its way.
type exchange struct {
	*Server
	w         http.ResponseWriter
	r         *http.Request
	ctx       context.Context
	device    Device
	ref       device.Ref // decoded
	literal   device.Ref // as it came
	lock      string
	file      string // name or correlation id in the path
	id        string
	operation string // label of the metrics
}

// ServeHTTP answers one request.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	start := s.clock()
	ctx, cancel := context.WithTimeout(r.Context(), s.limits.RequestTime)
	defer cancel()
	x := &exchange{Server: s, w: w, r: r, ctx: ctx, operation: "unknown", id: fmt.Sprintf("%x-%d", start.UnixNano(), s.serial.Add(1))}
	w.Header().Set("x-ms-request-id", x.id)
	status, err := x.serve()
	if err != nil {
		status = x.fail(err)
	} else if status == http.StatusNoContent {
		w.WriteHeader(status)
	}
	s.metrics.observe(x.operation, status, s.clock().Sub(start))
}

func (x *exchange) serve() (status int, err error) {
	handle, err := x.route()
	if err != nil {
		return 0, err
	}
	if v := device.APIVersion(x.r.URL.Query()); !device.KnownAPIVersion(v) {
		err := fmt.Errorf("API version %.32q is not supported; use ?api-version=2021-04-12%.0w", v, errAPIVersion)
		x.tellRefused(err)
		return 0, err
	}
	if err := x.admit(); err != nil {
		x.tellRefused(err)
		return 0, err
	}
	if err := connlimit.Identify(x.ctx, share.Device(x.ref.Device)); err != nil {
		return 0, err
	}
	return handle()
}

// route reads the path; fixed words are compared without case.
func (x *exchange) route() (func() (int, error), error) {
	p := device.PathSegments(x.r.URL.EscapedPath())
	unknown := fmt.Errorf("%w: %.200q", errRoute, x.r.URL.Path)
	word := func(i int, w string) bool { return i < len(p) && strings.EqualFold(p[i], w) }
	if !Handles(x.r) {
		return nil, unknown
	}
	x.literal.Device = p[1]
	p = p[2:]
	if word(0, "modules") {
		x.literal.Module = p[1]
		p = p[2:]
	}
	x.ref = device.Ref{Device: ingest.Unescape(x.literal.Device), Module: ingest.Unescape(x.literal.Module)}
	methods := map[string]func() (int, error){}
	name := map[string]string{}
	switch {
	case word(0, "files"):
		if x.ref.Module != "" {
			return nil, unknown // only devices upload
		}
		m, operation, handle := x.files(p[1:])
		methods[m], name[m] = handle, operation
	case len(p) == 2 && word(1, "events"):
		methods[http.MethodPost], name[http.MethodPost] = x.send, "send"
	case x.ref.Module != "":
		return nil, unknown // modules can't poll (azure-iot-wire 3)
	case len(p) == 2 && word(1, "devicebound"):
		methods[http.MethodGet], name[http.MethodGet] = x.receive, "receive"
	case len(p) == 3 && word(1, "devicebound"):
		x.lock = ingest.Unescape(p[2])
		o := device.OutcomeComplete
		// Node sends &reject, Java &%3Freject=true.
		if strings.Contains(strings.ToLower(x.r.URL.RawQuery), "reject") {
			o = device.OutcomeReject
		}
		methods[http.MethodDelete], name[http.MethodDelete] = func() (int, error) { return x.settle(o) }, o.String()
	case len(p) == 4 && word(1, "devicebound") && word(3, "abandon"):
		x.lock = ingest.Unescape(p[2])
		methods[http.MethodPost], name[http.MethodPost] = func() (int, error) { return x.settle(device.OutcomeAbandon) }, "abandon"
	default:
		return nil, unknown
	}
	handle, ok := methods[x.r.Method]
	if !ok {
		for m := range methods {
			x.w.Header().Set("Allow", m)
		}
		return nil, fmt.Errorf("%w: %.16q", errMethod, x.r.Method)
	}
	x.operation = name[x.r.Method]
	return handle, nil
}

// admit verifies the credential. Java does not encode ids: when the decoded one
// has no such credential and the text as it came is another, that one is meant.
func (x *exchange) admit() error {
	c := ingest.Credentials{
		Protocol: "https", DeviceID: x.ref.Device, ModuleID: x.ref.Module, Host: x.r.Host,
		Agent: x.r.UserAgent(), Token: x.r.Header.Get("Authorization"),
	}
	c.Remote, _ = netip.ParseAddrPort(x.r.RemoteAddr)
	if x.r.TLS != nil {
		c.PeerCertificates = x.r.TLS.PeerCertificates
	}
	var err error
	x.device, err = x.hub.Admit(x.ctx, c)
	if errors.Is(err, ingest.ErrUnauthorized) && x.literal != x.ref {
		c.DeviceID, c.ModuleID = x.literal.Device, x.literal.Module
		if d, e := x.hub.Admit(x.ctx, c); e == nil {
			x.device, x.ref, err = d, x.literal, nil
		}
	}
	return err
}

// body reads the request's body of at most limit bytes; the caller calls free
// when it does not need it any more.
func (x *exchange) body(limit int64) (b []byte, free func(), err error) {
	size := x.r.ContentLength
	if size > limit {
		return nil, nil, fmt.Errorf("%w: the body has %d bytes; at most %d are allowed", ingest.ErrTooLarge, size, limit)
	}
	if deadline, ok := x.ctx.Deadline(); ok {
		// A handler under test may have no connection.
		_ = http.NewResponseController(x.w).SetReadDeadline(deadline)
	}
	meter := &connlimit.Meter{Pool: x.bodies, Holder: share.Device(x.ref.Device)}
	if b, err = bodies.Read(x.ctx, x.r, int(limit), meter); err == nil {
		return b, meter.Release, nil
	}
	meter.Release()
	if isRefusal(err) || errors.Is(err, context.DeadlineExceeded) {
		return nil, nil, err
	}
	var tooLong *http.MaxBytesError
	if errors.As(err, &tooLong) {
		return nil, nil, fmt.Errorf("%w: the request body exceeds the limit of %d bytes", ingest.ErrTooLarge, limit)
	}
	return nil, nil, fmt.Errorf("%w: the request body is incomplete; send the request again", ingest.ErrInvalid)
}
