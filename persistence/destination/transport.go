package destination

import (
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"syscall"
	"time"

	"github.com/gemello/gemello/internal/sockets"
)

// NewTransport returns the HTTP transport for an object store. A nil network is the machine's.
func NewTransport(network sockets.Network) *http.Transport {
	t := http.DefaultTransport.(*http.Transport).Clone()
	t.DialContext = sockets.Dialer(network, &net.Dialer{Timeout: 10 * time.Second, Control: func(_, address string, _ syscall.RawConn) error {
		return checkAddress(address)
	}})
	t.ResponseHeaderTimeout = time.Minute
	t.MaxIdleConnsPerHost = 16 // a query reads with all cores
	return t
}

// checkAddress refuses the addresses at which clouds serve the credentials of a machine. Private
// addresses are allowed, because object stores often have them.
func checkAddress(address string) error {
	a, err := netip.ParseAddrPort(address)
	if err != nil {
		return err
	}
	if ip := a.Addr().Unmap(); ip.IsLinkLocalUnicast() || ip == netip.MustParseAddr("fd00:ec2::254") {
		return fmt.Errorf("%s is a link-local or metadata address; use the address of the storage service", ip)
	}
	return nil
}
