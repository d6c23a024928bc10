package edge_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/Azure/go-amqp"

	"github.com/gemello/gemello/edge/edgetest"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/rawmqtt"
)

const unavailable = 3 // in a CONNACK

// newIssuingSite starts a hub that has a CA for devices. The test starts the gateway.
func newIssuingSite(t *testing.T, nodes int) site {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	s := site{edgetest.New(t, nodes), t}
	s.Gateway.Config.Edge.KeepAlive = config.Duration(4 * time.Second)
	s.Hub.Must("POST", "/device-ca", "{}")
	return s
}

// holder is a device with one issued certificate.
type holder struct {
	site
	id          string
	certificate tls.Certificate
	tickets     tls.ClientSessionCache // so that all connections but the first try to resume a TLS session
}

// newRequest returns a holder that has a key but no certificate yet, and its request in DER.
func (s site) newRequest(id string) (*holder, []byte) {
	s.t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		s.t.Fatal(err)
	}
	var template x509.CertificateRequest
	template.Subject.CommonName = id
	csr, err := x509.CreateCertificateRequest(rand.Reader, &template, key)
	if err != nil {
		s.t.Fatal(err)
	}
	return &holder{s, id, tls.Certificate{PrivateKey: key}, tls.NewLRUClientSessionCache(4)}, csr
}

func (s site) marshal(v any) string {
	s.t.Helper()
	text, err := json.Marshal(v)
	if err != nil {
		s.t.Fatal(err)
	}
	return string(text)
}

func pemRequest(der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der}))
}

// issue gets a certificate as an admin does.
func (s site) issue(id, validity string) *holder {
	s.t.Helper()
	h, csr := s.newRequest(id)
	request := map[string]string{"csr": pemRequest(csr), "validity": validity}
	var answer struct{ Chain string }
	if err := json.Unmarshal([]byte(s.Hub.Must("POST", "/devices/"+id+"/certificate", s.marshal(request))), &answer); err != nil {
		s.t.Fatal(err)
	}
	leaf, _ := pem.Decode([]byte(answer.Chain))
	if leaf == nil {
		s.t.Fatalf("no certificate in %q", answer.Chain)
	}
	h.certificate.Certificate = [][]byte{leaf.Bytes}
	return h
}

const certificateAnswers = "$iothub/credentials/res/"

// ask publishes a request for a certificate, and returns the first answer.
func (s site) ask(d *edgetest.Device, id string) (*holder, rawmqtt.Publish) {
	s.t.Helper()
	h, csr := s.newRequest(id)
	d.Publish("$iothub/credentials/POST/issueCertificate/?$rid=1", s.marshal(map[string]any{"id": id, "csr": csr}))
	return h, d.Receive(certificateAnswers)
}

// renew gets a certificate over MQTT.
func (s site) renew(d *edgetest.Device, id string) *holder {
	s.t.Helper()
	h, first := s.ask(d, id)
	s.equal("the first answer, "+first.Body, first.Topic, certificateAnswers+"202/?$rid=1")
	var answer struct{ Certificates [][]byte }
	if err := json.Unmarshal([]byte(d.Receive(certificateAnswers+"200/?$rid=1").Body), &answer); err != nil {
		s.t.Fatal(err)
	}
	h.certificate.Certificate = answer.Certificates
	return h
}

// cannotRenew checks that a request for a certificate is refused, with a text in the answer.
func (s site) cannotRenew(d *edgetest.Device, id, text string) {
	s.t.Helper()
	if _, m := s.ask(d, id); !strings.HasPrefix(m.Topic, certificateAnswers+"4") || !strings.Contains(m.Body, text) {
		s.t.Fatalf("%s got %s %s, want a refusal with %q", id, m.Topic, m.Body, text)
	}
}

func (s site) awaitRefusal(n *edgetest.Node, text string) {
	s.t.Helper()
	hubtest.Eventually(s.t, "the refusal "+text, func() bool { return strings.Contains(n.Must("GET", "/refusals", ""), text) })
}

func (h *holder) thumbprint() string {
	return fmt.Sprintf("%X", sha256.Sum256(h.certificate.Certificate[0]))
}

func (h *holder) config(n *edgetest.Node) *tls.Config {
	c := n.TLS.Clone()
	c.Certificates, c.ClientSessionCache = []tls.Certificate{h.certificate}, h.tickets
	return c
}

// dial connects over MQTT, and tries again while the node is unavailable.
func (h *holder) dial(n *edgetest.Node) (d *edgetest.Device, code int) {
	h.t.Helper()
	hubtest.Eventually(h.t, "a verdict on "+h.id, func() bool {
		d, code = n.DialTLS(h.t, h.id, "", h.config(n))
		return code != unavailable
	})
	return d, code
}

func (h *holder) connect(n *edgetest.Node) *edgetest.Device {
	h.t.Helper()
	d, code := h.dial(n)
	if code != 0 {
		h.t.Fatalf("%s got the code %d: %s", h.id, code, n.Must("GET", "/refusals", ""))
	}
	return d
}

// refused checks that a node refuses the certificate over MQTT and HTTPS.
func (h *holder) refused(what string, n *edgetest.Node) {
	h.t.Helper()
	if _, code := h.dial(n); code != notAuthorized {
		h.t.Fatalf("%s: MQTT answered %d", what, code)
	}
	if status := h.post(n); status != http.StatusUnauthorized {
		h.t.Fatalf("%s: HTTPS answered %d", what, status)
	}
}

// post sends a message over HTTPS, and returns the status.
func (h *holder) post(n *edgetest.Node) int {
	h.t.Helper()
	return h.request(n, "POST", "/devices/"+h.id+"/messages/events?api-version=2021-04-12", "{}")
}

// request returns the status of an HTTPS request. It tries again while the node is unavailable.
func (h *holder) request(n *edgetest.Node, method, path, body string) (status int) {
	h.t.Helper()
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: h.config(n), DisableKeepAlives: true}}
	hubtest.Eventually(h.t, "an answer to "+path, func() bool {
		r, err := http.NewRequestWithContext(h.t.Context(), method, "https://"+n.Addr("https")+path, strings.NewReader(body))
		if err != nil {
			h.t.Fatal(err)
		}
		response, err := client.Do(r)
		if err != nil {
			h.t.Fatal(err)
		}
		defer response.Body.Close()
		_, _ = io.Copy(io.Discard, response.Body) // only the status matters
		status = response.StatusCode
		return status != http.StatusServiceUnavailable
	})
	return status
}

// overAMQP signs in over AMQP. The function that it returns sends a message.
func (h *holder) overAMQP(n *edgetest.Node) (send func() error) {
	h.t.Helper()
	ctx, cancel := context.WithTimeout(h.t.Context(), 4*hubtest.Patience)
	h.t.Cleanup(cancel)
	conn, err := amqp.Dial(ctx, "amqps://"+n.Addr("amqps"), &amqp.ConnOptions{TLSConfig: h.config(n), SASLType: amqp.SASLTypeExternal("")})
	if err != nil {
		h.t.Fatal(err)
	}
	h.t.Cleanup(func() { _ = conn.Close() })
	session, err := conn.NewSession(ctx, nil)
	if err != nil {
		h.t.Fatal(err)
	}
	sender, err := session.NewSender(ctx, fmt.Sprintf("/devices/%s/messages/events", h.id), nil)
	if err != nil {
		h.t.Fatal(err)
	}
	return func() error { return sender.Send(ctx, amqp.NewMessage([]byte("{}")), nil) }
}

// worksOnEveryProtocol signs in at a node in each way that a device can.
func (h *holder) worksOnEveryProtocol(n *edgetest.Node) {
	h.t.Helper()
	h.connect(n).Publish("devices/"+h.id+"/messages/events/", "{}")
	if err := h.overAMQP(n)(); err != nil {
		h.t.Fatalf("AMQP: %v", err)
	}
	h.equal("HTTPS", fmt.Sprint(h.post(n)), "204")
	h.equal("hawkBit", fmt.Sprint(h.request(n, "GET", "/DEFAULT/controller/v1/"+h.id, "")), "200")
}
