package uplink

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"
)

// clockTolerance is the largest difference from the hub's clock that causes no warning.
const clockTolerance = time.Minute

// hubClock estimates the hub's time. A board without a battery starts in 1970, and a site's firewall
// may block NTP. By such a clock no certificate is valid yet, and every token has already expired.
//
// The estimate comes from the Date header of the hub's responses, which TLS has authenticated, and
// advances with the monotonic clock. The first handshake has no estimate to rely on:
//
//   - A certificate that is not valid yet by the gateway's clock is verified as of the time when it
//     became valid. The chain and the host name are always verified. The price is that a gateway
//     whose clock is behind cannot notice that a certificate has expired in the meantime.
//   - A certificate that has expired by the gateway's clock is rejected. A clock that runs ahead
//     cannot be told from a certificate that really has expired.
//
// The gateway never sets the system clock.
type hubClock struct {
	local func() time.Time

	mu      sync.Mutex // guards the following
	hub     time.Time  // zero until the hub has responded
	learned time.Time  // monotonic reading taken together with hub
}

// now returns the hub's time if that is known, and otherwise the gateway's time.
func (k *hubClock) now() (t time.Time, known bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.hub.IsZero() {
		return k.local(), false
	}
	return k.hub.Add(time.Since(k.learned)), true
}

func (k *hubClock) learn(r *http.Response) {
	date, err := http.ParseTime(r.Header.Get("Date"))
	if err != nil {
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.hub, k.learned = date.Add(time.Second/2), time.Now() // the header is rounded down to a second
}

// offset returns how far the gateway's clock is ahead of the hub's clock.
func (k *hubClock) offset() (ahead time.Duration, known bool) {
	hub, known := k.now()
	if !known {
		return 0, false
	}
	return k.local().Sub(hub).Round(time.Second), true
}

// warning describes a wrong clock and the remedy, or returns "".
func (k *hubClock) warning() string {
	hub, known := k.now()
	local := k.local()
	if !known || local.Sub(hub).Abs() <= clockTolerance {
		return ""
	}
	return fmt.Sprintf("the gateway's clock shows %s, but the hub's clock shows %s; synchronize the gateway's clock, for example with timedatectl set-ntp true",
		local.UTC().Format(time.RFC3339), hub.UTC().Format(time.RFC3339))
}

// HubTime returns the hub's current time, to about a second. Until the hub has responded once, it
// returns the gateway's time and false.
func (c *Client) HubTime() (t time.Time, known bool) { return c.clock.now() }

// verifyPeer verifies the certificate of the hub, or of a proxy with an https URL.
func (c *Client) verifyPeer(state tls.ConnectionState) error {
	chain := state.PeerCertificates
	if len(chain) == 0 {
		return errors.New("the server sent no certificate during the TLS handshake")
	}
	options := x509.VerifyOptions{Roots: c.o.RootCAs, DNSName: c.host, Intermediates: x509.NewCertPool()}
	if state.ServerName != "" && !strings.EqualFold(state.ServerName, strings.TrimSuffix(c.host, ".")) { // the proxy, which --hub-ca does not cover
		options.Roots, options.DNSName = nil, state.ServerName
	}
	now, known := c.clock.now()
	options.CurrentTime = now
	for _, cert := range chain[1:] {
		options.Intermediates.AddCert(cert)
	}
	for _, cert := range chain {
		if cert.NotBefore.After(options.CurrentTime) {
			options.CurrentTime = cert.NotBefore
		}
	}
	_, err := chain[0].Verify(options)
	if local := c.o.Now(); err != nil && known {
		// The estimate is wrong if the hub's clock has been corrected since the last connection.
		options.CurrentTime = local
		if _, second := chain[0].Verify(options); second == nil {
			return nil
		}
	}
	return err
}
