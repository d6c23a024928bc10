package uplink

import (
	"crypto/x509"
	"errors"
	"net"
	"time"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/shellword"
)

// Cause classifies why a gateway is not connected. It is also a metric label.
type Cause string

// The causes.
const (
	CauseUnreachable Cause = "unreachable"  // no answer from the hub, or the connection was lost
	CauseProxy       Cause = "proxy"        // the proxy is unreachable or refuses the tunnel
	CauseCertificate Cause = "certificate"  // the hub's certificate is not trusted
	CauseClock       Cause = "clock"        // the hub's certificate has expired by the gateway's clock
	CauseRefused     Cause = "unauthorized" // the hub rejects the token
	CauseNotEdge     Cause = "not_edge"     // the device is not an edge device
	CauseOldHub      Cause = "old_hub"      // the hub does not support gateways
	CauseReplaced    Cause = "replaced"     // another client has connected as the same device
)

// Status describes the uplink at one moment.
type Status struct {
	Hub       string    `json:"hub"` // the HostName of the connection string
	DeviceID  string    `json:"deviceId"`
	Connected bool      `json:"connected"`
	Since     time.Time `json:"since"` // when Connected last changed, by the gateway's clock
	Sessions  int       `json:"sessions"`

	// The following are set while the gateway is offline, once an attempt has failed.
	Err    error  `json:"-"`
	Error  string `json:"error,omitempty"`
	Cause  Cause  `json:"cause,omitempty"`
	Remedy string `json:"remedy,omitempty"`

	// ClockOffset is how far the gateway's clock is ahead of the hub's clock, if ClockKnown is set.
	ClockOffset time.Duration `json:"clockOffset"`
	ClockKnown  bool          `json:"clockKnown"`
	// ClockWarning describes a large offset and its remedy.
	ClockWarning string `json:"clockWarning,omitempty"`

	// Bytes on all TCP connections to the hub since the start, including TLS.
	BytesSent     int64 `json:"bytesSent"`
	BytesReceived int64 `json:"bytesReceived"`
}

// Status returns the current state of the uplink.
func (c *Client) Status() Status {
	s := Status{Hub: c.o.Connection.HostName, DeviceID: c.DeviceID(), Sessions: int(c.metrics.sessions.Load()),
		BytesSent: c.metrics.sent.Load(), BytesReceived: c.metrics.received.Load(), ClockWarning: c.clock.warning()}
	s.ClockOffset, s.ClockKnown = c.clock.offset()
	c.mu.Lock()
	s.Connected, s.Since, s.Err = c.conn != nil, c.since, c.err
	c.mu.Unlock()
	if s.Err != nil {
		s.Error = s.Err.Error()
		s.Cause, s.Remedy = c.explain(s.Err)
	}
	return s
}

// explain returns the cause and the remedy of a connection error.
func (c *Client) explain(err error) (Cause, string) {
	var (
		invalid   x509.CertificateInvalidError
		authority x509.UnknownAuthorityError
		roots     x509.SystemRootsError
		hostname  x509.HostnameError
		dns       *net.DNSError
		op        *net.OpError
	)
	id := c.DeviceID()
	switch {
	case err == nil:
		return "", ""
	case errors.Is(err, ErrNotEdge):
		return CauseNotEdge, "create an edge device on the hub with gemello device create ID --edge, and use its connection string"
	case errors.Is(err, errOldHub):
		return CauseOldHub, "upgrade all nodes of the hub to the gateway's version"
	case errors.Is(err, ErrTakenOver):
		return CauseReplaced, "stop the other gateway or client that uses the connection string of " + id
	case errors.Is(err, ingest.ErrUnauthorized):
		return CauseRefused, "check on the hub that " + id + " exists and is enabled, and compare the connection string with " + shellword.Gemello("connection-string", "--device", id).String()
	case errors.Is(err, errProxy), errors.As(err, &op) && op.Op == "proxyconnect":
		return CauseProxy, "check HTTPS_PROXY, that the proxy allows CONNECT to the hub's host and port, and that the hub is running"
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return CauseClock, "the gateway's clock shows " + c.o.Now().UTC().Format(time.RFC3339) + ": if that is wrong, set the clock; otherwise renew the hub's certificate"
	case errors.As(err, &authority), errors.As(err, &roots), errors.As(err, &invalid):
		return CauseCertificate, "copy the hub's CA certificate to the gateway (gemello trust on the hub shows the file), and pass it with --hub-ca"
	case errors.As(err, &hostname):
		return CauseCertificate, "use a HostName in the connection string that is listed in the hub's hostnames setting"
	case errors.As(err, &dns):
		return CauseUnreachable, "check the HostName in the connection string, and the gateway's DNS settings"
	}
	return CauseUnreachable, "check that the hub is running and that the gateway can reach " + c.origin + "; set HTTPS_PROXY if the site needs a proxy"
}
