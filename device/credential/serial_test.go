package credential

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"math/big"
	"testing"
)

// This test depends on the godebug line in go.mod.
func TestACertificateMayHaveANegativeSerialNumber(t *testing.T) {
	key, template := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), &x509.Certificate{SerialNumber: big.NewInt(0x7f)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	// Go cannot create such a certificate, so the test changes the encoded integer.
	c, err := x509.ParseCertificate(bytes.Replace(der, []byte{2, 1, 0x7f}, []byte{2, 1, 0x81}, 1))
	if err != nil {
		t.Fatal(err)
	}
	if got := Describe(c).Serial; got != "-7F" {
		t.Errorf("the serial number is %s", got)
	}
}
