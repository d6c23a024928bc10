package hub

import (
	"crypto/sha256"
	"crypto/tls"
	"fmt"
	"path/filepath"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/internal/pki/pkitest"
)

func TestNodesWithOneHubKeyResumeSessionsAndStillCheckCertificates(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	var self *pkitest.Signer
	ca := self.Sign(t, "devices", true)
	leaf := ca.Sign(t, "d", false)
	cas, revoked := filepath.Join(t.TempDir(), "cas.pem"), filepath.Join(t.TempDir(), "revoked")
	pkitest.WriteFile(t, cas, ca.PEM())
	pkitest.WriteFile(t, revoked, fmt.Sprintf("%x\n", sha256.Sum256(leaf.Cert.Raw)))
	start := func(change func(*config.Config)) *wiretest.Client {
		n := newWireNode(t, change, func(c *config.Config) { c.TLS.DeviceCA = cas })
		n.Create(device.Ref{Device: "d"}, `{"type":"certificateAuthority"}`)
		return n
	}
	var key string
	first := start(func(c *config.Config) { key = filepath.Join(c.Data, "hub.key") })
	for _, tt := range []struct {
		name    string
		node    *wiretest.Client
		socket  string
		resumed bool
		code    byte
	}{
		{"the same listener", first, "", true, 0},
		{"another listener", first, wiretest.SocketTarget, false, 0},
		{"a node that has revoked the certificate", start(func(c *config.Config) { c.Secrets.KeyFile, c.TLS.DeviceRevoked = key, revoked }), "", true, 5},
		{"a node with local tickets", start(func(c *config.Config) { c.Secrets.KeyFile, c.TLS.LocalTickets = key, true }), "", false, 0},
		{"another hub key", start(func(*config.Config) {}), "", false, 0},
	} {
		for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
			hello := wiretest.Hello{ID: "d", Password: wiretest.None, TLS: &tls.Config{
				InsecureSkipVerify: true, ServerName: "hub", MaxVersion: version,
				Certificates: []tls.Certificate{*leaf.Shown()}, ClientSessionCache: tls.NewLRUClientSessionCache(1),
			}}
			first.Connect(hello)
			hello.Socket = tt.socket
			if c := tt.node.Answered(hello); c.State.DidResume != tt.resumed || c.Code != tt.code {
				t.Errorf("%s, %s: resumed is %t, CONNACK %d", tt.name, tls.VersionName(version), c.State.DidResume, c.Code)
			}
		}
	}
}

// The Node.js SDK retries after this CONNACK, but gives up if its first handshake is closed.
func TestDevicesOverTheConnectionRateGetServerUnavailable(t *testing.T) {
	t.Parallel()
	n := newWireNode(t, func(c *config.Config) { c.Throttle.Connections = "1/h" })
	n.Device("d")
	n.Answered(wiretest.Hello{ID: "stranger"}) // takes nothing from the rate
	connected := n.Connect(wiretest.Hello{ID: "d"})
	if c := n.Answered(wiretest.Hello{ID: "d"}); c.Code != 3 {
		t.Errorf("a device over the rate got CONNACK %d, want 3", c.Code)
	}
	connected.Ping()
	if done := n.Metric("gemello_tls_handshakes_total", "mqtts"); done != 3 {
		t.Errorf("%v handshakes were done, want 3", done)
	}
}
