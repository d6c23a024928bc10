package listen

import (
	"context"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/internal/pause"
)

// awaitInterval is how often an awaited port is tried. MQTT clients wait about a second before they
// reconnect, so few of them find the port closed.
const awaitInterval = 100 * time.Millisecond

// awaited is a socket whose port another program still has. Accept takes the port once it is free.
type awaited struct {
	addr   *net.TCPAddr
	listen func() (net.Listener, error)
	closed context.Context
	cancel context.CancelFunc

	mu     sync.Mutex // guards socket
	socket net.Listener
}

// listenOrAwait is b.Listen, except that a port in use gives a socket that waits for the port.
func (b *binder) listenOrAwait(network, address string) (net.Listener, error) {
	listen := func() (net.Listener, error) { return b.Listen(network, address) }
	socket, err := listen()
	if !isAddrInUse(err) {
		return socket, err
	}

	a := &awaited{listen: listen}
	a.addr, err = net.ResolveTCPAddr(network, address)
	if err != nil {
		return nil, err
	}
	a.closed, a.cancel = context.WithCancel(context.Background())
	b.awaited = append(b.awaited, a)
	return a, nil
}

// bound returns the socket, or nil while the port is in use.
func (a *awaited) bound() net.Listener {
	a.mu.Lock()
	defer a.mu.Unlock()

	if a.socket == nil && a.closed.Err() == nil {
		if socket, err := a.listen(); err == nil {
			a.socket = socket
		}
	}
	return a.socket
}

func (a *awaited) Accept() (net.Conn, error) {
	for a.closed.Err() == nil {
		if socket := a.bound(); socket != nil {
			return socket.Accept()
		}
		pause.For(a.closed, awaitInterval)
	}
	return nil, net.ErrClosed
}

func (a *awaited) Addr() net.Addr { return a.addr }

func (a *awaited) Close() error {
	a.cancel()
	if socket := a.bound(); socket != nil {
		return socket.Close()
	}
	return nil
}

// AwaitedComponents describes the MQTT listener while it waits for its port.
func (b *Listeners) AwaitedComponents() []api.Component {
	for _, a := range b.awaited {
		if a.bound() == nil {
			return []api.Component{{
				Name: "mqtt", State: api.Degraded, Cause: fmt.Sprintf("another program still has port %d", a.addr.Port),
				Impact: "clients without TLS reach that program instead of the hub", Next: "stop that program when the hub is ready for its clients",
			}}
		}
	}
	return nil
}
