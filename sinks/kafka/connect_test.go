package kafka

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"net/http/httptest"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/gemello/gemello/internal/pki/pkitest"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/eventlog/signin"
	"github.com/gemello/gemello/persistence/logserver"
	"github.com/gemello/gemello/persistence/logtest"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/sinktest"
)

// check returns the error of New or of Check for the rig's definition after a change.
func (r *rig) check(change func(*definition.Sink)) error {
	def := r.def
	change(&def)
	s, err := New(def, r.o)
	if err != nil {
		return err
	}
	defer s.Close()
	return s.Check(r.Context())
}

func TestASinkSignsInWithACertificateAndAPassword(t *testing.T) {
	t.Parallel()
	web := httptest.NewTLSServer(nil) // has a certificate for loopback
	web.Close()
	client := (*pkitest.Signer)(nil).Sign(t, "sink", false)
	config := &tls.Config{Certificates: web.TLS.Certificates, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: x509.NewCertPool()}
	config.ClientCAs.AddCert(client.Cert)
	server, err := logserver.Start(t.Context(), logserver.Options{Dir: "log", FS: vfs.NewMem(), TLS: config, Users: []logserver.User{{Name: "u", Password: "right-SECRET"}}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Close() })
	log, err := eventlog.Open(t.Context(), eventlog.Options{Server: server})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(log.Close)
	r := rigOn(t, sinktest.NewEnv(t), log, server, definition.FormatJSON, eventlog.TopicSpec{})
	key, err := x509.MarshalPKCS8PrivateKey(client.Key)
	r.must(err)
	r.def.KafkaCA = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: web.Certificate().Raw}))
	r.def.KafkaCert, r.def.KafkaKey = client.PEM(), string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}))
	r.def.KafkaUser, r.def.KafkaPassword = "u", "right-SECRET"
	for _, r.def.KafkaSASL = range []string{"SCRAM-SHA-256", "SCRAM-SHA-512"} {
		r.must(r.check(func(*definition.Sink) {}))
	}
	r.must(r.open().Write(t.Context(), batchOf(0, "1")))
	r.await("1")
	for want, change := range map[string]func(*definition.Sink){
		"SASL_AUTHENTICATION_FAILED":   func(d *definition.Sink) { d.KafkaPassword = "wrong-SECRET" },
		"needs --kafka-password":       func(d *definition.Sink) { d.KafkaPassword = "" },
		"certificate signed by":        func(d *definition.Sink) { d.KafkaCA = client.PEM() },
		"--kafka-ca":                   func(d *definition.Sink) { d.KafkaCA = "ca.pem" },
		"its unencrypted PEM key":      func(d *definition.Sink) { d.KafkaKey = "SECRET" },
		"the destination has no topic": func(d *definition.Sink) { d.KafkaTopic = "missing" },
	} {
		r.wantError(r.check(change), want)
	}
}

func TestPrivateAddressesNeedPermission(t *testing.T) {
	t.Parallel()
	tokens := httptest.NewTLSServer(nil)
	defer tokens.Close()
	log, server := logtest.Start(t, logtest.Options{})
	r := rigOn(t, sinktest.NewEnv(t), log, server, definition.FormatJSON, eventlog.TopicSpec{})
	r.o.Private = false
	r.wantError(r.check(func(*definition.Sink) {}), "the broker's address is private")
	r.wantError(r.check(func(d *definition.Sink) {
		d.KafkaSASL, d.KafkaUser, d.KafkaPassword, d.KafkaTokenURL = signin.OAuthBearer, "u", "SECRET", tokens.URL
	}), "--kafka-token-url: url has the private address")
}
