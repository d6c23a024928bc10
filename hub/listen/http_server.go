package listen

import (
	"context"
	"crypto/tls"
	"io"
	stdlog "log"
	"net"
	"net/http"
	"time"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/memory"
	"github.com/gemello/gemello/internal/connlimit"
	"github.com/gemello/gemello/internal/share"
)

// discardLog takes what net/http has to say of clients that break off.
var discardLog = stdlog.New(io.Discard, "", 0) //nolint:forbidigo // net/http takes no other kind

// HTTPPort holds the limits that all sockets of one HTTP listener share.
//
// A request passes these limits in order:
//
//  1. Its connection takes a place from a [connlimit.Limiter], which replaces idle connections.
//  2. The TLS handshake and the headers are measured while they arrive. Unusually large ones are
//     charged to the client's address.
//  3. The request has short deadlines until its handler calls [connlimit.Identify].
//  4. From then on, the request counts toward its caller's share of the requests in progress.
//
// Requests in step 4 may take as long as they need, but can hold only three quarters of the
// connections, plus a few for admins. The other connections can be replaced, so a new caller
// always gets far enough to show its credentials.
type HTTPPort struct {
	connections  *connlimit.Limiter
	handshakes   *share.Pool
	headers      *share.Pool
	requests     *share.Pool
	bodyPatience time.Duration
	properties   bool // requests may carry message properties and blob metadata as headers
	servesCRLs   bool // see plainRequest
}

// newHTTPPort returns the limits of the listener https, admin or metrics.
func (b *binder) newHTTPPort(name string, connections int) *HTTPPort {
	b.openPools()
	p := &HTTPPort{
		connections: connlimit.New(connections, nil).Report(b.Pools, name+"-connections", "connections to the "+name+" listener"),
		handshakes:  b.handshakes, headers: b.headers, bodyPatience: bodyPatience, properties: name == "https", servesCRLs: name == "https",
	}
	requests := share.Options{Name: name + "-requests", What: "requests in progress on the " + name + " listener", Size: int64(connections - connections/4)}
	if name == "admin" {
		p.bodyPatience, requests.Reserved = adminBodyPatience, int64(max(connections/8, 1))
	}
	if name != "metrics" { // nobody signs in there
		p.requests = b.Pools.New(requests)
	}
	return p
}

// openPools creates the pools that all listeners share, unless they exist.
func (b *binder) openPools() {
	if b.headers == nil {
		b.handshakes = connlimit.NewHandshakePool(b.Pools)
		b.headers = b.Pools.New(share.Options{Name: "request-headers", What: "large request headers", Bytes: true, Size: 16 << 20, Largest: 1 << 20})
		b.scrapes = b.Pools.New(share.Options{Name: "metrics-requests", What: "requests for /metrics", Size: 4, Reserved: 1, Waiting: 32})
	}
}

// httpConnections returns limits.http_connections. A connection can hold about 100 KiB, so the
// default is lowered on a small node, to perMiB connections for each MiB of its memory.
func httpConnections(c *config.Config, perMiB int64) int {
	if c.Origin["limits.http_connections"] != "" {
		return c.Limits.HTTPConnections
	}
	total, _ := memory.Total(c)
	return int(min(int64(c.Limits.HTTPConnections), max(total>>20, 128)*perMiB))
}

// connKey is where a request's context holds its *httpConn.
type connKey struct{}

// NewServer returns a server for the sockets that [HTTPPort.Listener] has wrapped.
func (p *HTTPPort) NewServer(h http.Handler) *http.Server {
	return &http.Server{
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			r.Context().Value(connKey{}).(*httpConn).serve(h, w, r)
		}),
		ConnContext: func(ctx context.Context, nc net.Conn) context.Context {
			c := httpConnOf(nc)
			return connlimit.WithIdentify(context.WithValue(ctx, connKey{}, c), c.identify)
		},
		ConnState:         func(nc net.Conn, state http.ConnState) { httpConnOf(nc).changeState(state) },
		ReadHeaderTimeout: strangerPatience, IdleTimeout: 5 * time.Minute, MaxHeaderBytes: maxHeaderBytes, ErrorLog: discardLog,
		DisableGeneralOptionsHandler: true, // it would read a body without any deadline
	}
}

// Listener wraps a socket of the port for [HTTPPort.NewServer]. If secure is not nil, the listener
// speaks TLS, and reports failed handshakes to refused, which may be nil.
func (p *HTTPPort) Listener(socket net.Listener, secure *tls.Config, refused func(net.Addr, error)) net.Listener {
	if secure != nil {
		secure = secure.Clone()
		secure.NextProtos = []string{"http/1.1"}
	}
	return httpListener{socket, p, secure, refused}
}

type httpListener struct {
	net.Listener
	port    *HTTPPort
	secure  *tls.Config
	refused func(net.Addr, error)
}

func (l httpListener) Accept() (net.Conn, error) {
	nc, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	c := &httpConn{Conn: nc, port: l.port, place: connlimit.Of(nc)}
	if l.secure == nil {
		return c, nil
	}
	c.secure = newSecureConn(c.place, l.secure, l.port.handshakes, l.refused)
	c.secure.mayBePlain = l.port.servesCRLs
	c.Conn, c.lenient = c.secure, newLenientConn(c)
	return c.lenient, nil
}

func httpConnOf(nc net.Conn) *httpConn {
	if c, ok := nc.(*lenientConn); ok {
		return c.httpConn
	}
	return nc.(*httpConn)
}
