package mqtt

import (
	"errors"

	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/ingest/mqtt/poller"
)

// The reader of a connection is whichever goroutine handles its packets. A connection that the poller
// cannot take, such as a WebSocket, has a dedicated goroutine (run in read.go). All others have a
// reader only while they have data: the poller calls Readable on one of its workers. A worker handles
// messages, the acknowledgements of deliveries and pings itself. For everything that may wait, the
// reader first calls mayWait.

// maxWorkerReads bounds how long one connection keeps a worker. The size of the buffer is no bound,
// because a TLS record with one byte of data can be padded, or follow expensive key updates.
const maxWorkerReads = 32

// startPoller creates the server's poller where the system has one. Server.mu must be held.
func (s *Server) startPoller() {
	s.triedPoller = true
	p, err := poller.New(poller.Options{HeldUntil: s.heldUntil})
	if err != nil && !errors.Is(err, errors.ErrUnsupported) {
		s.log.Warn("idle mqtt connections will need more memory because the hub cannot use epoll", "err", err)
	}
	s.poller = p
}

// attach hands an admitted connection to the poller if possible. It must precede the first write.
func (c *conn) attach() {
	// Besides one buffer of packets, TLS adds its framing and its own messages.
	maxUnsent := 2*c.s.limits.OutboundBytes + maxControl
	if c.s.broker != nil {
		maxUnsent += bus.MaxMessage
	}
	c.polled = c.socket != nil && c.socket.Attach(c.s.poller, c, maxUnsent) == nil
}

// mayWait prepares the reader for a step that may block, or that must follow the telemetry before it.
func (c *conn) mayWait() {
	c.submit()
	c.leaveWorker()
}

func (c *conn) leaveWorker() {
	if c.polled {
		c.socket.MayBlock()
	}
}

// Readable implements poller.Handler. It handles at most one buffer of packets.
func (c *conn) Readable() (more bool) {
	if c.finished {
		return false
	}
	first := c.busy.Swap(true) // register has set it, or the previous call had more to read
	c.wake()
	got, more, b := c.readAvailable()
	if b != nil {
		c.leaveWorker()
		if b == errStopped {
			c.drain()
		}
		c.finished = true
		c.finish(b)
		c.s.wg.Done()
		return false
	}
	if got || first {
		c.lastSeen.Store(c.s.coarse.Load())
	}
	if more {
		return true
	}
	if c.w == 0 {
		c.release()
	} else {
		c.shrink()
	}
	c.busy.Store(false)
	return false
}

// readAvailable reads until the socket is empty or the buffer is full, and handles the packets. It
// reports whether any bytes arrived and whether there may be more, or why the connection must end.
func (c *conn) readAvailable() (got, more bool, end *violation) {
	if c.buf == nil {
		c.buf = c.s.takeReadBuffer()
		c.pooledBuf.Store(true)
	}
	var err error
	draining := c.draining.Load()
	for reads := 0; err == nil && c.w < len(c.buf) && !draining; reads++ { // TLS returns one record at a time
		if reads == maxWorkerReads {
			c.leaveWorker()
		}
		var n int
		n, err = c.nc.Read(c.buf[c.w:])
		c.w += n
		got = got || n > 0
	}
	if len(c.buf) > pooledBufferSize {
		c.leaveWorker() // a large packet takes long to check and copy
	}
	switch invalid := c.consume(); {
	case invalid != nil:
		return got, false, asViolation(invalid)
	case draining:
		return got, false, errStopped
	case err != nil && !errors.Is(err, poller.ErrWouldBlock):
		return got, false, errLost
	}
	if last := c.lastRead.Load(); last != nil && err != nil {
		if !last.isQuiet(got) {
			c.socket.Wake() // the poller may not have reported the latest data yet
		} else if c.w == 0 { // otherwise, the rest of a packet is on its way
			return got, false, last.cause
		}
	}
	return got, err == nil, nil
}
