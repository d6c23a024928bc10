package logserver

import (
	"net"
	"sync"
)

// NoSocket returns a listener for a server that only this process can reach, through [Server.Dial].
// Kafka's protocol names a broker by an address, so the listener has one, but opens no port.
func NoSocket() net.Listener { return &noSocket{closed: make(chan struct{})} }

type noSocket struct {
	once   sync.Once
	closed chan struct{}
}

func (l *noSocket) Accept() (net.Conn, error) {
	<-l.closed
	return nil, net.ErrClosed
}

func (l *noSocket) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

func (*noSocket) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 1} }
