package memnet

import (
	"context"
	"net"
	"net/netip"
	"sync"
	"syscall"
)

// Network connects hosts. One lock guards the network with all its hosts, ports and connections.
type Network struct {
	mu       sync.Mutex
	ports    map[portKey]*port
	conns    map[*conn]bool
	cuts     map[link]bool
	healed   chan struct{} // closed and replaced by Heal
	lastPort uint16
}

// link is one direction between two addresses.
type link struct{ from, to netip.Addr }

// New returns a network without hosts.
func New() *Network {
	return &Network{ports: map[portKey]*port{}, conns: map[*conn]bool{}, cuts: map[link]bool{}, healed: make(chan struct{})}
}

// Cut makes the network drop everything between two IP addresses, without telling either side.
// Connections hold their bytes back until [Network.Heal], as TCP would.
func (n *Network) Cut(a, b string) {
	n.mu.Lock()
	defer n.mu.Unlock()

	x, y := netip.MustParseAddr(a), netip.MustParseAddr(b)
	n.cuts[link{x, y}] = true
	n.cuts[link{y, x}] = true
}

// Heal ends all cuts.
func (n *Network) Heal() {
	n.mu.Lock()
	defer n.mu.Unlock()

	clear(n.cuts)
	close(n.healed)
	n.healed = make(chan struct{})
	for c := range n.conns {
		c.changed.Broadcast()
	}
}

// Host is one process. Several hosts can have the same IP address.
type Host struct {
	net  *Network
	ip   netip.Addr
	dead bool
}

// Host adds a process with an IP address.
func (n *Network) Host(ip string) *Host { return &Host{net: n, ip: netip.MustParseAddr(ip)} }

// Kill ends the host's connections, as the system does for a process that dies. From then on nothing
// reaches the host or leaves it, and another host can listen on its ports.
func (h *Host) Kill() {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()

	h.dead = true
	for c := range h.net.conns {
		if c.host == h {
			c.unread = nil
			c.end()
			c.far.end()
		}
	}
}

// DialContext opens a TCP connection. Across a cut, it waits until the cut or ctx ends.
func (h *Host) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	to, err := netip.ParseAddrPort(address)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: network, Err: err}
	}

	for {
		c, healed := h.connect(to)
		switch {
		case c != nil:
			return c, nil
		case healed == nil:
			return nil, &net.OpError{Op: "dial", Net: network, Addr: net.TCPAddrFromAddrPort(to), Err: syscall.ECONNREFUSED}
		}

		select {
		case <-healed:
		case <-ctx.Done():
			return nil, &net.OpError{Op: "dial", Net: network, Addr: net.TCPAddrFromAddrPort(to), Err: ctx.Err()}
		}
	}
}

// connect returns a connection, or the channel that says when a cut ends, or neither if the
// connection is refused.
func (h *Host) connect(to netip.AddrPort) (*conn, <-chan struct{}) {
	n := h.net
	n.mu.Lock()
	defer n.mu.Unlock()

	if n.cuts[link{h.ip, to.Addr()}] && !h.dead {
		return nil, n.healed
	}
	p := h.reach(portKey{"tcp", to})
	if p == nil {
		return nil, nil
	}

	near := newConn(h, netip.AddrPortFrom(h.ip, n.ephemeralPort()))
	near.far = newConn(p.host, to)
	near.far.far = near
	p.inbox <- arrival{conn: near.far}
	return near, nil
}

// reach returns the port if it can take a connection or a packet from the host. The lock must be held.
func (h *Host) reach(key portKey) *port {
	p := h.net.ports[key]
	if p == nil || h.dead || p.host.dead {
		return nil
	}
	if h.net.cuts[link{h.ip, key.at.Addr()}] || len(p.inbox) == cap(p.inbox) {
		return nil
	}
	return p
}

// ephemeralPort returns a port from 32768 up. The lock must be held.
func (n *Network) ephemeralPort() uint16 {
	n.lastPort++
	return 1<<15 | n.lastPort
}
