package node

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/gemello/gemello/bench/register"
	"github.com/gemello/gemello/features/certificates/catest"
	"github.com/gemello/gemello/features/provisioning/est"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/internal/pki/pkitest"
)

// enrollee is a device of a group whose key is the node's. It has a new private key for each request.
type enrollee struct {
	*wiretest.Client
	id string
}

// post sends a request on a new connection, with a client certificate unless shown is nil.
func (d enrollee) post(shown *tls.Certificate, path, body string, headers ...string) *wiretest.Answer {
	d.T.Helper()
	transport := &http.Transport{TLSClientConfig: d.TLS(), DisableKeepAlives: true}
	if shown != nil {
		transport.TLSClientConfig.Certificates = []tls.Certificate{*shown}
	}
	c := d.As(d.T)
	c.HTTP = &http.Client{Transport: transport}
	return c.Ask("POST", path, body, append([]string{"Authorization", wiretest.None}, headers...)...)
}

// est signs in with shown, or with the device's key if shown is nil. text is a part of the expected error.
func (d enrollee) est(operation string, shown *tls.Certificate, status int, text string) *tls.Certificate {
	d.T.Helper()
	key, headers := catest.Key(), []string{"Content-Type", "application/pkcs10"}
	if shown == nil {
		headers = append(headers, "Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(d.id+":"+d.Keys.Primary.Derive(d.id).Reveal())))
	}
	a := d.post(shown, "/.well-known/est/"+operation, base64.StdEncoding.EncodeToString(catest.CSR(key, d.id)), headers...)
	if a.Status != status || !strings.Contains(a.Body, text) {
		d.T.Fatalf("%s of %s: %d %s, want %d %s", operation, d.id, a.Status, a.Body, status, text)
	}
	if status != http.StatusOK {
		return nil
	}
	list, err := est.DecodeCertificates([]byte(a.Body))
	if err != nil || len(list) != 1 {
		d.T.Fatalf("%s of %s: %d certificates, %v", operation, d.id, len(list), err)
	}
	return &tls.Certificate{Certificate: [][]byte{list[0].Raw}, PrivateKey: key, Leaf: list[0]}
}

func (d enrollee) enroll() *tls.Certificate {
	d.T.Helper()
	return d.est("simpleenroll", nil, 200, "")
}

func (d enrollee) wantSend(shown *tls.Certificate, status int) {
	d.T.Helper()
	if a := d.post(shown, "/devices/"+d.id+"/messages/events"+wiretest.ServiceVersion, "{}"); a.Status != status {
		d.T.Fatalf("a message of %s: %d %s, want %d", d.id, a.Status, a.Body, status)
	}
}

func (d enrollee) applicant() applicant {
	return applicant{d.Client, d.id, d.Keys.Primary.Derive(d.id)}
}

// registerOver registers the device, with a certificate request unless csr is nil.
func (d enrollee) registerOver(protocol string, csr []byte) (register.Result, error) {
	listener := map[string]string{register.MQTT: "mqtts", register.AMQP: "amqps", register.HTTPS: "https"}[protocol]
	c := register.Client{Scope: registrationScope, Protocol: protocol, TLS: d.TLS(), Address: func() (string, error) { return d.Address(listener), nil }}
	return c.Register(d.T.Context(), register.Device{ID: d.id, Key: d.Keys.Primary.Derive(d.id), CSR: csr})
}

func (d enrollee) wantFailure(csr []byte, code int, text string) {
	d.T.Helper()
	_, err := d.registerOver(register.HTTPS, csr)
	if f, ok := errors.AsType[*register.Failure](err); !ok || f.Code != code || !strings.Contains(f.Message, text) {
		d.T.Fatalf("the registration of %s: %v, want %d %s", d.id, err, code, text)
	}
}

func TestEnrollmentsIssueCertificates(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	node := newWireNode(t, func(c *config.Config) { c.Throttle.DeviceRegistrations, c.Listeners.AMQPS = "100/min", "127.0.0.1:0" })
	node.Must("PUT", "/provisioning", `{"idScope":"`+registrationScope+`"}`)
	keys := fmt.Sprintf(`"attestation":{"type":"symmetricKey","symmetricKey":{"primaryKey":%q}}`, node.Keys.Primary.Reveal())
	setGroup := func(n *wiretest.Client, members string) {
		n.Admin("DELETE", "/enrollment-groups/plant", "")
		n.Must("PUT", "/enrollment-groups/plant", "{"+members+keys+"}")
	}
	const issuing = `"issueCertificates":true,"certificateValidity":"7d",`
	run := func(name, id string, test func(t *testing.T, d enrollee)) {
		t.Run(name, func(t *testing.T) {
			d := enrollee{node.As(t), id}
			setGroup(d.Client, issuing)
			test(t, d)
		})
	}
	csr := catest.CSR(catest.Key(), "any")

	run("a refused request creates no device", "early", func(t *testing.T, d enrollee) {
		d.wantFailure(csr, 403011, "no CA")
		d.Must("POST", "/device-ca", "{}")
		d.wantFailure(csr[:len(csr)-1], 400004, "invalid certificate request")
		setGroup(d.Client, "")
		d.est("simpleenroll", nil, 403, "--issue-certificates")
		d.wantFailure(csr, 403011, "--issue-certificates")
		setGroup(d.Client, issuing+`"provisioningStatus":"disabled",`)
		d.est("simpleenroll", nil, 403, "is disabled")
		if status, body := d.Admin("GET", "/devices/early", ""); status != 404 {
			t.Errorf("the device exists: %s", body)
		}
	})
	run("a device enrolls, renews and enrolls again", "aa:bb", func(t *testing.T, d enrollee) {
		first := d.enroll()
		if days := first.Leaf.NotAfter.Sub(first.Leaf.NotBefore).Hours() / 24; int(days) != 7 || first.Leaf.Subject.CommonName != d.id {
			t.Errorf("the certificate is for %s and %v days", first.Leaf.Subject, days)
		}
		d.wantSend(first, 204)
		lost, second := d.est("simplereenroll", first, 200, ""), d.est("simplereenroll", first, 200, "")
		d.wantSend(lost, 401)
		d.wantSend(second, 204)
		d.est("simplereenroll", first, 401, "cannot be renewed")
		third := d.enroll()
		d.wantSend(second, 204)
		d.wantSend(third, 204)
		d.wantSend(second, 401)
	})
	run("a registration without csr keeps the certificate while the group issues", "restarts", func(_ *testing.T, d enrollee) {
		c := d.enroll()
		d.applicant().wantState("issuedCertificateChain", nil)
		d.wantSend(c, 204)
		setGroup(d.Client, "")
		d.applicant().wantState("status", "assigned")
		d.wantSend(c, 401)
		d.Want(204, "POST", "/devices/restarts/messages/events"+wiretest.ServiceVersion, "{}", "Authorization", d.Token("/devices/restarts", "", d.applicant().key))
	})
	for _, protocol := range []string{register.MQTT, register.AMQP, register.HTTPS} {
		run("csr over "+protocol, protocol, func(t *testing.T, d enrollee) {
			key := catest.Key()
			r, err := d.registerOver(protocol, catest.CSR(key, d.id))
			if err != nil || len(r.Chain) != 2 {
				t.Fatalf("%d certificates, %v", len(r.Chain), err)
			}
			d.wantSend(&tls.Certificate{Certificate: r.Chain, PrivateKey: key}, 204)
			var again register.Result
			if d.applicant().call("POST", "", "{}").Into(t, &again); len(again.Chain) != 2 || !bytes.Equal(again.Chain[0], r.Chain[0]) {
				t.Error("the lookup has another chain")
			}
		})
	}
	run("a factory certificate enrolls, and an issued one does not", "meter", func(t *testing.T, d enrollee) {
		cas, err := est.DecodeCertificates([]byte(d.Want(200, "GET", "/.well-known/est/cacerts", "").Body))
		if err != nil || len(cas) < 2 {
			t.Fatalf("%d CAs, %v", len(cas), err)
		}
		if _, err := cas[len(cas)-1].Verify(x509.VerifyOptions{Roots: d.Roots}); err != nil {
			t.Errorf("the last CA is not the server's: %v", err)
		}
		factory := (*pkitest.Signer)(nil).Sign(t, "factory", true)
		d.Must("PUT", "/enrollment-groups/meters", fmt.Sprintf(`{%s"attestation":{"type":"x509","x509":{"signingCertificates":{"primary":{"certificate":%q},"secondary":{"certificate":%q}}}}}`,
			issuing, factory.PEM(), catest.PEM("CERTIFICATE", cas[0].Raw)))
		shown := factory.Sign(t, d.id, false).Shown()
		c := d.est("simpleenroll", shown, 200, "")
		d.wantSend(c, 204)
		d.wantSend(shown, 401)
		d.est("simplereenroll", shown, 401, "use simpleenroll")
		d.est("simpleenroll", c, 401, "use simplereenroll")
	})
	run("a revoked device cannot register, even after it is deleted", "stolen", func(t *testing.T, d enrollee) {
		c := d.enroll()
		d.Must("PUT", "/devices/stolen/revocation", "")
		d.est("simplereenroll", c, 403, "revoked")
		d.est("simpleenroll", nil, 403, "revoked")
		d.applicant().wantState("errorCode", 403010.0)
		d.Must("DELETE", "/devices/stolen", "")
		d.Must("DELETE", "/registrations/stolen", "")
		d.est("simpleenroll", nil, 403, "revoked")

		// No registration may get as far as the linked hub, so a server that refuses TLS can play it.
		socket, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.9:0")
		if err != nil {
			t.Fatal(err)
		}
		other := &httptest.Server{Listener: socket, Config: &http.Server{Handler: http.NotFoundHandler(), ReadHeaderTimeout: hubtest.Patience}}
		other.Start()
		defer other.Close()
		link := fmt.Sprintf("HostName=%s;SharedAccessKeyName=iothubowner;SharedAccessKey=%s", other.Listener.Addr(), d.Owner.Key.Reveal())
		d.Must("POST", "/linked-hubs", fmt.Sprintf(`{"connectionString":%q}`, link))
		setGroup(d.Client, issuing+`"iotHubs":["127.0.0.9"],`)
		d.applicant().wantState("errorCode", 403010.0)
		enrollee{d.Client, "elsewhere"}.est("simpleenroll", nil, 403, "linked hub 127.0.0.9")
		enrollee{d.Client, "elsewhere"}.wantFailure(csr, 403011, "linked hub 127.0.0.9")
		d.Must("DELETE", "/linked-hubs/127.0.0.9", "")

		setGroup(d.Client, issuing)
		d.Must("DELETE", "/devices/stolen/revocation", "")
		d.wantSend(d.enroll(), 204)
	})
}
