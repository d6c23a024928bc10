package edge_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/edge/edgetest"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/relay"
)

// The first node owns all partitions, so the devices of this test connect to the other two.
func TestIssuedCertificatesInACluster(t *testing.T) {
	s := newIssuingSite(t, 3)
	a, b := s.Nodes[1], s.Nodes[2]
	s.CreateDevice("short")
	short := s.issue("short", "10s")
	expiring, code := short.dial(a)
	if code != 0 {
		t.Log("the certificate has expired before it could be used")
	}
	s.renewal(a, b)
	s.onlyTheDeviceRenews(a)
	s.endings(a, b)
	expiring.Ended() // the connection whose certificate has expired
	short.refused("an expired certificate", b)
	s.awaitRefusal(b, "expired at")
}

func (s site) renewal(a, b *edgetest.Node) {
	s.CreateDevice("d1")
	byKey := s.Connect(s.t, a, "d1")
	first := s.issue("d1", "1h")
	byKey.Ended() // the connection that used the device's key
	first.worksOnEveryProtocol(a)
	d := first.connect(b)
	if !first.connect(b).Resumed() {
		s.t.Error("the device resumes no TLS session, so this test misses those")
	}
	d.Ended() // the connection that was taken over
	d = first.connect(b)
	d.Subscribe(certificateAnswers + "#")
	lost, second := s.renew(d, "d1"), s.renew(d, "d1")
	lost.refused("a certificate that a repeated request has replaced", a)
	s.equal("the previous certificate during a renewal", fmt.Sprint(first.post(a)), "204")
	d.Publish("devices/d1/messages/events/", "{}")

	s.equal("the first use", fmt.Sprint(second.post(a)), "204")
	first.refused("the previous certificate", b)
	d.Ended() // the connection with the previous certificate
	s.awaitRefusal(b, "is not the current or pending certificate of d1")

	third := s.renew(second.connect(a), "d1")
	third.connect(b)
	second.refused("the previous certificate after a first use over MQTT", a)
}

// policyToken returns a token of the policy "device".
func (s site) policyToken(id string) string {
	s.t.Helper()
	var answer struct{ ConnectionString string }
	if err := json.Unmarshal([]byte(s.Hub.Must("GET", "/connection-string?policy=device", "")), &answer); err != nil {
		s.t.Fatal(err)
	}
	policy, err := credential.ParseConnectionString(answer.ConnectionString)
	if err != nil {
		s.t.Fatal(err)
	}
	return credential.Sign("127.0.0.1/devices/"+id, time.Now().Add(time.Hour), policy.Key, "device")
}

func (s site) createModule(id string) {
	s.t.Helper()
	s.Hub.Must("PUT", "/devices/"+id+"/modules/m", fmt.Sprintf(`{"authentication":{"type":"sas","symmetricKey":{"primaryKey":%q,"secondaryKey":%[1]q}}}`, edgetest.Key))
}

func (s site) onlyTheDeviceRenews(n *edgetest.Node) {
	s.CreateDevice("d2")
	s.cannotRenew(s.Connect(s.t, n, "d2"), "d2", "412005")
	h := s.issue("d2", "1h")
	s.createModule("d2")
	s.cannotRenew(s.Connect(s.t, n, "d2/m"), "d2", "is a module")
	s.cannotRenew(h.connect(n), "d1", "400004")
	byPolicy, code := n.DialTLS(s.t, "d2", s.policyToken("d2"), h.config(n))
	s.equal("the code for a policy's token", fmt.Sprint(code), "0")
	s.cannotRenew(byPolicy, "d2", "only the device's own credential")

	s.Hub.Must("PUT", "/devices/d2/revocation", "")
	byPolicy.Ended() // the connection of a revoked device with a policy's token
	s.awaitRefusal(n, "only the device's own credential")
}

// ending is a way to take a device's access away.
type ending struct {
	id  string
	end func()
}

func (s site) allEndings() []ending {
	return []ending{
		{"revoked", func() { s.Hub.Must("PUT", "/devices/revoked/revocation", "") }},
		{"disabled", func() {
			identity := strings.Replace(s.Hub.Must("GET", "/devices/disabled", ""), `"status":"enabled"`, `"status":"disabled"`, 1)
			s.Hub.Must("PUT", "/devices/disabled", identity, "If-Match", "*")
		}},
		{"deleted", func() {
			s.Hub.Must("DELETE", "/devices/deleted", "", "If-Match", "*")
			s.CreateChild("deleted")
		}},
	}
}

func (s site) endings(a, b *edgetest.Node) {
	for _, e := range s.allEndings() {
		s.CreateDevice(e.id)
		s.createModule(e.id)
		h := s.issue(e.id, "1h")
		pending := s.renew(h.connect(a), e.id)
		send, module := h.overAMQP(a), s.Connect(s.t, b, e.id+"/m")
		e.end()
		hubtest.Eventually(s.t, "the end of the AMQP session of "+e.id, func() bool { return send() != nil })
		module.Ended()
		h.refused(e.id, b)
		pending.refused("the pending certificate of "+e.id, a)
		if _, code := b.Dial(s.t, e.id+"/m", s.Token("devices/"+e.id+"/modules/m")); code != notAuthorized {
			s.t.Errorf("the module of %s got the code %d", e.id, code)
		}
	}
	s.awaitRefusal(b, "an admin has revoked its certificates")
}

func TestIssuedCertificatesAtAGateway(t *testing.T) {
	s := newIssuingSite(t, 1)
	s.CreateChild("child")
	for _, e := range s.allEndings() {
		s.CreateChild(e.id)
		s.createModule(e.id)
	}
	s.Gateway.Start()
	s.awaitScope(1)
	current := s.renewalWhileOnline()
	s.endingsWhileOffline()
	current = s.firstUseWhileOffline(current)

	d := current.connect(s.Gateway)
	s.Hub.Must("PUT", "/devices/child/revocation", "")
	d.Ended() // the connection of a child that is revoked while the gateway is online
	current.refused("a revoked child", s.Gateway)
	s.awaitRefusal(s.Gateway, "an admin has revoked its certificates")

	_, csr := s.newRequest(edgetest.GatewayID)
	if status, answer := s.Hub.Admin("POST", "/devices/gw1/certificate", s.marshal(map[string]string{"csr": pemRequest(csr)})); status < http.StatusBadRequest || !strings.Contains(answer, "gateway") {
		t.Errorf("a certificate may replace the gateway's key: %d %s", status, answer)
	}
}

func (s site) renewalWhileOnline() *holder {
	first := s.issue("child", "1h")
	first.worksOnEveryProtocol(s.Gateway)
	s.cannotRenew(first.connect(s.Gateway), "child", "send the request to the hub")
	second := s.issue("child", "1h")
	second.connect(s.Gateway)
	first.refused("the previous certificate", s.Gateway)
	hubtest.Eventually(s.t, "the end of the previous certificate on the hub", func() bool { return first.post(s.Hub) == http.StatusUnauthorized })
	return second
}

// awaitLink sets the state of the uplink, and waits until the gateway has noticed.
func (s site) awaitLink(state relay.State, connected int) {
	s.t.Helper()
	s.Link.Set(state)
	hubtest.Eventually(s.t, "the state of the uplink", func() bool { return s.metric("uplink_connected") == connected })
}

func (s site) endingsWhileOffline() {
	var holders []*holder
	var connections []*edgetest.Device
	for _, e := range s.allEndings() {
		h := s.issue(e.id, "1h")
		holders, connections = append(holders, h), append(connections, h.connect(s.Gateway), s.Connect(s.t, s.Gateway, e.id+"/m"))
	}
	s.awaitLink(relay.Cut, 0)
	for _, e := range s.allEndings() {
		e.end()
	}
	s.awaitLink(relay.Up, 1)
	for _, d := range connections {
		d.Ended()
	}
	s.awaitLink(relay.Cut, 0)
	for _, h := range holders {
		h.refused(h.id+" in the next outage", s.Gateway)
	}
	s.awaitLink(relay.Up, 1)
}

func (s site) firstUseWhileOffline(previous *holder) *holder {
	d := previous.connect(s.Gateway)
	d.Subscribe(methodCalls)
	s.hubCalls(d, "child")
	next := s.issue("child", "1h")
	hubtest.Eventually(s.t, "the gateway to learn of the renewal", func() bool {
		return strings.Contains(s.Gateway.Must("GET", "/devices/child", ""), next.thumbprint())
	})
	s.hubCalls(d, "child")

	s.awaitLink(relay.Cut, 0)
	s.equal("the first use without the hub", fmt.Sprint(next.post(s.Gateway)), "204")
	d.Ended() // the connection with the previous certificate
	s.Gateway.Stop()
	s.Gateway.Start()
	previous.refused("the previous certificate after a restart", s.Gateway)
	s.equal("the previous certificate on the hub", fmt.Sprint(previous.post(s.Hub)), "204")

	s.awaitLink(relay.Up, 1)
	hubtest.Eventually(s.t, "the report of the first use", func() bool { return previous.post(s.Hub) == http.StatusUnauthorized })
	previous.refused("the previous certificate after the outage", s.Gateway)
	return next
}
