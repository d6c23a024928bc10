package memnet

import (
	"io"
	"net"
	"net/netip"
	"os"
	"sync"
	"syscall"
	"time"
)

// conn is one end of a TCP connection.
type conn struct {
	host    *Host
	at      netip.AddrPort
	far     *conn
	changed *sync.Cond

	unread []byte
	closed bool // by this end
	ended  bool // nothing follows the unread bytes

	// The read deadline is a timer, and is never compared with the clock. So a leap of the
	// simulator postpones the deadline, as it postpones any other timeout.
	deadline *time.Timer
	expired  bool
}

// newConn must be called with the network's lock.
func newConn(h *Host, at netip.AddrPort) *conn {
	c := &conn{host: h, at: at, changed: sync.NewCond(&h.net.mu)}
	h.net.conns[c] = true
	return c
}

func (c *conn) isCut() bool {
	return c.host.net.cuts[link{c.at.Addr(), c.far.at.Addr()}] && !c.host.dead
}

func (c *conn) Read(b []byte) (int, error) {
	c.host.net.mu.Lock()
	defer c.host.net.mu.Unlock()

	for {
		switch {
		case c.closed:
			return 0, net.ErrClosed
		case c.expired:
			return 0, os.ErrDeadlineExceeded
		case c.isCut():
			// Neither bytes nor the end of the connection get through.
		case len(c.unread) > 0 || len(b) == 0:
			n := copy(b, c.unread)
			c.unread = c.unread[n:]
			return n, nil
		case c.ended:
			return 0, io.EOF
		}
		c.changed.Wait()
	}
}

func (c *conn) Write(b []byte) (int, error) {
	c.host.net.mu.Lock()
	defer c.host.net.mu.Unlock()

	switch {
	case c.closed:
		return 0, net.ErrClosed
	case c.ended && !c.isCut():
		return 0, &net.OpError{Op: "write", Net: "tcp", Err: os.NewSyscallError("write", syscall.EPIPE)}
	case !c.ended:
		c.far.unread = append(c.far.unread, b...)
		c.far.changed.Broadcast()
	}
	return len(b), nil
}

func (c *conn) Close() error {
	c.host.net.mu.Lock()
	defer c.host.net.mu.Unlock()

	c.close()
	return nil
}

// close must be called with the network's lock.
func (c *conn) close() {
	delete(c.host.net.conns, c)
	if c.deadline != nil {
		c.deadline.Stop()
	}

	c.closed = true
	c.end()
	c.far.end()
}

// end must be called with the network's lock.
func (c *conn) end() {
	c.ended = true
	c.changed.Broadcast()
}

func (c *conn) SetReadDeadline(t time.Time) error {
	c.host.net.mu.Lock()
	defer c.host.net.mu.Unlock()

	if c.deadline != nil {
		c.deadline.Stop()
		c.deadline = nil
	}

	c.expired = !t.IsZero() && time.Until(t) <= 0
	if c.expired {
		c.changed.Broadcast()
	}
	if c.expired || t.IsZero() {
		return nil
	}

	var timer *time.Timer
	timer = time.AfterFunc(time.Until(t), func() {
		c.host.net.mu.Lock()
		defer c.host.net.mu.Unlock()

		if c.deadline == timer { // or else the deadline has moved meanwhile
			c.expired = true
			c.changed.Broadcast()
		}
	})
	c.deadline = timer
	return nil
}

func (c *conn) SetDeadline(t time.Time) error    { return c.SetReadDeadline(t) }
func (c *conn) SetWriteDeadline(time.Time) error { return nil } // a write never waits
func (c *conn) LocalAddr() net.Addr              { return net.TCPAddrFromAddrPort(c.at) }
func (c *conn) RemoteAddr() net.Addr             { return net.TCPAddrFromAddrPort(c.far.at) }
