package amqp

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/Azure/go-amqp"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

func TestAPolicyKeyIsValidAsAPasswordUntilItIsRevoked(t *testing.T) {
	services := fakeServices{revoked: new(atomic.Bool)}
	events := fakeEvents{shown: make(chan ingest.EventReader, 1), stronger: make(chan []ingest.EventReader)}
	close(events.stronger)
	r := newServerRig(t, Options{Services: services, Events: events})
	if err := r.connect(&amqp.ConnOptions{SASLType: amqp.SASLTypePlain("service", "wrong")}); err == nil {
		t.Error("a wrong key was accepted")
	}
	r.must(r.connect(&amqp.ConnOptions{SASLType: amqp.SASLTypePlain("service", "key")}))
	if got := r.management()(nil); got != int32(200) {
		t.Errorf("management request: got status %v, want 200", got)
	}
	in, err := r.read("", -1)
	r.must(err)
	_, err = in.Receive(r.ctx, nil)
	r.must(err)
	services.revoked.Store(true)
	if e := r.closedWith(); e.Condition != amqp.ErrCondUnauthorizedAccess {
		t.Errorf("the connection ended with %v", e)
	}
}

// certified is a connection whose client has sent a certificate with a common name.
type certified struct {
	net.Conn
	name string
}

func (c certified) ConnectionState() tls.ConnectionState {
	return tls.ConnectionState{PeerCertificates: []*x509.Certificate{{Subject: pkix.Name{CommonName: c.name}}}}
}

func TestASilentDeviceIsAuthenticatedByItsCertificate(t *testing.T) {
	synctest.Test(t, testSilentDevice)
}

func testSilentDevice(t *testing.T) {
	verify := func(_ context.Context, c ingest.Credentials) error {
		if c.DeviceID != "d1" || c.ModuleID != "m" || len(c.PeerCertificates) != 1 {
			return ingest.ErrUnauthorized
		}
		return nil
	}
	r := newServerRig(t, Options{Verify: verify, Limits: peer.Limits{HandshakeTime: 4 * time.Second}})
	connect := func(name string) *amqp.Conn {
		here, there := net.Pipe()
		r.server.ServeConn(certified{there, name}, "amqp")
		r.must(r.connectBy(here, nil))
		return r.conn
	}
	known := connect("d1/m")
	connect("unknown") // its time to authenticate ends together with that of the first connection
	if e := r.closedWith(); !strings.Contains(e.Description, "did not authenticate") {
		t.Errorf("the connection of an unknown device ended with %v", e)
	}
	synctest.Wait()
	if _, err := known.NewSession(r.ctx, nil); err != nil {
		t.Errorf("the connection of a known device: %v", err)
	}
}
