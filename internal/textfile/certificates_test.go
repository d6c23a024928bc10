package textfile

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"strings"
	"testing"
	"time"
)

// certificateOf makes a certificate and its key as PEM.
func certificateOf(t *testing.T, name string) (cert, key string) {
	t.Helper()
	k, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, NotAfter: time.Unix(1<<32, 0)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &k.PublicKey, k)
	if err != nil {
		t.Fatal(err)
	}
	secret, err := x509.MarshalPKCS8PrivateKey(k)
	if err != nil {
		t.Fatal(err)
	}
	return block("CERTIFICATE", string(der)), string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret}))
}

func TestAllCertificatesOfAFileAreTrustedOrNone(t *testing.T) {
	one, key := certificateOf(t, "one")
	two, _ := certificateOf(t, "two")
	old := strings.ReplaceAll(two, "CERTIFICATE", "X509 CERTIFICATE")
	certs, err := Certificates([]byte(mark + one + key + old))
	if err != nil || len(certs) != 2 || certs[0].Subject.CommonName != "one" || certs[1].Subject.CommonName != "two" {
		t.Fatalf("got %d, %v", len(certs), err)
	}
	for text, want := range map[string]string{
		one + block("CERTIFICATE", "no DER"):                                "cannot parse the certificate",
		one + strings.ReplaceAll(two, "CERTIFICATE", "TRUSTED CERTIFICATE"): "openssl x509",
		one + block("PKCS7", "x"):                                           "openssl pkcs7",
		key:                                                                 "no PEM certificate",
		"":                                                                  "no PEM certificate",
	} {
		if _, err := Pool([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestAKeyPairIsReadFromWhatEditorsSave(t *testing.T) {
	cert, key := certificateOf(t, "leaf")
	chain, _ := certificateOf(t, "ca")
	pair, err := LoadKeyPair(write(t, "chain.pem", mark+strings.ReplaceAll(cert+chain, "\n", "\r\n")), write(t, "leaf.key", mark+key))
	if err != nil || len(pair.Certificate) != 2 {
		t.Fatalf("%d certificates, %v", len(pair.Certificate), err)
	}
	both := write(t, "both.pem", key+cert)
	if _, err := LoadKeyPair(both, both); err != nil {
		t.Errorf("both in a file: %v", err)
	}
	locked := write(t, "locked.key", block("ENCRYPTED PRIVATE KEY", "x"))
	if _, err := LoadKeyPair(both, locked); err == nil || !strings.Contains(err.Error(), "locked.key: line 1: the private key is protected by a password") {
		t.Errorf("got %v", err)
	}
}
