package mqtt

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/ingest/mqtt/poller"
	"github.com/gemello/gemello/internal/connlimit"
	"github.com/gemello/gemello/internal/share"
)

// ErrServerClosed is what Serve returns after Shutdown.
var ErrServerClosed = errors.New("mqtt: server is closed")

// Server accepts MQTT connections for a hub.
type Server struct {
	// Set by New.
	hub        ingest.Hub
	registrar  ingest.Registrar // nil: devices cannot register
	log        *slog.Logger
	clock      func() time.Time
	limits     Limits
	generic    bool
	metrics    *metrics
	refused    func(ingest.Refusal) // nil: nobody is told
	heldUntil  func() time.Time     // may be nil
	started    time.Time
	maxWriters int

	broker         bus.Broker            // nil: clients cannot publish to each other
	acceptsUser    func(netip.Addr) bool // nil accepts all addresses
	logins         bus.Logins            // may be nil
	acceptsLogin   func(netip.Addr) bool // nil accepts all addresses
	maxMessage     bus.Limit
	plainPasswords bool
	wrapValues     bool

	buffers    bufferPool
	leaving    sync.Map // client ID of a device to the *lastRead of its previous connection
	flapping   flapping
	wills      wills
	applicants ingest.Applicants[applicant]
	failures   *failures
	shards     [shards]shard
	coarse     atomic.Int64 // server clock of the last sweep

	handshakeLimiter *connlimit.Limiter // of handshakes
	handshakeData    *share.Pool
	delays           *share.Pool   // one for each refusal that is held back
	stop             chan struct{} // closed when Shutdown begins
	quit             chan struct{} // closed when it ends: flushers and sweep go
	flushes          chan *conn    // to an idle flusher
	readPool         sync.Pool     // *[pooledBufferSize]byte
	gatherPool       sync.Pool     // *gathered
	outPools         outPools
	writes           writeQueue

	flushers atomic.Int32   // that are idle
	conns    sync.WaitGroup // admitted connections
	wg       sync.WaitGroup // all goroutines

	mu          sync.Mutex // guards the following; shard locks come after it
	closed      bool
	sweeping    bool
	triedPoller bool
	poller      *poller.Poller // nil before the first connection with a socket, and if the system has none
	listeners   map[net.Listener]struct{}
	pending     map[*conn]net.Conn // in their handshake
}

// New returns a Server that accepts nothing until Serve or ServeConn is called.
// Options.Hub must be set.
func New(o Options) *Server {
	if o.Broker != nil {
		def(&o.Limits.ReceiveMaximum, maxUnreleased)
	}
	o.Limits.ensureDefaults()
	if o.HandshakeData == nil {
		o.HandshakeData = connlimit.NewHandshakePool(o.Pools)
	}
	s := &Server{
		hub:              o.Hub,
		registrar:        o.Registrar,
		log:              o.Logger,
		clock:            o.Clock,
		limits:           o.Limits,
		generic:          o.Generic || o.Broker != nil,
		broker:           o.Broker,
		maxMessage:       o.MaxMessage,
		buffers:          bufferPool{pool: newBufferPool(o.Pools, o.Limits.BufferBytes)},
		acceptsUser:      o.AcceptsUser,
		logins:           o.Logins,
		acceptsLogin:     o.AcceptsLogin,
		plainPasswords:   o.PasswordsWithoutTLS,
		wrapValues:       o.WrapValues,
		metrics:          newMetrics(o.Registerer),
		refused:          o.Refused,
		heldUntil:        o.HeldUntil,
		maxWriters:       runtime.GOMAXPROCS(0),
		failures:         newFailures(o.Limits.Failures, o.Limits.FailureDelay),
		handshakeLimiter: connlimit.New(o.Limits.Handshakes, nil).ForDevices(o.Gate, "mqtts").Report(o.Pools, "mqtt-handshakes", "MQTT connections that have not authenticated"),
		handshakeData:    o.HandshakeData,
		delays:           o.Pools.New(share.Options{Name: "mqtt-refusals", What: "refused MQTT connections that are still open", Size: int64(o.Limits.Handshakes)}),
		wills:            wills{pool: newWillPool(o.Pools)},
		stop:             make(chan struct{}),
		quit:             make(chan struct{}),
		flushes:          make(chan *conn),
		listeners:        make(map[net.Listener]struct{}),
		pending:          make(map[*conn]net.Conn),
	}
	if s.log == nil {
		s.log = slog.New(slog.DiscardHandler)
	}
	if s.clock == nil {
		s.clock = time.Now
	}
	s.started = s.clock()
	s.coarse.Store(int64(s.now()))
	return s
}

// now is the server's clock: time since an hour before New, so that zero is
// never reached.
func (s *Server) now() time.Duration { return s.clock().Sub(s.started) + time.Hour }

// Serve accepts connections of l until Shutdown, then returns ErrServerClosed.
// l may be a TLS listener; ServeTLS guards its handshakes better. Serve closes l.
func (s *Server) Serve(l net.Listener) error { return s.serve(l, nil) }

// ServeTLS is Serve with TLS on top of l. What a client may send before it is
// admitted is bounded, the TLS handshake included. Client certificates are
// asked for if cfg says so.
func (s *Server) ServeTLS(l net.Listener, cfg *tls.Config) error { return s.serve(l, cfg) }

func (s *Server) serve(l net.Listener, cfg *tls.Config) error {
	defer l.Close()
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		return ErrServerClosed
	}
	s.listeners[l] = struct{}{}
	s.mu.Unlock()
	defer func() {
		s.mu.Lock()
		delete(s.listeners, l)
		s.mu.Unlock()
	}()
	if err := connlimit.Accept(l, s.stop, s.log.With("protocol", "mqtt"), func(nc net.Conn) { s.begin(nc, cfg, "mqtt") }); err != nil {
		return fmt.Errorf("mqtt: cannot accept a connection: %w", err)
	}
	return ErrServerClosed
}

// ServeConn takes a connection that was accepted elsewhere, such as a
// WebSocket, and returns while it is served. protocol is what
// ingest.Credentials names it. Like a net.Conn, nc must survive a read that
// ends at its deadline. If it has a method ConnectionState, the peer's
// certificates are taken from there.
func (s *Server) ServeConn(nc net.Conn, protocol string) { s.begin(nc, nil, protocol) }

// begin starts a handshake once it has a place, for which a silent one may have to
// go.
func (s *Server) begin(nc net.Conn, cfg *tls.Config, protocol string) {
	socket := poller.Wrap(nc)
	if socket != nil {
		nc = socket
	}
	enter := s.handshakeLimiter.Enter
	if cfg != nil {
		enter = s.handshakeLimiter.EnterBeforeTLS
	}
	place := enter(nc, s.stop)
	if place == nil {
		return
	}
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		place.Close()
		return
	}
	if !s.sweeping {
		s.sweeping = true
		s.coarse.Store(int64(s.now())) // no sweep has advanced this clock since the node started
		s.wg.Add(1)
		go s.sweepAll()
	}
	if socket != nil && !s.triedPoller {
		s.startPoller()
	}
	c := newConn(s, nc)
	if s.poller != nil {
		c.socket = socket
	}
	s.pending[c] = nc
	s.wg.Add(1)
	s.mu.Unlock()
	s.metrics.handshakes.Inc()
	go s.handshake(c, place, cfg, protocol)
}

// Shutdown stops accepting and reading, lets the PUBACKs of messages that the
// hub has leave, and closes all connections with ReasonShutdown. When ctx ends
// first the rest is closed at once. It returns ctx's error if something still
// runs then, for example a Link that blocks.
func (s *Server) Shutdown(ctx context.Context) error {
	s.stopAccepting()
	s.each(func(c *conn) { c.startDrain() })
	gone := make(chan struct{})
	go func() {
		s.conns.Wait()
		close(gone)
	}()
	select {
	case <-gone:
	case <-ctx.Done():
		s.each(func(c *conn) { c.close(errStopped) })
	}
	s.mu.Lock()
	select {
	case <-s.quit:
	default:
		close(s.quit)
	}
	s.mu.Unlock()
	done := make(chan struct{})
	go func() {
		s.wg.Wait()
		if s.poller != nil {
			s.poller.Close()
		}
		publishWills(s.wills.takeDue(forever))
		close(done)
	}()
	select {
	case <-done:
		return nil
	case <-time.After(closeGrace):
		return errors.Join(errors.New("mqtt: some connections were still open when the shutdown timed out"), ctx.Err())
	}
}

// startDrain makes the reader stop reading and wait for the hub.
func (c *conn) startDrain() {
	c.draining.Store(true)
	c.wakeReader()
	if c.applicant != nil {
		time.AfterFunc(applicantGrace, c.applicant.cancel)
	}
}
