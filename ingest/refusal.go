package ingest

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
)

// Refusal is a sign-in that was refused.
type Refusal struct {
	Listener string // "mqtts", "mqtt" or "https", where WebSockets arrive, too
	Client   string // DEVICE or DEVICE/MODULE as it said, safe to show; "" if it didn't get that far
	Remote   netip.AddrPort
	Cause    string // one of few words
	Err      error
}

// ErrDisconnected is wrapped by a Refusal that ended the connection of an admitted device.
var ErrDisconnected = errors.New("disconnected")

// ErrNamesOther must be wrapped by a Refusal whose text can name a device other than the client, such as
// the client's gateway. Users who are limited to a group of devices do not see that text.
var ErrNamesOther = errors.New("the reason names another device")

// NamingOther returns an error that has the text of err, and wraps both err and [ErrNamesOther].
func NamingOther(err error) error { return fmt.Errorf("%w%.0w", err, ErrNamesOther) }

// AddrPort returns the address of a peer, zero if it has none that can be read.
func AddrPort(a net.Addr) netip.AddrPort {
	if t, ok := a.(*net.TCPAddr); ok {
		return t.AddrPort()
	}
	ap, err := netip.ParseAddrPort(a.String())
	if err != nil {
		return netip.AddrPort{}
	}
	return ap
}

// Neighborhood returns the addresses that count as one when failed sign-ins are limited: an IPv4 address,
// or the /64 of an IPv6 address, which is what one customer has. It is invalid for an invalid address.
func Neighborhood(a netip.Addr) netip.Prefix {
	a = a.Unmap()
	network, _ := a.Prefix(min(a.BitLen(), 64)) // the length fits the address
	return network
}
