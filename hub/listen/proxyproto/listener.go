package proxyproto

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"sync"
	"time"
)

const (
	// patience is how long a header is waited for. Balancers send it at once.
	patience = 5 * time.Second
	// mostAwaited connections are accepted and not yet taken by a server.
	mostAwaited = 512
)

// Options of a Listener.
type Options struct {
	// Balancers are the ranges whose connections begin with a header.
	Balancers []netip.Prefix
	// Refused, when set, hears of connections that were closed for their header, from any
	// goroutine. Those that end without a byte are health checks, and not among them.
	Refused func(balancer net.Addr, err error)
}

// Listener accepts connections whose headers have been read.
//
// Headers are read ahead of Accept, each in a goroutine of its own: a balancer that is slow
// to send one must not hold up the others, and servers ask for the remote address as soon as
// they have a connection.
type Listener struct {
	net.Listener
	o Options

	start    sync.Once
	accepted chan accepted
	awaited  chan struct{} // holds a token for each connection that no server has taken
	open     context.Context
	close    context.CancelFunc
	work     sync.WaitGroup
}

type accepted struct {
	conn net.Conn
	err  error
}

// NewListener returns a listener for the connections of l. It reads nothing before the first
// Accept.
func NewListener(l net.Listener, o Options) *Listener {
	if o.Refused == nil {
		o.Refused = func(net.Addr, error) {}
	}
	p := &Listener{Listener: l, o: o, accepted: make(chan accepted), awaited: make(chan struct{}, mostAwaited)}
	p.open, p.close = context.WithCancel(context.Background())
	return p
}

// Accept implements net.Listener.
func (l *Listener) Accept() (net.Conn, error) {
	l.start.Do(func() { l.work.Go(l.run) })
	select {
	case a := <-l.accepted:
		return a.conn, a.err
	case <-l.open.Done():
		return nil, net.ErrClosed
	}
}

// Close closes the connections whose header is awaited, too.
func (l *Listener) Close() error {
	l.close()
	err := l.Listener.Close()
	l.start.Do(func() {}) // none begins from now on
	l.work.Wait()
	return err
}

func (l *Listener) run() {
	for l.open.Err() == nil {
		select {
		case l.awaited <- struct{}{}:
		case <-l.open.Done():
			return
		}
		conn, err := l.Listener.Accept()
		if err != nil {
			<-l.awaited
			l.pass(accepted{err: err})
			continue
		}
		l.work.Go(func() {
			defer func() { <-l.awaited }()
			if conn = l.begin(conn); conn != nil && !l.pass(accepted{conn: conn}) {
				conn.Close()
			}
		})
	}
}

// pass hands something to Accept, unless the listener is closed first.
func (l *Listener) pass(a accepted) bool {
	select {
	case l.accepted <- a:
		return true
	case <-l.open.Done():
		return false
	}
}

// begin reads the header of a balancer's connection; nil: there is none, and the connection
// is closed.
func (l *Listener) begin(conn net.Conn) net.Conn {
	if !l.isBalancer(conn.RemoteAddr()) {
		return conn
	}
	stop := context.AfterFunc(l.open, func() { conn.Close() })
	defer stop()
	err := conn.SetReadDeadline(time.Now().Add(patience))
	counted := &countingReader{conn: conn}
	var source netip.AddrPort
	if err == nil {
		source, err = ReadHeader(counted)
	}
	if err == nil {
		err = conn.SetReadDeadline(time.Time{})
	}
	if err != nil {
		if l.open.Err() == nil && (counted.some || errors.Is(err, os.ErrDeadlineExceeded)) {
			l.o.Refused(conn.RemoteAddr(), err)
		}
		conn.Close()
		return nil
	}
	if !source.IsValid() {
		return conn
	}
	return &Conn{Conn: conn, source: net.TCPAddrFromAddrPort(source)}
}

func (l *Listener) isBalancer(a net.Addr) bool {
	tcp, ok := a.(*net.TCPAddr)
	if !ok {
		return false
	}
	ip := tcp.AddrPort().Addr().Unmap().WithZone("")
	for _, r := range l.o.Balancers {
		if r.Contains(ip) {
			return true
		}
	}
	return false
}

// countingReader knows whether the peer has sent anything.
type countingReader struct {
	conn net.Conn
	some bool
}

func (r *countingReader) Read(p []byte) (int, error) {
	n, err := r.conn.Read(p)
	r.some = r.some || n > 0
	return n, err
}

// Conn is a connection that a balancer has passed on.
type Conn struct {
	net.Conn
	source net.Addr
}

// RemoteAddr is the client's address, as the balancer tells it.
func (c *Conn) RemoteAddr() net.Addr { return c.source }

// Unwrap returns the connection to the balancer, whose next byte is the client's next byte.
func (c *Conn) Unwrap() net.Conn { return c.Conn }
