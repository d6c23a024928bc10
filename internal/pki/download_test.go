package pki

import (
	"crypto/x509"
	"os"
	"testing"
)

func TestCACertificatesVerifyTheServerAndLeaveKeysOut(t *testing.T) {
	c := newClock()
	cert, key, ca := usersFiles(t, c, t.TempDir(), "hub.example.com")
	// Some operators keep a private key in the same file as the CA certificate.
	var bundle []byte
	for _, file := range []string{key, ca} {
		b, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		bundle = append(bundle, b...)
	}
	if err := os.WriteFile(ca, bundle, 0o600); err != nil {
		t.Fatal(err)
	}
	o := Options{Names: []string{"hub.example.com"}, Cert: cert, Key: key, CA: ca, Now: c.now}
	id := mustOpen(t, o)
	certs, err := id.CACertificates()
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	for _, one := range certs {
		roots.AddCert(one)
	}
	if _, err := leafOf(id).Verify(x509.VerifyOptions{Roots: roots, CurrentTime: c.now()}); err != nil {
		t.Error(err)
	}

	o.CA = ""
	if certs, err := mustOpen(t, o).CACertificates(); err != nil || len(certs) != 0 {
		t.Errorf("without a CA file: %d certificates, error %v", len(certs), err)
	}
}
