package memnet

import (
	"bytes"
	"errors"
	"net"
	"net/netip"
	"sync"
	"syscall"
	"time"
)

// backlog is how many connections or packets can wait at a port.
const backlog = 1024

type portKey struct {
	protocol string
	at       netip.AddrPort
}

// port is a TCP listener or a UDP socket.
type port struct {
	host    *Host
	key     portKey
	inbox   chan arrival
	closed  chan struct{}
	closing sync.Once
}

// arrival is a new connection, or a packet with its sender.
type arrival struct {
	conn   *conn
	packet []byte
	from   netip.AddrPort
}

// Listen opens a TCP port. Port 0 stands for any free port.
func (h *Host) Listen(_, address string) (net.Listener, error) {
	p, err := h.open("tcp", address)
	if err != nil {
		return nil, err
	}
	return p, nil
}

// ListenPacket opens a UDP port, which has no deadlines.
func (h *Host) ListenPacket(_, address string) (net.PacketConn, error) {
	p, err := h.open("udp", address)
	if err != nil {
		return nil, err
	}
	return p, nil
}

func (h *Host) open(protocol, address string) (*port, error) {
	at, err := netip.ParseAddrPort(address)
	if err != nil {
		return nil, &net.OpError{Op: "listen", Net: protocol, Err: err}
	}

	h.net.mu.Lock()
	defer h.net.mu.Unlock()

	if at.Port() == 0 {
		at = netip.AddrPortFrom(at.Addr(), h.net.ephemeralPort())
	}
	key := portKey{protocol, at}
	if other := h.net.ports[key]; h.dead || (other != nil && !other.host.dead) {
		return nil, &net.OpError{Op: "listen", Net: protocol, Err: syscall.EADDRINUSE}
	}

	p := &port{host: h, key: key, inbox: make(chan arrival, backlog), closed: make(chan struct{})}
	h.net.ports[key] = p
	return p, nil
}

func (p *port) next() (arrival, error) {
	select {
	case a := <-p.inbox:
		return a, nil
	case <-p.closed:
		return arrival{}, net.ErrClosed
	}
}

func (p *port) Accept() (net.Conn, error) {
	a, err := p.next()
	if err != nil {
		return nil, err
	}
	return a.conn, nil
}

func (p *port) ReadFrom(b []byte) (int, net.Addr, error) {
	a, err := p.next()
	return copy(b, a.packet), net.UDPAddrFromAddrPort(a.from), err
}

func (p *port) WriteTo(b []byte, to net.Addr) (int, error) {
	at, err := netip.ParseAddrPort(to.String())
	if err != nil {
		return 0, err
	}

	p.host.net.mu.Lock()
	defer p.host.net.mu.Unlock()

	if far := p.host.reach(portKey{"udp", at}); far != nil {
		far.inbox <- arrival{packet: bytes.Clone(b), from: p.key.at}
	}
	return len(b), nil
}

func (p *port) Close() error {
	p.closing.Do(func() { close(p.closed) })

	n := p.host.net
	n.mu.Lock()
	defer n.mu.Unlock()

	// The successor of a killed host may have the port by now.
	if n.ports[p.key] == p {
		delete(n.ports, p.key)
	}

	// Connections that nobody has accepted are reset.
	for {
		select {
		case a := <-p.inbox:
			if a.conn != nil {
				a.conn.close()
			}
		default:
			return nil
		}
	}
}

func (p *port) Addr() net.Addr      { return net.TCPAddrFromAddrPort(p.key.at) }
func (p *port) LocalAddr() net.Addr { return net.UDPAddrFromAddrPort(p.key.at) }

func (p *port) SetDeadline(time.Time) error      { return errors.ErrUnsupported }
func (p *port) SetReadDeadline(time.Time) error  { return errors.ErrUnsupported }
func (p *port) SetWriteDeadline(time.Time) error { return errors.ErrUnsupported }
