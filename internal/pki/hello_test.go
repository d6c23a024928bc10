package pki

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"net"
	"path/filepath"
	"strings"
	"testing"
)

// shake makes a handshake with the identity and returns what the client sees of it.
func shake(t *testing.T, id *Identity, client *tls.Config) (tls.ConnectionState, error) {
	t.Helper()
	a, b := net.Pipe()
	defer a.Close()
	defer b.Close()
	server := make(chan error, 1)
	go func() {
		server <- tls.Server(a, id.TLSConfig()).Handshake()
		a.Close()
	}()
	conn := tls.Client(b, client)
	err := conn.Handshake()
	if err == nil {
		// The server's last message may wait for a reader.
		_, _ = conn.Read(make([]byte, 1))
	}
	b.Close()
	_ = <-server
	return conn.ConnectionState(), err
}

func trusting(t *testing.T, id *Identity, suites ...uint16) *tls.Config {
	t.Helper()
	pool, err := id.Pool()
	if err != nil {
		t.Fatal(err)
	}
	return &tls.Config{RootCAs: pool, ServerName: "localhost", MaxVersion: tls.VersionTLS12, CipherSuites: suites}
}

func TestOnlyAClientThatCannotTakeECDSAGetsRSA(t *testing.T) {
	id := mustOpen(t, Options{Dir: t.TempDir(), Names: []string{"localhost"}, LegacySuites: true})
	const ecdsaGCM, rsaGCM, rsaChaCha = tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, tls.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256
	for _, tt := range []struct {
		client string
		config *tls.Config
		key    x509.PublicKeyAlgorithm
		suite  uint16 // 0: any
	}{
		{"any suite", trusting(t, id), x509.ECDSA, 0},
		{"TLS 1.3", &tls.Config{RootCAs: trusting(t, id).RootCAs, ServerName: "localhost"}, x509.ECDSA, 0},
		{"both, RSA first", trusting(t, id, rsaGCM, ecdsaGCM), x509.ECDSA, ecdsaGCM},
		{"the old suite beside ECDSA", trusting(t, id, legacySuite, ecdsaGCM), x509.ECDSA, ecdsaGCM},
		{"no curve of the certificate", &tls.Config{RootCAs: trusting(t, id).RootCAs, ServerName: "localhost", MaxVersion: tls.VersionTLS12, CurvePreferences: []tls.CurveID{tls.X25519}}, x509.ECDSA, 0},
		{"RSA alone", trusting(t, id, rsaGCM), x509.RSA, rsaGCM},
		{"RSA alone, with ChaCha20", trusting(t, id, rsaChaCha), x509.RSA, rsaChaCha},
		{"RSA alone, by another name", &tls.Config{InsecureSkipVerify: true, ServerName: "hub.example.com", MaxVersion: tls.VersionTLS12, CipherSuites: []uint16{rsaGCM}}, x509.RSA, rsaGCM},
		{"the old suite beside another", trusting(t, id, legacySuite, rsaGCM), x509.RSA, rsaGCM},
		{"the old suite alone", trusting(t, id, legacySuite), x509.RSA, legacySuite},
	} {
		before := id.LegacyHandshakes()
		state, err := shake(t, id, tt.config)
		if err != nil {
			t.Errorf("%s: %v", tt.client, err)
			continue
		}
		if got := state.PeerCertificates[0].PublicKeyAlgorithm; got != tt.key || tt.suite != 0 && state.CipherSuite != tt.suite {
			t.Errorf("%s: a key of %v and %s", tt.client, got, tls.CipherSuiteName(state.CipherSuite))
		}
		if counted := id.LegacyHandshakes() > before; counted != (tt.suite == legacySuite) {
			t.Errorf("%s: counted %t", tt.client, counted)
		}
	}
}

// TestARefusedClientIsToldOfWithWhatHelps: who reads the log knows the suite, and the
// setting or the certificate that admits it.
func TestARefusedClientIsToldOfWithWhatHelps(t *testing.T) {
	c := newClock()
	dir := t.TempDir()
	cert, key, ca := usersFiles(t, c, dir, "localhost") // with an ECDSA key
	var log bytes.Buffer
	logger := slog.New(slog.NewTextHandler(&log, nil))
	own := mustOpen(t, Options{Dir: filepath.Join(dir, "own"), Names: []string{"localhost"}, Logger: logger})
	users := mustOpen(t, Options{Names: []string{"localhost"}, Cert: cert, Key: key, CA: ca, Now: c.now, Logger: logger})
	for _, tt := range []struct {
		name   string
		id     *Identity
		config *tls.Config
		want   []string
	}{
		{"the old suite", own, trusting(t, own, legacySuite), []string{"TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256", "set tls.legacy_suites: true to allow this client", "docs/guides/move-from-azure.md"}},
		{"the old suite, a certificate with an ECDSA key", users, trusting(t, own, legacySuite), []string{"tls.legacy_suites", "with an RSA key"}},
		{"RSA alone, a certificate with an ECDSA key", users, trusting(t, own, tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256), []string{"set tls.cert and tls.key to a certificate with an RSA key"}},
		{"no forward secrecy", own, trusting(t, own, tls.TLS_RSA_WITH_AES_128_GCM_SHA256), []string{"TLS_RSA_WITH_AES_128_GCM_SHA256", "AES-GCM or ChaCha20"}},
		{"TLS 1.1", own, &tls.Config{ServerName: "localhost", MinVersion: tls.VersionTLS10, MaxVersion: tls.VersionTLS11}, []string{"TLS 1.2 or 1.3"}},
	} {
		log.Reset()
		if _, err := shake(t, tt.id, tt.config); err == nil {
			t.Errorf("%s: admitted", tt.name)
		}
		for _, part := range append(tt.want, "rejected a TLS client") {
			if !strings.Contains(log.String(), part) {
				t.Errorf("%s: no %q in %s", tt.name, part, log.String())
			}
		}
	}
	// What Go's own client doesn't say.
	for _, tt := range []struct {
		curves  []tls.CurveID
		schemes []tls.SignatureScheme
		next    string
	}{
		{nil, []tls.SignatureScheme{tls.PKCS1WithSHA256}, "supported_groups"},
		{[]tls.CurveID{tls.CurveP256}, []tls.SignatureScheme{tls.PKCS1WithSHA1}, "SHA-256"},
		{[]tls.CurveID{tls.CurveP256}, []tls.SignatureScheme{tls.PKCS1WithSHA256}, ""},
	} {
		log.Reset()
		own.tell(&tls.ClientHelloInfo{
			CipherSuites: []uint16{tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256}, SupportedVersions: []uint16{tls.VersionTLS12},
			SupportedCurves: tt.curves, SupportedPoints: []uint8{0}, SignatureSchemes: tt.schemes,
		})
		if !strings.Contains(log.String(), tt.next) || (log.Len() > 0) != (tt.next != "") {
			t.Errorf("curves %v, signatures %v: want %q in %q", tt.curves, tt.schemes, tt.next, log.String())
		}
	}
	if names := suiteNames([]uint16{legacySuite, renegotiationInfo}); names != "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256" {
		t.Errorf("a client's only suite is told of with %s", names)
	}
	if names := suiteNames(make([]uint16, 300)); len(names) > 200 || !strings.Contains(names, "and 292 more") {
		t.Errorf("300 suites are told of with %s", names)
	}
}
