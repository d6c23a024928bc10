package peer

import (
	"crypto/x509"
	"errors"
	"io"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/codec"
	"github.com/gemello/gemello/internal/share"
)

// Conn is one connection. The first fields are set by the handshake and don't change after it.
type Conn struct {
	s            *Server
	nc           net.Conn
	handler      Handler
	remote       netip.AddrPort
	certificates []*x509.Certificate
	opened       *codec.Open   // by the peer
	maxFrame     int           // that the peer takes
	beat         time.Duration // after which the peer wants to hear something, 0: never

	head     [codec.HeaderSize]byte // the reader's
	prolong  func(time.Duration)    // the reader's: sets the time that is left for the handshake
	handling int                    // the reader's: see RequestSize
	borrowed int                    // the reader's: bytes of Limits.Shared that this connection uses
	loan     *share.Lease           // the reader's: the lease of those bytes

	lastSeen atomic.Int64 // server clock of the last frame
	running  atomic.Bool  // open was exchanged
	busy     atomic.Bool  // the reader works or waits for the handler, not for the peer

	mu         sync.Mutex   // guards the following; nothing that blocks is done under it
	space      sync.Cond    // the reader waits for messages to be settled
	trust      func()       // nil once the peer is trusted
	device     string       // the first device that signed in, whose shares the connection uses
	place      *share.Lease // among the connections of that device
	removed    bool         // the server has forgotten the connection
	closing    bool         // nothing but what is in out will be written
	closed     bool         // nc is closed
	writing    bool         // a writer is at work
	out        []byte
	inWrite    int   // bytes that the writer has taken
	lastSent   int64 // server clock
	sessions   map[uint16]*session
	links      int
	unsettled  int          // bytes of messages that wait for the handler
	unfinished int          // bytes of messages whose last frame has not come
	queued     int          // bytes that wait in pooled queues
	queuedLoan *share.Lease // for those beyond ownQueued
	waiting    []*Link      // that have credit, and wait for room to send
	accepting  []*session   // that have accepted deliveries to report with the next write
	calls      []func()
	reason     *codec.Error // why it ends, nil: the peer wanted it
}

// Remote is the peer's address.
func (c *Conn) Remote() netip.AddrPort { return c.remote }

// Local is the address that the peer connected to.
func (c *Conn) Local() netip.AddrPort { return ingest.AddrPort(c.nc.LocalAddr()) }

// Certificates are those that the peer showed, the leaf first.
func (c *Conn) Certificates() []*x509.Certificate { return c.certificates }

// Opened is how the peer introduced itself.
func (c *Conn) Opened() *codec.Open { return c.opened }

// Idle is after how long without a frame the peer counts as lost.
func (c *Conn) Idle() time.Duration { return c.s.limits.Idle }

// RequestSize returns the encoded size of the attach frame or the message that is being passed to the
// handler. Only the goroutine that reads the connection may call it.
func (c *Conn) RequestSize() int { return c.handling }

// Trust lifts the bounds of peers that nobody has vouched for.
func (c *Conn) Trust() {
	c.mu.Lock()
	trust := c.trust
	c.trust = nil
	c.mu.Unlock()
	if trust != nil {
		trust()
	}
}

// Trusted reports whether Trust has been called.
func (c *Conn) Trusted() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.trust == nil
}

// later has f called once the lock is free: callbacks take locks of their own, or call
// the connection again.
func (c *Conn) later(f func()) { c.calls = append(c.calls, f) }

// unlock ends what lock began.
func (c *Conn) unlock() {
	calls := c.calls
	c.calls = nil
	c.mu.Unlock()
	for _, f := range calls {
		f()
	}
}

// Close ends the connection: what is queued is written, with the reason, after the end of
// each session. It never blocks. The first reason counts.
func (c *Conn) Close(e *codec.Error) {
	c.mu.Lock()
	defer c.unlock()
	c.closeLocked(e)
}

// closeGrace is how long the last frames may take to leave.
const closeGrace = 2 * time.Second

func (c *Conn) closeLocked(e *codec.Error) {
	if c.closing {
		return
	}
	if e != nil {
		for _, s := range c.sessions {
			s.partLocked(e)
		}
	}
	c.frameLocked(0, &codec.Close{Error: e})
	c.closing, c.reason = true, e
	c.space.Broadcast()
	c.nc.SetWriteDeadline(time.Now().Add(closeGrace))
	c.flushLocked()
}

// drop ends a connection whose peer would not read the reason either.
func (c *Conn) dropLocked(e *codec.Error) {
	if !c.closing {
		c.closing, c.reason = true, e
		c.space.Broadcast()
	}
	c.out = nil
	c.nc.SetWriteDeadline(time.Now())
	c.flushLocked()
}

// errPeerClosed ends the reader after the peer's close.
var errPeerClosed = errors.New("the peer has closed the connection")

// run is the reader's goroutine, from the exchange of open to the end.
func (c *Conn) run() {
	c.lastSeen.Store(c.s.coarse.Load()) // before a sweep can look at the connection
	c.running.Store(true)
	err := c.read()
	c.holdLess(0)
	c.end(err)
}

// end closes what there is, for the reason that the reading has ended.
func (c *Conn) end(err error) {
	c.mu.Lock()
	var fault *codec.Error
	switch {
	case errors.As(err, &fault):
		c.closeLocked(fault)
	case errors.Is(err, codec.ErrMalformed):
		c.closeLocked(Errorf(Decode, "%v", err))
	default:
		c.closeLocked(nil)
	}
	for _, s := range c.sessions {
		s.closeLocked()
	}
	c.sessions = nil
	c.unlock()
	c.handler.Closed()
	c.s.remove(c)
}

func (c *Conn) read() error {
	for {
		c.lastSeen.Store(c.s.coarse.Load())
		c.busy.Store(false)
		h, buf, err := c.readFrame(maxFrame)
		c.busy.Store(true)
		if err != nil {
			return err
		}
		if h.Type != codec.FrameAMQP {
			return Errorf(Framing, "unexpected frame type %d after the AMQP open frame", h.Type)
		}
		if len(buf.body) > 0 { // others only show that the peer lives
			err = c.frame(h.Channel, buf)
		}
		c.s.putFrame(buf)
		if err != nil {
			return err
		}
	}
}

// frameBuffer holds a frame while it is acted on.
type frameBuffer struct {
	decoder codec.Decoder
	body    []byte
	all     [maxFrame]byte // last, so that the collector need not look at it
}

// readFrame reads a frame of at most so many bytes.
func (c *Conn) readFrame(most uint32) (h codec.Header, buf *frameBuffer, err error) {
	if _, err = io.ReadFull(c.nc, c.head[:]); err != nil {
		return h, nil, err
	}
	if h, err = codec.ReadHeader(c.head); err != nil {
		return h, nil, err
	}
	if h.Size > most {
		return h, nil, Errorf(Framing, "the AMQP frame has %d bytes; at most %d are allowed", h.Size, most)
	}
	buf = c.s.takeFrame()
	rest := buf.all[:h.Size-codec.HeaderSize]
	if _, err = io.ReadFull(c.nc, rest); err != nil {
		c.s.putFrame(buf)
		return h, nil, err
	}
	buf.body = rest[h.Offset-codec.HeaderSize:]
	return h, buf, nil
}

// frame acts on one frame.
func (c *Conn) frame(channel uint16, buf *frameBuffer) error {
	c.handling = len(buf.body)
	body, err := buf.decoder.ReadBody(buf.body)
	if err != nil {
		return err
	}
	switch f := body.(type) {
	case *codec.Begin:
		return c.begin(channel, f)
	case *codec.Close:
		return errPeerClosed
	case *codec.Open:
		return Errorf(NotAllowed, "received a second AMQP open frame on the same connection")
	}
	c.mu.Lock()
	s := c.sessions[channel]
	ended := s != nil && s.ended
	if _, end := body.(*codec.End); end && ended {
		delete(c.sessions, channel)
	}
	c.mu.Unlock()
	switch {
	case s == nil:
		return Errorf(NotAllowed, "there is no session on channel %d", channel)
	case ended:
		return nil
	}
	return s.frame(body)
}

func (c *Conn) begin(channel uint16, b *codec.Begin) error {
	c.mu.Lock()
	defer c.unlock()
	most := maxSessions
	if c.trust != nil {
		most = untrustedSessions
	}
	switch {
	case c.sessions[channel] != nil:
		return Errorf(NotAllowed, "channel %d already has a session", channel)
	case len(c.sessions) >= most:
		return Errorf(LimitExceeded, "a connection can have at most %d sessions", most)
	}
	c.sessions[channel] = newSession(c, channel, b)
	c.frameLocked(channel, &codec.Begin{RemoteChannel: int32(channel), IncomingWindow: incomingWindow, OutgoingWindow: incomingWindow, HandleMax: maxHandle})
	c.flushLocked()
	return nil
}
