package uplink

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
)

// Options configure a Client. Only Connection is required, and it must pass [Check].
type Options struct {
	// Connection is the edge device's connection string. Its host name may have a port; the default
	// is 443.
	Connection credential.ConnectionString
	// RootCAs verify the hub's certificate; nil uses the system's CAs.
	RootCAs *x509.CertPool
	// Proxy chooses the proxy for a request; nil uses HTTPS_PROXY and NO_PROXY.
	Proxy func(*http.Request) (*url.URL, error)
	// Dial opens a TCP connection to the hub or the proxy; nil uses a net.Dialer.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)

	// KeepAlive is the interval at which the hub is asked to send a heartbeat. The connection counts
	// as lost after twice this interval plus 5 seconds of silence. Default 20 s.
	KeepAlive time.Duration
	// TokenLifetime is the validity of a token, which is renewed halfway through. Default 1 h.
	TokenLifetime time.Duration
	// MinBackoff and MaxBackoff bound the pause before a reconnect. Defaults 250 ms and 30 s.
	MinBackoff, MaxBackoff time.Duration

	Now        func() time.Time      // the gateway's wall clock; nil is time.Now
	Logger     *slog.Logger          // nil discards
	Registerer prometheus.Registerer // nil registers nothing
}

func (o *Options) ensureDefaults() {
	for _, d := range []struct {
		value    *time.Duration
		fallback time.Duration
	}{{&o.KeepAlive, 20 * time.Second}, {&o.TokenLifetime, time.Hour}, {&o.MinBackoff, 250 * time.Millisecond}, {&o.MaxBackoff, 30 * time.Second}} {
		if *d.value <= 0 {
			*d.value = d.fallback
		}
	}
	if o.Proxy == nil {
		o.Proxy = http.ProxyFromEnvironment
	}
	if o.Dial == nil {
		// TCP keep-alive probes would only repeat the AMQP heartbeats on a metered link.
		o.Dial = (&net.Dialer{Timeout: 15 * time.Second, KeepAlive: -1}).DialContext
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
}

// silence is how long the hub may send nothing before the connection counts as lost.
func (o *Options) silence() time.Duration { return 2*o.KeepAlive + 5*time.Second }

// Check returns an error if a gateway cannot use the connection string.
func Check(c credential.ConnectionString) error {
	const remedy = "use the output of gemello connection-string --device ID for a device that was created with --edge"
	switch {
	case c.DeviceID == "" || c.KeyName != "":
		return errors.New("the connection string belongs to a shared access policy, not to a device; " + remedy)
	case c.ModuleID != "":
		return errors.New("the connection string belongs to a module, not to a device; " + remedy)
	case c.Key.IsZero():
		return errors.New("the connection string has no SharedAccessKey, which a gateway needs to sign its tokens; " + remedy)
	case c.Gateway != "":
		return errors.New("the connection string has a GatewayHostName, but a gateway cannot connect through another gateway; remove GatewayHostName")
	}
	if err := device.ValidID(c.DeviceID); err != nil {
		return fmt.Errorf("the connection string has an invalid DeviceId: %w", err)
	}
	host, port := SplitHost(c.HostName)
	number, err := strconv.ParseUint(port, 10, 16)
	if err != nil || number == 0 || host == "" || strings.ContainsAny(host, "/?#@ \t\r\n") {
		return fmt.Errorf("the connection string has the invalid HostName %.100q; use HOST or HOST:PORT", c.HostName)
	}
	return nil
}

// SplitHost returns the host and the port of a connection string's HostName. The port defaults to
// 443.
func SplitHost(hostName string) (host, port string) {
	if host, port, err := net.SplitHostPort(hostName); err == nil {
		return host, port
	}
	return strings.Trim(hostName, "[]"), "443"
}
