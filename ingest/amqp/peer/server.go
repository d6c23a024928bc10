package peer

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/codec"
	"github.com/gemello/gemello/internal/connlimit"
	"github.com/gemello/gemello/internal/pause"
)

// ErrServerClosed is what Serve returns after Shutdown.
var ErrServerClosed = errors.New("amqp: server is closed")

// Server accepts AMQP connections.
type Server struct {
	name    string // of the container
	handler func(c *Conn, protocol string) Handler
	log     *slog.Logger
	clock   func() time.Time
	limits  Limits
	metrics *metrics
	refused func(ingest.Refusal)
	started time.Time
	pools   pools
	coarse  atomic.Int64 // server clock of the last sweep

	handshakes *connlimit.Limiter
	stop       chan struct{} // closed when Shutdown begins
	frames     sync.Pool     // *frameBuffer
	outs       sync.Pool     // *[outBuffer]byte
	largeOuts  sync.Pool     // *[largeBuffer]byte
	writes     chan *Conn    // to a writer that waits
	writers    atomic.Int32  // that wait
	wg         sync.WaitGroup

	mu        sync.Mutex // guards the following
	closed    bool
	sweeping  bool
	listeners map[net.Listener]struct{}
	conns     map[*Conn]struct{}
	gone      chan struct{} // closed with the last connection, after Shutdown began
}

// New returns a Server that accepts nothing until Serve or ServeConn is called. name is what
// peers are told.
func New(name string, o Options) *Server {
	o.Limits.ensureDefaults()
	if o.HandshakeData == nil {
		o.HandshakeData = connlimit.NewHandshakePool(o.Pools)
	}
	s := &Server{
		name: name, handler: o.Handler, log: o.Logger, clock: o.Clock, limits: o.Limits, metrics: newMetrics(o.Registerer), refused: o.Refused,
		handshakes: connlimit.New(o.Limits.Handshakes, nil), stop: make(chan struct{}), gone: make(chan struct{}), writes: make(chan *Conn),
		listeners: make(map[net.Listener]struct{}), conns: make(map[*Conn]struct{}),
	}
	s.pools = newPools(&o)
	s.handshakes.ForDevices(o.Gate, "amqps").Report(o.Pools, "amqp-handshakes", "AMQP connections that have not authenticated")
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

// now is the server's clock: time since an hour before New, so that zero is never reached.
func (s *Server) now() time.Duration { return s.clock().Sub(s.started) + time.Hour }

// ServeTLS accepts connections of l until Shutdown, then returns ErrServerClosed. It closes l.
func (s *Server) ServeTLS(l net.Listener, cfg *tls.Config) error {
	defer l.Close()
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		return ErrServerClosed
	}
	s.listeners[l] = struct{}{}
	s.mu.Unlock()
	if err := connlimit.Accept(l, s.stop, s.log.With("protocol", "amqp"), func(nc net.Conn) { s.begin(nc, cfg, "amqp") }); err != nil {
		return fmt.Errorf("amqp: cannot accept a connection: %w", err)
	}
	return ErrServerClosed
}

// ServeConn takes a connection that was accepted elsewhere, such as a WebSocket, and returns
// while it is served. If it has a method ConnectionState, the peer's certificates are taken from
// there.
func (s *Server) ServeConn(nc net.Conn, protocol string) { s.begin(nc, nil, protocol) }

// Shutdown stops accepting, ends all connections with a reason that has clients come again, and
// waits for them until ctx ends.
func (s *Server) Shutdown(ctx context.Context) error {
	s.stopAccepting()
	s.each(func(c *Conn) { c.Close(errStops) })
	select {
	case <-s.gone:
		s.wg.Wait()
		return nil
	case <-ctx.Done():
		s.each(func(c *Conn) { c.nc.Close() })
		return ctx.Err()
	}
}

func (s *Server) add(c *Conn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return false
	}
	s.conns[c] = struct{}{}
	s.metrics.connections.Inc()
	if !s.sweeping {
		s.sweeping = true
		s.coarse.Store(int64(s.now())) // no sweep has advanced this clock since the node started
		go s.sweepAll()
	}
	return true
}

func (s *Server) remove(c *Conn) {
	c.releaseDevice()
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, ok := s.conns[c]; !ok {
		return
	}
	delete(s.conns, c)
	s.metrics.connections.Dec()
	if s.closed && len(s.conns) == 0 {
		close(s.gone)
	}
}

func (s *Server) each(f func(*Conn)) {
	s.mu.Lock()
	all := make([]*Conn, 0, len(s.conns))
	for c := range s.conns {
		all = append(all, c)
	}
	s.mu.Unlock()
	for _, c := range all {
		f(c)
	}
}

// sweepInterval is the resolution of idle time-outs. One goroutine watches all connections; none
// has a timer.
const sweepInterval = time.Second

func (s *Server) sweepAll() {
	for {
		select {
		case <-pause.NextTick(sweepInterval):
			s.sweep()
		case <-s.gone:
			return
		}
	}
}

// sweep closes connections that fell silent, and lets the others hear that we are there.
func (s *Server) sweep() {
	now := s.now()
	s.coarse.Store(int64(now))
	wall := s.clock()
	s.each(func(c *Conn) {
		if !c.running.Load() {
			return
		}
		c.handler.Watch(wall)
		if !c.busy.Load() && now-time.Duration(c.lastSeen.Load()) > s.limits.Idle {
			c.Close(Errorf(ConnectionForced, "idle timeout: the client sent nothing for %v", s.limits.Idle))
			return
		}
		c.mu.Lock()
		defer c.unlock()
		if c.beat > 0 && !c.closing && len(c.out) == 0 && now-time.Duration(c.lastSent) >= c.beat-sweepInterval {
			b, at := codec.BeginFrame(c.out, codec.FrameAMQP, 0)
			c.out = codec.EndFrame(b, at)
			c.flushLocked()
		}
	})
}

func (s *Server) takeFrame() *frameBuffer {
	if f, ok := s.frames.Get().(*frameBuffer); ok {
		return f
	}
	return new(frameBuffer)
}

func (s *Server) putFrame(f *frameBuffer) {
	f.body = nil
	s.frames.Put(f)
}
