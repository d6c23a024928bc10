package sockets

import (
	"context"
	"crypto/tls"
	"net"
	"net/netip"
)

// Network opens sockets. Its listeners and connections must report their addresses as *net.TCPAddr
// or *net.UDPAddr, and must return [net.ErrClosed] after they are closed.
type Network interface {
	Listen(network, address string) (net.Listener, error)
	ListenPacket(network, address string) (net.PacketConn, error)
	DialContext(ctx context.Context, network, address string) (net.Conn, error)
}

// DialFunc opens a connection.
type DialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// OrMachine returns n, or the machine's network if n is nil.
func OrMachine(n Network) Network {
	if n == nil {
		return &machine{}
	}
	return n
}

type machine struct{ net.Dialer }

func (*machine) Listen(network, address string) (net.Listener, error) {
	return net.Listen(network, address)
}

func (*machine) ListenPacket(network, address string) (net.PacketConn, error) {
	return net.ListenPacket(network, address)
}

// DialOrNil returns the dial function of n, or nil if n is nil. It suits an option that has a default
// dialer, such as the DialContext of an http.Transport.
func DialOrNil(n Network) DialFunc {
	if n == nil {
		return nil
	}
	return n.DialContext
}

// Dialer returns a function that dials on n, or with d if n is nil.
//
// The Timeout and Control of d also apply on n, where Control gets no socket. Control checks an IP
// address before the connection is made. Only n can resolve a host name, so Control then checks the
// peer of the new connection, before any data is sent.
func Dialer(n Network, d *net.Dialer) DialFunc {
	if n == nil {
		return d.DialContext
	}

	return func(ctx context.Context, network, address string) (net.Conn, error) {
		if _, err := netip.ParseAddrPort(address); err == nil {
			if err := checkAddress(d, network, address); err != nil {
				return nil, err
			}
		}

		ctx, cancel := withTimeout(ctx, d)
		defer cancel()
		conn, err := n.DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}

		if err := checkAddress(d, network, conn.RemoteAddr().String()); err != nil {
			conn.Close()
			return nil, err
		}
		return conn, nil
	}
}

// TLSDialer is [Dialer] with a TLS handshake, which the Timeout of d includes. If config is nil, the
// connections have no TLS.
func TLSDialer(n Network, d *net.Dialer, config *tls.Config) DialFunc {
	dial := Dialer(n, d)
	switch {
	case config == nil:
		return dial
	case n == nil:
		return (&tls.Dialer{NetDialer: d, Config: config}).DialContext
	}

	return func(ctx context.Context, network, address string) (net.Conn, error) {
		ctx, cancel := withTimeout(ctx, d)
		defer cancel()
		conn, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}

		named := config.Clone()
		if named.ServerName == "" {
			named.ServerName, _, _ = net.SplitHostPort(address) // without a name, the handshake fails
		}
		secured := tls.Client(conn, named)
		if err := secured.HandshakeContext(ctx); err != nil {
			conn.Close()
			return nil, err
		}
		return secured, nil
	}
}

// checkAddress returns the error of d's Control function, wrapped as d would wrap it.
func checkAddress(d *net.Dialer, network, address string) error {
	if d.Control == nil {
		return nil
	}
	if err := d.Control(network, address, nil); err != nil {
		return &net.OpError{Op: "dial", Net: network, Err: err}
	}
	return nil
}

func withTimeout(ctx context.Context, d *net.Dialer) (context.Context, context.CancelFunc) {
	if d.Timeout == 0 {
		return ctx, func() {}
	}
	return context.WithTimeout(ctx, d.Timeout)
}
