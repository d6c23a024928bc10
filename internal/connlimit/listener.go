package connlimit

import (
	"net"
	"sync"
)

// Listener returns a listener whose connections, each a [*Conn], have taken a
// place. Accept waits while there is none.
func (l *Limiter) Listener(of net.Listener) net.Listener {
	return &listener{Listener: of, limiter: l, closed: make(chan struct{})}
}

type listener struct {
	net.Listener
	limiter *Limiter
	once    sync.Once
	closed  chan struct{} // closed by Close, which a waiting Accept must notice
}

func (l *listener) Accept() (net.Conn, error) {
	for {
		nc, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if c := l.limiter.EnterBeforeTLS(nc, l.closed); c != nil {
			return c, nil
		}
		select {
		case <-l.closed:
			return nil, net.ErrClosed
		default: // the connection was turned away
		}
	}
}

func (l *listener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return l.Listener.Close()
}

// Of returns the Conn that c is, or that is below its TLS; nil if there is none.
func Of(c net.Conn) *Conn {
	if t, ok := c.(interface{ NetConn() net.Conn }); ok {
		c = t.NetConn()
	}
	p, _ := c.(*Conn)
	return p
}
