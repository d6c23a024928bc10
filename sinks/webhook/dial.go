package webhook

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"syscall"
	"time"

	"github.com/gemello/gemello/internal/sockets"
)

// dialTimeout bounds one attempt to connect, and a TLS handshake.
const dialTimeout = 10 * time.Second

// dialer connects to receivers. HTTPS connections use the proxy of HTTPS_PROXY and NO_PROXY.
//
// Unless private addresses are allowed, a connection leads only to an address that the node has
// found to be public. http.Transport's own proxy support cannot promise that, because it gives the
// proxy the receiver's name. The proxy could resolve that name to a private address, even if the
// node has just seen a public address. So the dialer resolves the name, and asks the proxy for a
// tunnel to the checked address. The proxy itself may be private, because the operator chose it.
type dialer struct {
	private bool
	network sockets.Network
	direct  sockets.DialFunc
	tls     *tls.Config
	proxy   func(*http.Request) (*url.URL, error)
	lookup  func(ctx context.Context, network, host string) ([]netip.Addr, error)
}

func newDialer(o Options) *dialer {
	direct := &net.Dialer{Timeout: dialTimeout}
	if !o.Private {
		direct.Control = OnlyPublic
	}

	return &dialer{
		private: o.Private, network: o.Network, direct: sockets.Dialer(o.Network, direct), tls: cmp.Or(o.TLS, &tls.Config{MinVersion: tls.VersionTLS12}),
		proxy: http.ProxyFromEnvironment, lookup: net.DefaultResolver.LookupNetIP,
	}
}

// OnlyPublic is a Control function for a net.Dialer, which sees the address that a name stands for.
// It returns ErrAddress unless that address is public.
func OnlyPublic(_, address string, _ syscall.RawConn) error {
	at, err := netip.ParseAddrPort(address)
	if err != nil || !Public(at.Addr()) {
		return ErrAddress
	}
	return nil
}

// dialTLS connects to an HTTPS receiver and completes the handshake.
func (d *dialer) dialTLS(ctx context.Context, network, address string) (net.Conn, error) {
	receiver := &url.URL{Scheme: "https", Host: address}
	proxy, err := d.proxy(&http.Request{URL: receiver})
	var conn net.Conn
	switch {
	case err != nil || proxy != nil && proxy.Scheme != "http" && proxy.Scheme != "https":
		err = errors.New("HTTPS_PROXY must have the form http://HOST:PORT or https://HOST:PORT; correct it, or add the webhook's host to NO_PROXY")
	case proxy == nil:
		conn, err = d.direct(ctx, network, address)
	case d.private:
		conn, err = d.tunnel(ctx, proxy, address)
	default:
		conn, err = d.publicTunnel(ctx, proxy, receiver)
	}
	if err != nil {
		return nil, err
	}
	config := d.tls.Clone()
	config.ServerName, config.NextProtos = cmp.Or(config.ServerName, receiver.Hostname()), []string{"h2", "http/1.1"}
	secured := tls.Client(conn, config)
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	if err := secured.HandshakeContext(ctx); err != nil {
		conn.Close()
		return nil, err
	}
	return secured, nil
}

// publicTunnel opens a tunnel to the first public address of a receiver that the proxy can reach.
func (d *dialer) publicTunnel(ctx context.Context, proxy, receiver *url.URL) (net.Conn, error) {
	const remedy = "to let the proxy resolve names and decide which hosts are allowed, set routing.private_webhooks: true"
	ctx, cancel := context.WithTimeout(ctx, 3*dialTimeout)
	defer cancel()
	addresses, err := d.lookup(ctx, "ip", receiver.Hostname())
	if err != nil {
		return nil, fmt.Errorf("cannot check that the webhook's address is public: %w; %s", err, remedy)
	}
	if addresses = slices.DeleteFunc(addresses, func(a netip.Addr) bool { return !Public(a) }); len(addresses) == 0 {
		return nil, ErrAddress
	}
	for _, a := range addresses {
		var conn net.Conn
		if conn, err = d.tunnel(ctx, proxy, net.JoinHostPort(a.Unmap().WithZone("").String(), receiver.Port())); err == nil {
			return conn, nil
		}
	}
	if errors.Is(err, errForbidden) {
		err = fmt.Errorf("%w; %s", err, remedy)
	}
	return nil, err
}

// tunnel returns a connection to target through a proxy.
func (d *dialer) tunnel(ctx context.Context, proxy *url.URL, target string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	dial, port := sockets.Dialer(d.network, &net.Dialer{}), "80"
	if proxy.Scheme == "https" {
		dial, port = sockets.TLSDialer(d.network, &net.Dialer{}, d.tls), "443"
	}
	conn, err := dial(ctx, "tcp", net.JoinHostPort(proxy.Hostname(), cmp.Or(proxy.Port(), port)))
	if err != nil {
		return nil, fmt.Errorf("cannot connect to the proxy in HTTPS_PROXY: %w", err)
	}
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	if err = requestTunnel(conn, proxy.User, target); !stop() {
		err = ctx.Err()
	}
	if err != nil {
		conn.Close()
		return nil, fmt.Errorf("the proxy %s (HTTPS_PROXY) did not connect to %s: %w", proxy.Host, target, err)
	}
	return conn, nil
}

// errForbidden is the usual response of a proxy that allows only a list of host names.
var errForbidden = errors.New("403 Forbidden")

// requestTunnel sends CONNECT and reads the response. Its error does not quote the proxy, which
// could repeat the password.
func requestTunnel(conn net.Conn, user *url.Userinfo, target string) error {
	req := &http.Request{Method: http.MethodConnect, URL: &url.URL{Opaque: target}, Host: target, Header: http.Header{"User-Agent": {"gemello"}}}
	if user != nil {
		password, _ := user.Password()
		req.Header.Set("Proxy-Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(user.Username()+":"+password)))
	}
	if err := req.Write(conn); err != nil {
		return err
	}
	// The buffer takes nothing from the tunnel, because a TLS server waits for the client to begin.
	resp, err := http.ReadResponse(bufio.NewReader(io.LimitReader(conn, maxAnswer)), req) //nolint:bodyclose // the body is the tunnel
	switch {
	case err != nil:
		return errors.New("no valid HTTP response")
	case resp.StatusCode == http.StatusForbidden:
		return errForbidden
	case resp.StatusCode/100 != 2:
		return fmt.Errorf("%d %s", resp.StatusCode, http.StatusText(resp.StatusCode))
	}
	return nil
}

func (d *dialer) transport() *http.Transport {
	return &http.Transport{
		DialContext: d.direct, DialTLSContext: d.dialTLS, ForceAttemptHTTP2: true,
		MaxIdleConnsPerHost: maxConnections, IdleConnTimeout: time.Minute,
		MaxResponseHeaderBytes: 64 << 10,
	}
}
