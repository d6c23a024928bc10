package listen

import (
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/hub/memory"
)

// connLimit bounds the connections of several listeners together. At the limit, and
// while memory is short, Accept waits: further clients stay in the system's listen
// queue.
type connLimit struct {
	slots chan struct{}
	Files fileLimit
	short atomic.Pointer[func() bool] // nil: never
}

// WaitWhile has new connections wait while short reports true.
func (c *connLimit) WaitWhile(short func() bool) { c.short.Store(&short) }

func (c *connLimit) isShort() bool {
	short := c.short.Load()
	return short != nil && (*short)()
}

// Taken returns the number of slots in use.
func (c *connLimit) Taken() int { return len(c.slots) }

func newConnLimit(n int) *connLimit {
	return &connLimit{slots: make(chan struct{}, n), Files: fileLimit{most: openFiles(), Connections: n}}
}

// wrap returns a listener that takes a slot for each connection.
func (c *connLimit) wrap(l net.Listener) net.Listener {
	return &limitedListener{Listener: l, limit: c, closed: make(chan struct{})}
}

// Reserve takes a slot for a connection that a listener without slots has
// accepted, if there is one.
func (c *connLimit) Reserve() (release func(), ok bool) {
	if c.isShort() {
		return nil, false
	}
	select {
	case c.slots <- struct{}{}:
		return func() { <-c.slots }, true
	default:
		return nil, false
	}
}

type limitedListener struct {
	net.Listener
	limit  *connLimit
	once   sync.Once
	closed chan struct{} // closed by Close, which a waiting Accept must notice
}

func (l *limitedListener) Accept() (net.Conn, error) {
	select {
	case l.limit.slots <- struct{}{}:
	case <-l.closed:
		return nil, net.ErrClosed
	}
	for l.limit.isShort() {
		select {
		case <-time.After(memory.CheckInterval):
		case <-l.closed:
			<-l.limit.slots
			return nil, net.ErrClosed
		}
	}
	conn, err := l.Listener.Accept()
	if err != nil {
		<-l.limit.slots
		return nil, l.limit.Files.note(err, time.Now())
	}
	return &limitedConn{Conn: conn, limit: l.limit}, nil
}

func (l *limitedListener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return l.Listener.Close()
}

type limitedConn struct {
	net.Conn
	limit *connLimit
	once  sync.Once
}

func (c *limitedConn) Close() error {
	err := c.Conn.Close()
	c.once.Do(func() { <-c.limit.slots })
	return err
}

// Unwrap lets a poller take the connection over.
func (c *limitedConn) Unwrap() net.Conn { return c.Conn }
