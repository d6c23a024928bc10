package node

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/internal/pki/pkitest"
	"github.com/gemello/gemello/internal/rawmqtt"
)

// Each kind of MQTT client signs in with the certificate that the previous kind has renewed. The tests
// of package edge cover the other protocols, a cluster and a gateway.
func TestEveryKindOfMQTTClientRenewsItsCertificate(t *testing.T) {
	slowInParallel(t)
	n := newWireNode(t, func(c *config.Config) { c.MQTT.Broker = true })
	n.Must("POST", "/device-ca", "{}")
	n.Device("d1")
	key := (*pkitest.Signer)(nil).Sign(t, "any", false).Key
	csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key)
	if err != nil {
		t.Fatal(err)
	}
	request := fmt.Sprintf(`{"csr":%q}`, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: csr}))
	first, _ := pem.Decode([]byte(wiretest.AnswerOf[struct{ Chain string }](n.Node, "POST", "/devices/d1/certificate", request).Chain))
	chain := [][]byte{first.Bytes}

	var c *wiretest.Frames
	ask := func() rawmqtt.Publish {
		c.Publish("$iothub/credentials/POST/issueCertificate/?$rid=1", fmt.Sprintf(`{"id":"d1","csr":%q}`, base64.StdEncoding.EncodeToString(csr)))
		return c.Received()
	}
	for _, h := range []wiretest.Hello{
		{ID: "d1", Socket: wiretest.SocketTarget},
		{ID: "any", User: "d1"},
		{ID: "any", User: wiretest.None},
		{ID: "d1"},
	} {
		h.Password, h.TLS = wiretest.None, n.TLS()
		h.TLS.Certificates = []tls.Certificate{{Certificate: chain, PrivateKey: key}}
		c = n.Connect(h)
		if codes := c.Subscribe(1, "$iothub/credentials/res/#"); codes[0] != 1 {
			t.Fatalf("%+v: SUBACK %x", h, codes)
		}
		if accepted := ask(); accepted.Topic != "$iothub/credentials/res/202/?$rid=1" {
			t.Fatalf("%+v: %+v", h, accepted)
		}
		var answer struct{ Certificates [][]byte }
		if err := json.Unmarshal([]byte(c.Received().Body), &answer); err != nil || len(answer.Certificates) < 2 {
			t.Fatalf("%+v: %d certificates, %v", h, len(answer.Certificates), err)
		}
		chain = answer.Certificates
		c.Publish(wiretest.EventsOf("d1"), "{}")
	}

	for range 100 {
		answer := ask()
		if answer.Topic == "$iothub/credentials/res/429/?$rid=1" && strings.Contains(answer.Body, `"retryAfter":`) {
			return
		}
		if !strings.Contains(answer.Topic, "/202/") {
			t.Fatalf("a request in a loop got %+v", answer)
		}
		c.Received()
	}
	t.Error("a device that renews in a loop is not throttled")
}
