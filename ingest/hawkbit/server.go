package hawkbit

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/device/throttle"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/bodies"
	"github.com/gemello/gemello/internal/connlimit"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/plainjson"
	"github.com/gemello/gemello/internal/share"
)

// Options configure a Server. Only Hub or Gateway is required.
type Options struct {
	Hub        Hub
	Gateway    Gateway               // if set, Hub and Poll are not used
	Poll       time.Duration         // how long devices sleep between polls; 0 is 5 minutes
	Logger     *slog.Logger          // nil discards
	Registerer prometheus.Registerer // nil registers nothing
	Elapsed    func() time.Duration  // a monotonic clock for the rate limits; nil is the system's
	Limits     Limits
	Pools      *share.Registry // lists the shared limits; may be nil
	// Refused is called for each request that fails to sign in. It may be nil, and must not block.
	Refused func(ingest.Refusal)
	// BeforeDownload may prepare the connection of a request for a long response. It may be nil.
	BeforeDownload func(*http.Request)
}

// Server answers the DDI requests of devices. It is an http.Handler for the HTTPS listener.
type Server struct {
	o         Options
	metrics   *metrics
	rates     [classes]*throttle.Table
	reminders *throttle.Table // of requests for attributes; see reminderRate
	downloads *share.Pool
	bodies    *share.Pool
	logged    throttle.Bucket // limits the log lines about failed requests
}

// New returns a Server.
func New(o Options) *Server {
	o.Poll, o.Limits = cmp.Or(o.Poll, 5*time.Minute), o.Limits.withDefaults()
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.Elapsed == nil {
		started := time.Now()
		o.Elapsed = func() time.Duration { return time.Since(started) }
	}
	s := &Server{o: o, metrics: newMetrics(o.Registerer), reminders: throttle.NewTable(reminderRate, maxRateKeys)}
	s.downloads = o.Pools.New(share.Options{Name: "hawkbit-downloads", What: "image downloads", Size: int64(o.Limits.Downloads), Waiting: waitingDownloads})
	s.bodies = o.Pools.New(share.Options{Name: "hawkbit-bodies", What: "large hawkBit requests", Bytes: true, Size: maxBodies, Largest: maxBody})
	s.rates = [classes]*throttle.Table{
		reads:    throttle.NewTable(o.Limits.Requests, maxRateKeys),
		reports:  throttle.NewTable(o.Limits.Requests, maxRateKeys),
		download: throttle.NewTable(downloadRate, maxRateKeys),
	}
	return s
}

// exchange is one request in flight.
type exchange struct {
	*Server
	route
	w      http.ResponseWriter
	r      *http.Request
	ctx    context.Context  // ends after Limits.RequestTime, which does not apply to sending an image
	device Device           // nil until the request has signed in, and on a gateway
	memory *connlimit.Meter // of the body; nil until the body is read
	unread bool             // the body was refused for its size
	status int              // of the response; 0 until it is sent
}

// ServeHTTP answers a request that Handles accepts.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), s.o.Limits.RequestTime)
	defer cancel()
	x := &exchange{Server: s, route: parseRoute(r.URL.EscapedPath()), w: w, r: r, ctx: ctx}
	defer func() {
		x.memory.Release()
		s.metrics.requests.WithLabelValues(x.name, strconv.Itoa(x.status)).Inc()
	}()
	if err := x.serve(); err != nil {
		x.refuse(err)
	}
}

// refuse answers with an error. If the body was too large, refuse then reads the rest of the body,
// because many clients do not look at the response until they have sent the whole request.
func (x *exchange) refuse(err error) {
	if !x.unread {
		x.fail(err)
		return
	}
	control := http.NewResponseController(x.w)
	_ = control.EnableFullDuplex() // a handler under test may have no connection
	x.w.Header().Set("Connection", "close")
	x.fail(err)
	if control.Flush() == nil {
		_, _ = io.CopyN(io.Discard, x.r.Body, maxBody)
	}
}

func (x *exchange) serve() error {
	if x.handle == nil {
		return fmt.Errorf("%w: %.200q is not a path of the hawkBit device API", ingest.ErrNotFound, x.r.URL.Path)
	}
	if x.r.Method != x.method && (x.r.Method != http.MethodHead || x.method != http.MethodGet) {
		x.w.Header().Set("Allow", x.method)
		return fmt.Errorf("%w: use %s", errMethod, x.method)
	}
	if err := x.retry(x.signIn); err != nil {
		x.noteRefusal(err)
		return err
	}
	if err := connlimit.Identify(x.ctx, share.Device(x.deviceID)); err != nil {
		return err
	}
	if err := x.limitRate(); err != nil {
		return err
	}
	if x.o.Gateway != nil && x.class != download {
		return x.forward()
	}
	return x.handle(x)
}

// retryPause is the time between two attempts of a call while the hub is unavailable.
const retryPause = 250 * time.Millisecond

// retry repeats a call while the hub is unavailable, until the request times out. This carries a
// download or an outcome over a restart or failover. Polls are not repeated, because the device
// polls again anyway.
func (x *exchange) retry(call func() error) error {
	for {
		err := call()
		if err == nil || x.class == reads || statusOf(err) != http.StatusServiceUnavailable || !pause.For(x.ctx, retryPause) {
			return err
		}
	}
}

// readBody returns the request's body, which may have at most limit bytes.
func (x *exchange) readBody(limit int) ([]byte, error) {
	// The listener limits only the pauses within a body, so a trickling body needs a deadline here.
	control := http.NewResponseController(x.w)
	stop := context.AfterFunc(x.ctx, func() { _ = control.SetReadDeadline(time.Now()) })
	defer stop()
	x.memory = &connlimit.Meter{Pool: x.bodies, Holder: share.Device(x.deviceID)}
	body, err := bodies.Read(x.ctx, x.r, limit, x.memory)
	if err == nil {
		return body, nil
	}
	x.memory.Release()
	if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
		x.unread = true
		return nil, fmt.Errorf("%w: the request body exceeds the limit of %d bytes", ingest.ErrTooLarge, limit)
	}
	if _, ok := errors.AsType[*share.Refusal](err); ok {
		return nil, err
	}
	return nil, fmt.Errorf("%w: the request body is incomplete; send the request again", ingest.ErrInvalid)
}

// respond sends a JSON body, or an empty body if value is nil. Zephyr needs the Content-Length, and
// does not decode escapes such as \u0026 in a link.
func (x *exchange) respond(status int, value any) error {
	var body bytes.Buffer
	if value != nil {
		if err := plainjson.NewEncoder(&body).Encode(value); err != nil {
			return fmt.Errorf("cannot encode the response: %w", err)
		}
		body.Truncate(body.Len() - len("\n"))
		x.w.Header().Set("Content-Type", "application/json")
	}
	x.w.Header().Set("Content-Length", strconv.Itoa(body.Len()))
	x.w.Header().Set("Cache-Control", "no-store")
	x.extendWriteDeadline()
	x.status = status
	x.w.WriteHeader(status)
	x.w.Write(body.Bytes())
	return nil
}

// extendWriteDeadline gives the client Limits.Stall to take the next part of the response.
func (x *exchange) extendWriteDeadline() {
	// A handler under test may have no connection.
	_ = http.NewResponseController(x.w).SetWriteDeadline(time.Now().Add(x.o.Limits.Stall))
}
