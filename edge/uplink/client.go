package uplink

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/pause"
)

// stableAfter is how long a connection must last to reset the back-off. Two gateways with the same
// connection string replace each other's connection, and must not do so in a tight loop.
const stableAfter = 5 * time.Second

// Client connects a gateway to its hub. Its methods are safe for concurrent use.
type Client struct {
	o       Options
	host    string // of the hub, without a port
	origin  string // https://HOST:PORT
	clock   *hubClock
	metrics *metrics
	// The WebSocket has a separate client, so that a reconnect never waits behind stalled requests.
	sockets, requests *http.Client
	downloads         *http.Client // for update images, which would block other requests for a long time
	logged            Cause        // of the last failed attempt that was logged; used only by Run

	mu      sync.Mutex // guards the following
	conn    *Conn
	changed chan struct{} // closed and replaced when conn changes
	since   time.Time
	err     error
	ever    bool // a connection has been established
}

// New returns a Client that connects once Run is called.
func New(o Options) *Client {
	o.ensureDefaults()
	host, port := SplitHost(o.Connection.HostName)
	c := &Client{o: o, host: host, origin: "https://" + net.JoinHostPort(host, port), clock: &hubClock{local: o.Now},
		metrics: newMetrics(o.Registerer), changed: make(chan struct{}), since: o.Now()}
	c.sockets, c.requests = c.newHTTPClient(4), c.newHTTPClient(4)
	c.downloads = c.newHTTPClient(0) // updates.max_downloads limits the downloads
	return c
}

func (c *Client) newHTTPClient(maxConns int) *http.Client {
	return &http.Client{
		// A redirect could lead the token to another host.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport: &http.Transport{
			Proxy: c.o.Proxy, OnProxyConnectResponse: proxyRefusal, DialContext: c.dial,
			TLSHandshakeTimeout: min(15*time.Second, c.o.silence()), ResponseHeaderTimeout: 2 * time.Minute,
			IdleConnTimeout: time.Minute, MaxIdleConnsPerHost: 1, MaxConnsPerHost: maxConns,
			// VerifyConnection performs the standard verification, but at a time that it chooses.
			TLSClientConfig: &tls.Config{MinVersion: tls.VersionTLS12, InsecureSkipVerify: true, VerifyConnection: c.verifyPeer},
		},
	}
}

// Run keeps the gateway connected until ctx ends, and then returns nil. It returns an error that
// wraps ErrNotEdge if the hub reports, before the first connection, that the device is not an edge
// device. Run retries after all other errors, and [Client.Status] shows them.
func (c *Client) Run(ctx context.Context) error {
	defer c.requests.CloseIdleConnections()
	defer c.downloads.CloseIdleConnections()
	defer c.sockets.CloseIdleConnections()
	retry := pause.Backoff{First: c.o.MinBackoff, Max: c.o.MaxBackoff}
	for {
		conn, err := c.connect(ctx)
		if err == nil {
			began := time.Now()
			c.setConnected(conn)
			if err = conn.serve(ctx); time.Since(began) >= stableAfter {
				retry.Reset()
			}
			c.requests.CloseIdleConnections() // they took the same path as the lost connection
			c.downloads.CloseIdleConnections()
		}
		if fatal := c.setOffline(err, ctx.Err() != nil); fatal != nil || ctx.Err() != nil {
			return fatal
		}
		if !retry.Wait(ctx) {
			return nil
		}
	}
}

func (c *Client) setConnected(conn *Conn) {
	c.mu.Lock()
	c.conn, c.err, c.ever, c.since = conn, nil, true, c.o.Now()
	close(c.changed)
	c.changed = make(chan struct{})
	c.mu.Unlock()
	c.metrics.connected.Set(1)
	c.metrics.connects.Inc()
	c.o.Logger.Info("connected to the hub", "hub", c.o.Connection.HostName, "device", c.DeviceID())
	if warning := c.clock.warning(); warning != "" {
		c.o.Logger.Warn(warning)
	}
}

// setOffline records why there is no connection. It returns an error if Run must give up.
func (c *Client) setOffline(err error, stopping bool) error {
	c.mu.Lock()
	lost, ever := c.conn != nil, c.ever
	c.conn, c.err = nil, err
	if lost {
		c.since = c.o.Now()
	}
	c.mu.Unlock()
	c.metrics.connected.Set(0)
	if stopping {
		return nil
	}
	cause, remedy := c.explain(err)
	c.metrics.failures.WithLabelValues(string(cause)).Inc()
	if cause == CauseNotEdge && !ever {
		return &explainedError{err, remedy}
	}
	// An outage can last for weeks, so only a new cause is logged.
	if lost {
		c.logged = ""
		c.o.Logger.Warn("lost the connection to the hub; reconnecting", "hub", c.o.Connection.HostName, "err", err)
	} else if c.logged != cause {
		c.logged = cause
		c.o.Logger.Warn("waiting for the hub: cannot connect yet", "hub", c.o.Connection.HostName, "err", err, "remedy", remedy)
	}
	return nil
}

// DeviceID returns the ID of the edge device.
func (c *Client) DeviceID() string { return c.o.Connection.DeviceID }

// Current returns the connection to the hub, or nil while the gateway is offline.
func (c *Client) Current() *Conn {
	conn, _ := c.current()
	return conn
}

func (c *Client) current() (*Conn, <-chan struct{}) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.conn != nil && c.conn.Err() != nil {
		return nil, c.changed
	}
	return c.conn, c.changed
}

// Await returns the connection to the hub as soon as there is one. Its only error is that of ctx.
func (c *Client) Await(ctx context.Context) (*Conn, error) {
	for ctx.Err() == nil {
		conn, changed := c.current()
		if conn != nil {
			return conn, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
	return nil, ctx.Err()
}

// audience is the resource of the gateway's tokens.
func (c *Client) audience() string {
	return c.o.Connection.HostName + "/devices/" + url.PathEscape(c.DeviceID())
}

func (c *Client) token() string {
	now, _ := c.clock.now()
	return credential.Sign(c.o.Connection.HostName+"/devices/"+c.DeviceID(), now.Add(c.o.TokenLifetime), c.o.Connection.Key, "")
}

// dial opens a TCP connection whose bytes are counted.
func (c *Client) dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := c.o.Dial(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return &countedConn{conn, c.metrics}, nil
}

// explainedError adds the remedy to an error.
type explainedError struct {
	err    error
	remedy string
}

func (e *explainedError) Error() string { return e.err.Error() + "; " + e.remedy }
func (e *explainedError) Unwrap() error { return e.err }

// errProxy reports that the proxy did not open a tunnel to the hub.
var errProxy = errors.New("the proxy refused the connection")

func proxyRefusal(_ context.Context, _ *url.URL, _ *http.Request, r *http.Response) error {
	if r.StatusCode != http.StatusOK {
		return &explainedError{errProxy, "its response was " + r.Status}
	}
	return nil
}
