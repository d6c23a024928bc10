package ingest

import (
	"errors"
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
