package connlimit

import (
	"net"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/internal/share"
)

// The stages of a connection decide how readily it is replaced.
const (
	stageOrdinary = iota // not on a device listener, or past the head of its first HTTP request
	stageOpening         // on a device listener, with no ClientHello so far
	stageAnswered        // the server has spent CPU on the ClientHello
	stages
)

// Conn is a connection that holds a place until Admit or Close.
type Conn struct {
	net.Conn
	limiter *Limiter
	from    *address
	index   int // in Limiter.taken

	turn  atomic.Pointer[Gate] // set while the connection has a turn
	stage atomic.Int32

	reading atomic.Int64 // when the current Read began, as the limiter's time; 0 if there is none
	writing atomic.Int64 // the same for Write
	waited  atomic.Int64 // the total time of the reads and writes since the peer was last trusted
	serving atomic.Bool  // what is read is not awaited
	trusted atomic.Bool  // a request with valid credentials is in progress
	left    atomic.Bool  // the place was given back
	gone    atomic.Bool  // closed for a newcomer
}

// Holder returns the peer's address as a holder of pools.
func (c *Conn) Holder() share.Holder { return c.from.holder }

// Read waits for the peer's bytes.
func (c *Conn) Read(p []byte) (int, error) {
	c.endTurn()
	if c.left.Load() {
		return c.Conn.Read(p)
	}
	c.reading.Store(int64(c.limiter.now()))
	n, err := c.Conn.Read(p)
	if since := c.reading.Swap(0); !c.serving.Load() {
		c.addWait(since)
	}
	return n, err
}

// Write waits until the peer takes the bytes.
func (c *Conn) Write(p []byte) (int, error) {
	c.endTurn()
	if c.left.Load() || c.trusted.Load() {
		return c.Conn.Write(p)
	}
	c.writing.Store(int64(c.limiter.now()))
	n, err := c.Conn.Write(p)
	c.addWait(c.writing.Swap(0))
	return n, err
}

func (c *Conn) addWait(since int64) {
	if since != 0 && !c.trusted.Load() {
		c.waited.Add(int64(c.limiter.now()) - since)
	}
}

// Serve tells that the server works for the peer and takes as long as it needs: a
// Read may wait meanwhile without being held against the peer.
func (c *Conn) Serve() {
	c.serving.Store(true)
	c.stage.Store(stageOrdinary)
}

// Await tells that it is the peer's turn again. A Read that is in progress counts from now on.
func (c *Conn) Await() {
	if since := c.reading.Load(); since != 0 {
		c.reading.CompareAndSwap(since, int64(c.limiter.now()))
	}
	c.serving.Store(false)
}

// Trust marks the start and the end of a request with valid credentials. Such a request may send
// and receive slowly, and is replaced only if its body stops coming.
func (c *Conn) Trust(on bool) {
	if c.trusted.Store(on); on {
		c.waited.Store(0)
	}
}

// Admit gives the place back and leaves the connection open.
func (c *Conn) Admit() {
	if c.left.CompareAndSwap(false, true) {
		c.limiter.leave(c)
	}
	c.endTurn()
}

// Close closes the connection and gives its place back.
func (c *Conn) Close() error {
	err := c.Conn.Close()
	c.Admit()
	return err
}

// beginTurn gives the connection a turn that was taken for it. It fails if the connection was closed
// while it waited.
func (c *Conn) beginTurn(g *Gate) error {
	c.stage.Store(stageAnswered)
	if c.turn.Store(g); c.left.Load() {
		c.endTurn()
		return net.ErrClosed
	}
	return nil
}

func (c *Conn) endTurn() {
	if c.turn.Load() == nil { // cheaper than Swap, for every read and write of a connected device
		return
	}
	if g := c.turn.Swap(nil); g != nil {
		g.endTurn()
	}
}

// awaited returns when the server began to wait for the peer, or 0 if the server is not waiting.
func (c *Conn) awaited() (since int64) {
	if since = c.writing.Load(); since != 0 || c.serving.Load() {
		return since
	}
	return c.reading.Load()
}

// cut closes a connection that is still awaited since then. Whoever reads from it
// sees that and gives the place back.
func (c *Conn) cut(since int64) bool {
	if !c.reading.CompareAndSwap(since, 0) && !c.writing.CompareAndSwap(since, 0) {
		return false
	}
	c.gone.Store(true)
	if c.stage.Load() != stageOrdinary {
		reset(c.Conn)
	} else {
		c.Conn.Close()
	}
	return true
}

// reset ends a connection with a TCP reset, so that the client tries again. After a TLS alert or an
// orderly close during the handshake, Azure's SDK for Java stops reconnecting over MQTT for good.
func reset(nc net.Conn) {
	defer nc.Close()
	for inner := nc; ; {
		switch c := inner.(type) {
		case interface{ SetLinger(seconds int) error }:
			_ = c.SetLinger(0) // fails only if the connection has already ended
			return
		case interface{ Unwrap() net.Conn }:
			inner = c.Unwrap()
		default:
			return
		}
	}
}

// Replaced reports whether the connection was closed for a newcomer.
func (c *Conn) Replaced() bool { return c.gone.Load() }

// now is the limiter's time, which is never 0.
func (l *Limiter) now() time.Duration { return time.Since(l.made) + 1 }
