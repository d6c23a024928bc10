package mqtt

import (
	"errors"
	"os"
	"time"

	"github.com/gemello/gemello/ingest"
)

// Read buffers: a busy connection has a buffer of the pool, and a packet that does not fit gets a
// buffer that grows with what has come of it. A polled connection returns its buffer as soon as it
// has handled all packets. Any other connection needs a buffer to wait with, and gets a small one
// when the sweep finds it idle.
const (
	idleBufferSize   = 512
	pooledBufferSize = 16 << 10
)

var (
	errLost             = &violation{ingest.ReasonLost, codeSuccess, string(ingest.ReasonLost)}
	errKeepAlive        = &violation{ingest.ReasonLost, codeKeepAlive, "keep_alive"}
	errClientDisconnect = &violation{ingest.ReasonClient, codeSuccess, string(ingest.ReasonClient)}
	errStopped          = &violation{ingest.ReasonShutdown, codeShuttingDown, string(ingest.ReasonShutdown)}
)

// run is the reader of a connection that is not polled, from CONNACK to the end of the connection.
func (c *conn) run() {
	defer c.s.wg.Done()
	b := c.serve()
	c.finish(b)
}

func (c *conn) serve() *violation {
	for {
		if err := c.consume(); err != nil {
			return asViolation(err)
		}
		if c.draining.Load() {
			break
		}
		last := c.lastRead.Load()
		if last != nil {
			c.nc.SetReadDeadline(time.Now().Add(quietTime))
		}
		c.lastSeen.Store(c.s.coarse.Load())
		c.busy.Store(false)
		n, err := c.nc.Read(c.buf[c.w:])
		c.busy.Store(true)
		c.wake()
		if last != nil && last.isQuiet(n > 0) && c.w == 0 {
			return last.cause
		}
		if err != nil && n == 0 { // TLS can return its last data together with the end of the stream
			if !errors.Is(err, os.ErrDeadlineExceeded) {
				return errLost
			}
			// Somebody wants the reader's attention: Shutdown, a takeover, or the sweep for
			// a buffer that is not needed.
			c.nc.SetReadDeadline(time.Time{})
			c.shrink()
		}
		c.w += n
		if c.draining.Load() {
			break
		}
	}
	c.drain()
	return errStopped
}

// consume handles all packets that are complete and makes room for more.
func (c *conn) consume() error {
	if c.replay != nil && c.w > 0 {
		c.replay.Arrived(c.s.now())
		defer func() { c.replay.Worked(c.s.now()) }()
	}
	defer c.submit()
	full := c.w == len(c.buf)
	for c.r < c.w {
		if c.skip > 0 {
			n := min(c.skip, c.w-c.r)
			c.skip -= n
			c.r += n
			continue
		}
		h, ok, err := parseHeader(c.buf[c.r:c.w])
		if err != nil {
			return err
		}
		if !ok {
			break
		}
		limit := maxControl
		switch h.kind {
		case typePublish, typeSubscribe, typeUnsubscribe: // as long as there are filters
			limit = maxPacket
		}
		if h.length > limit && (h.kind != typePublish || h.length > c.s.packetLimit()) {
			c.mayWait()
			if ok, err = c.skipOversized(h, c.buf[c.r+h.size:c.w]); err != nil {
				return err
			} else if !ok {
				return c.expect(min(h.size+h.length, maxSkippedHead))
			}
			c.skip = h.size + h.length
			continue
		}
		end := c.r + h.size + h.length
		if end > c.w {
			return c.expect(h.size + h.length)
		}
		packet := c.buf[c.r+h.size : end]
		c.r = end
		if err := c.handle(h, packet); err != nil {
			return err
		}
	}
	if c.r == c.w {
		c.submit() // gathered messages point into the buffer
		c.r, c.w = 0, 0
		if c.member != nil {
			c.member.packet.lower(0)
		}
		if len(c.buf) > pooledBufferSize {
			c.buf = c.s.takeReadBuffer()
			c.pooledBuf.Store(true)
		} else if full && len(c.buf) < pooledBufferSize {
			c.grow(pooledBufferSize)
		}
		return nil
	}
	c.ensureBuffer(idleBufferSize)
	return nil
}

// expect prepares for the rest of a packet of size bytes.
func (c *conn) expect(size int) error {
	err := c.awaitPacketRoom(size)
	if err == nil {
		c.ensureBuffer(size)
	}
	return err
}

// ensureBuffer moves what is unread to the front and grows the buffer towards size: to
// the pool's size at once, further only as data comes in.
func (c *conn) ensureBuffer(size int) {
	c.submit() // gathered messages point into the buffer
	if c.r > 0 {
		copy(c.buf, c.buf[c.r:c.w])
		c.r, c.w = 0, c.w-c.r
	}
	if size <= len(c.buf) {
		return
	}
	if len(c.buf) < pooledBufferSize {
		c.grow(pooledBufferSize)
	} else if c.w == len(c.buf) {
		c.grow(min(size, 2*len(c.buf)))
	}
}

func (c *conn) grow(size int) {
	old := c.buf
	if size == pooledBufferSize {
		c.buf = c.s.takeReadBuffer()
	} else {
		c.buf = make([]byte, size)
	}
	copy(c.buf, old[:c.w])
	c.s.putReadBuffer(old)
	c.pooledBuf.Store(true)
}

// shrink gives an idle connection its small buffer back.
func (c *conn) shrink() {
	if c.w > idleBufferSize || !c.pooledBuf.Load() {
		return
	}
	old := c.buf
	c.buf = make([]byte, idleBufferSize)
	copy(c.buf, old[:c.w])
	c.s.putReadBuffer(old)
	c.pooledBuf.Store(false)
}

// release ends the use of the read buffer.
func (c *conn) release() {
	c.s.putReadBuffer(c.buf)
	c.buf = nil
	c.pooledBuf.Store(false)
}

func (s *Server) takeReadBuffer() []byte {
	if p, ok := s.readPool.Get().(*[pooledBufferSize]byte); ok {
		return p[:]
	}
	return make([]byte, pooledBufferSize)
}

func (s *Server) putReadBuffer(b []byte) {
	if len(b) == pooledBufferSize {
		s.readPool.Put((*[pooledBufferSize]byte)(b))
	}
}

// handle acts on one packet. An error ends the connection.
func (c *conn) handle(h header, b []byte) error {
	switch h.kind {
	case typePublish: // handlePublish knows from the topic whether it may have to wait
	case typePuback, typePubrec, typePubcomp: // handlePuback knows from the packet ID
	case typePingreq, typePubrel:
		c.submit()
	default:
		c.mayWait()
	}
	switch h.kind {
	case typePublish:
		return c.handlePublish(h.flags, b)
	case typePuback:
		return c.handlePuback(h.flags, b)
	case typePubrec, typePubcomp:
		return c.handleReceipt(h, b)
	case typePubrel:
		return c.handlePubrel(h.flags, b)
	case typeSubscribe:
		return c.handleSubscribe(h.flags, b)
	case typeUnsubscribe:
		return c.handleUnsubscribe(h.flags, b)
	case typePingreq:
		if h.flags != 0 || len(b) != 0 {
			return errMalformed
		}
		c.send([]byte{typePingresp << 4, 0})
		return nil
	case typeDisconnect:
		return c.handleDisconnect(h.flags, b)
	case typeConnect:
		return errSecondConnect
	}
	return errProtocol
}

func (c *conn) handleDisconnect(flags byte, b []byte) error {
	if flags != 0 {
		return errMalformed
	}
	d := decoder{b: b}
	code := byte(0)
	if c.level == level5 {
		if len(d.b) > 0 {
			code = d.u8()
		}
		if len(d.b) > 0 {
			p, err := d.properties(propsOf(typeDisconnect))
			if err != nil {
				return err
			}
			if p.has(propSessionExpiry) {
				if err := c.setExpiry(p.sessionExpiry); err != nil {
					return err
				}
			}
		}
	}
	if len(d.b) > 0 {
		return errMalformed
	}
	c.cleanDisconnect = code == 0
	return errClientDisconnect
}

// setExpiry takes a new session expiry; a session that was to end with its
// connection can't get one [MQTT-3.14.2-2].
func (c *conn) setExpiry(seconds uint32) error {
	if c.expiry == 0 && seconds != 0 {
		return errProtocol
	}
	c.expiry = min(seconds, uint32(c.s.limits.SessionExpiry.Seconds()))
	if c.link != nil {
		c.link.Expire(c.expiry)
	}
	return nil
}

// drain waits until the hub has answered for all messages of the connection.
func (c *conn) drain() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.queue.n > 0 && !c.closing {
		c.space.Wait()
	}
}
