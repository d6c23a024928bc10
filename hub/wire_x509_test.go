package hub

import (
	"crypto/sha256"
	"crypto/tls"
	"fmt"
	"net/http"
	"path/filepath"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/internal/pki/pkitest"
)

// A certificate is a device's credential on every port: by its thumbprint, or by
// the CA that signed it.
func TestCertificatesOverMQTTWebSocketAndHTTPS(t *testing.T) {
	t.Parallel()
	var self *pkitest.Signer
	ca, stranger := self.Sign(t, "devices", true), self.Sign(t, "strangers", true)
	middle := ca.Sign(t, "middle", true)
	file := filepath.Join(t.TempDir(), "cas.pem")
	pkitest.WriteFile(t, file, ca.PEM())
	node := newWireNode(t, func(c *config.Config) { c.TLS.DeviceCA = file })
	own, second, other := self.Sign(t, "any", false), self.Sign(t, "any", false), self.Sign(t, "any", false)
	thumbprints := fmt.Sprintf(`{"type":"selfSigned","x509Thumbprint":{"primaryThumbprint":"%x","secondaryThumbprint":"%X"}}`,
		sha256.Sum256(own.Cert.Raw), sha256.Sum256(second.Cert.Raw))
	node.Create(device.Ref{Device: "self"}, thumbprints)
	node.Create(device.Ref{Device: "signed"}, `{"type":"certificateAuthority"}`)
	node.Create(device.Ref{Device: "signed", Module: "m"}, `{"type":"certificateAuthority"}`)
	node.Device("sas")
	for _, tt := range []struct {
		rule, id string
		shown    *tls.Certificate
		admitted bool
	}{
		{"thumbprint", "self", own.Shown(), true},
		{"secondary thumbprint", "self", second.Shown(), true},
		{"another's certificate", "self", other.Shown(), false},
		{"no certificate", "self", nil, false},
		{"signed by a CA of the hub", "signed", ca.Sign(t, "signed", false).Shown(), true},
		{"signed by an intermediate", "signed", middle.Sign(t, "signed", false).Shown(), true},
		{"signed for another device", "signed", ca.Sign(t, "self", false).Shown(), false},
		{"signed by a stranger", "signed", stranger.Sign(t, "signed", false).Shown(), false},
		{"no certificate of a CA", "signed", nil, false},
		{"a module", "signed/m", ca.Sign(t, "signed/m", false).Shown(), true},
		{"a module with its device's", "signed/m", ca.Sign(t, "signed", false).Shown(), false},
		{"a device with keys", "sas", ca.Sign(t, "sas", false).Shown(), false},
		{"a device with keys, as thumbprint", "sas", own.Shown(), false},
	} {
		t.Run(tt.rule, func(t *testing.T) {
			n := node.As(t)
			config := n.TLS()
			if tt.shown != nil {
				config.Certificates = []tls.Certificate{*tt.shown}
			}
			for _, socket := range []string{"", wiretest.SocketTarget} {
				h := wiretest.Hello{ID: tt.id, Password: wiretest.None, Socket: socket, TLS: config}
				if c := n.Answered(h); c.Code != map[bool]byte{true: 0, false: 5}[tt.admitted] {
					t.Errorf("%q: CONNACK %d", socket, c.Code)
				} else if tt.admitted {
					c.Publish(wiretest.EventsOf(tt.id), `{"over":"mqtt"}`)
				}
			}
			transport := &http.Transport{TLSClientConfig: config}
			defer transport.CloseIdleConnections()
			want := map[bool]int{true: 204, false: 401}[tt.admitted]
			a, err := n.Send(&http.Client{Transport: transport, Timeout: hubtest.Patience}, "POST", "/"+wiretest.EventsOf(tt.id)+wiretest.ServiceVersion, `{"over":"https"}`, "Authorization", wiretest.None)
			if err != nil || a.Status != want {
				t.Errorf("HTTPS: %v, %v, want %d", a, err, want)
			}
			if !tt.admitted {
				wantShape1(t, a, "IotHubUnauthorizedAccess")
			}
		})
	}
	t.Run("events name the certificate", func(t *testing.T) {
		n := node.As(t)
		auths := map[string]int{}
		defer func() {
			if t.Failed() {
				t.Logf("%v", auths)
			}
		}()
		hubtest.Eventually(t, "the events", func() bool {
			clear(auths)
			for _, r := range n.Records(n.Info.Hub + ".events") {
				auths[r.Key+" "+r.Headers["iothub-connection-module-id"]+" "+r.Headers["iothub-connection-auth-method"]]++
			}
			return auths["self  "+x509Auth("device")] == 6 && auths["signed  "+x509Auth("device")] == 6 && auths["signed m "+x509Auth("module")] == 3
		})
	})
	// A CA that is gone ends what it let in, over a WebSocket, too.
	t.Run("a CA that is taken away", func(t *testing.T) {
		n := node.As(t)
		config := n.TLS()
		config.Certificates = []tls.Certificate{*ca.Sign(t, "signed", false).Shown()}
		c := n.Connect(wiretest.Hello{ID: "signed", Password: wiretest.None, Socket: wiretest.SocketTarget, TLS: config})
		c.Ping()
		n.Want(204, "DELETE", "/devices/signed"+wiretest.ServiceVersion, "", "If-Match", wiretest.AnyETag)
		c.Ended()
	})
}

func x509Auth(scope string) string {
	return `{"scope":"` + scope + `","type":"x509","issuer":"external","acceptingIpFilterRule":null}`
}
