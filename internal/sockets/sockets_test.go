package sockets

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// dialOnly is a network that can only dial.
type dialOnly struct {
	Network
	dial DialFunc
}

func (n dialOnly) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	return n.dial(ctx, network, address)
}

// pipeTo is a connection in memory that claims a peer.
type pipeTo struct {
	net.Conn
	peer string
}

func (c pipeTo) RemoteAddr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(c.peer))
}

func TestControlGuardsAnotherNetwork(t *testing.T) {
	const allowed, banned = "192.0.2.1:80", "192.0.2.2:80"
	errBanned := errors.New("banned")
	guarded := &net.Dialer{Control: func(_, address string, _ syscall.RawConn) error {
		if address == banned {
			return errBanned
		}
		return nil
	}}

	for _, c := range []struct {
		address, peer string
		want          error
		dials         bool
	}{
		{allowed, allowed, nil, true},
		{"allowed.test:80", allowed, nil, true},
		{banned, banned, errBanned, false},
		{"banned.test:80", banned, errBanned, true},
	} {
		near, far := net.Pipe()
		dialed := false
		n := dialOnly{dial: func(context.Context, string, string) (net.Conn, error) {
			dialed = true
			return pipeTo{near, c.peer}, nil
		}}

		_, err := Dialer(n, guarded)(t.Context(), "tcp", c.address)
		if !errors.Is(err, c.want) || dialed != c.dials {
			t.Errorf("%s: got %v, and dialed is %v", c.address, err, dialed)
		}
		if closed := errors.Is(far.SetDeadline(time.Time{}), io.ErrClosedPipe); closed != (dialed && err != nil) {
			t.Errorf("%s: closed is %v", c.address, closed)
		}
	}
}

func TestTimeoutIncludesTheHandshake(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		silent := dialOnly{dial: func(context.Context, string, string) (net.Conn, error) {
			near, _ := net.Pipe()
			return near, nil
		}}

		began := time.Now()
		_, err := TLSDialer(silent, &net.Dialer{Timeout: time.Minute}, &tls.Config{})(t.Context(), "tcp", "silent.test:443")
		if !errors.Is(err, context.DeadlineExceeded) || time.Since(began) != time.Minute {
			t.Errorf("got %v after %v", err, time.Since(began))
		}
	})
}

func TestTLSChecksTheNameThatWasDialed(t *testing.T) {
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	toServer := dialOnly{dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return OrMachine(nil).DialContext(ctx, network, server.Listener.Addr().String())
	}}
	dial := TLSDialer(toServer, &net.Dialer{}, server.Client().Transport.(*http.Transport).TLSClientConfig)

	for address, valid := range map[string]bool{"example.com:443": true, "other.test:443": false} {
		conn, err := dial(t.Context(), "tcp", address)
		if (err == nil) != valid {
			t.Errorf("%s: %v", address, err)
		}
		if err == nil {
			conn.Close()
		}
	}
}
