package admission

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/ingest/mqtt"
	"github.com/gemello/gemello/internal/pki"
	"github.com/gemello/gemello/internal/rawmqtt"
	"github.com/gemello/gemello/internal/rawmqtt/mqtttest"
)

// make creates an identity; one with keys gets some.
func (r *rig) make(id device.Identity) { r.put(device.Change{Wanted: id}) }

func (r *rig) put(c device.Change) {
	r.t.Helper()
	c.Audit = hubtest.Audit
	if c.Wanted.Auth.Type == device.AuthSAS {
		if err := r.Sealer.SealDevice(&c.Wanted, r.keys(c.Wanted.StatusReason)); err != nil {
			r.t.Fatal(err)
		}
	}
	if _, err := r.PutIdentity(r.t.Context(), c); err != nil {
		r.t.Fatal(err)
	}
}

// keys are made of a name: the same for the same one.
func (r *rig) keys(name string) credential.Keys {
	r.t.Helper()
	k, err := credential.NewKeys(io.MultiReader(strings.NewReader(strings.Repeat(name, 64)), hubtest.Zeros{}))
	if err != nil {
		r.t.Fatal(err)
	}
	return k
}

// token is a device's or module's own, by the primary of keys(name).
func (r *rig) token(ref device.Ref, name string) string {
	resource := "hub.example.org/devices/" + ref.Device
	if ref.Module != "" {
		resource += "/modules/" + ref.Module
	}
	return credential.Sign(resource, time.Now().Add(time.Hour), r.keys(name).Primary, "")
}

// mqttGate is the hub's MQTT server with TLS on a port of its own.
type mqttGate struct {
	t    *testing.T
	addr string
}

func (r *rig) serveMQTT() *mqttGate {
	r.t.Helper()
	identity, err := pki.Open(pki.Options{Dir: r.t.TempDir(), Names: []string{"127.0.0.1"}})
	if err != nil {
		r.t.Fatal(err)
	}
	socket, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		r.t.Fatal(err)
	}
	gate := mqtt.New(mqtt.Options{Hub: r.hub})
	served := make(chan error, 1)
	go func() { served <- gate.ServeTLS(socket, identity.TLSConfig()) }()
	r.t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		_ = gate.Shutdown(ctx)
		if err := <-served; !errors.Is(err, mqtt.ErrServerClosed) {
			r.t.Error(err)
		}
	})
	return &mqttGate{r.t, socket.Addr().String()}
}

// connect returns the code of the CONNACK.
func (m *mqttGate) connect(clientID, token string, shown *tls.Certificate) (*mqtttest.Client, byte, error) {
	config := &tls.Config{InsecureSkipVerify: true, MinVersion: tls.VersionTLS12} //nolint:gosec // the server is this test
	if shown != nil {
		config.Certificates = []tls.Certificate{*shown}
	}
	dialer := tls.Dialer{Config: config, NetDialer: &net.Dialer{Timeout: 10 * time.Second}}
	conn, err := dialer.DialContext(m.t.Context(), "tcp", m.addr)
	if err != nil {
		return nil, 0, err
	}
	c := &mqtttest.Client{T: m.t, Conn: conn, Timeout: 20 * time.Second}
	user := "hub.example.org/" + clientID + "/?api-version=2021-04-12"
	if err := c.Connect(rawmqtt.Connect{ClientID: clientID, User: user, Password: token, KeepAlive: 60}); err != nil {
		return nil, 0, err
	}
	c.Timeout = 10 * time.Second // only the admission may take longer
	return c, c.Code, nil
}

func (m *mqttGate) admitted(clientID, token string, shown *tls.Certificate) *mqtttest.Client {
	m.t.Helper()
	c, code, err := m.connect(clientID, token, shown)
	if err != nil || code != 0 {
		m.t.Fatalf("%s: code %d, %v", clientID, code, err)
	}
	m.t.Cleanup(func() { c.Conn.Close() })
	return c
}

func (m *mqttGate) refused(clientID, token string, shown *tls.Certificate) {
	m.t.Helper()
	c, code, err := m.connect(clientID, token, shown)
	if err != nil || code != 5 {
		m.t.Errorf("%s: code %d, %v; want 5", clientID, code, err)
	}
	if c != nil {
		c.Conn.Close()
	}
}
