package catest

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"testing"
	"time"
)

// Start is the time at which every test begins.
func Start() time.Time { return time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC) }

// Must returns v, and panics if a step of a test's setup has failed.
func Must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// Key returns a new P-256 key.
func Key() crypto.Signer { return Must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)) }

// CSR returns a certificate request in DER.
func CSR(key crypto.Signer, name string, extensions ...pkix.Extension) []byte {
	return Must(x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{Subject: pkix.Name{CommonName: name}, ExtraExtensions: extensions}, key))
}

// AskForCA returns the extension CA:TRUE.
func AskForCA() pkix.Extension {
	return pkix.Extension{Id: []int{2, 5, 29, 19}, Value: []byte{0x30, 3, 1, 1, 0xff}}
}

// PEM returns one PEM block.
func PEM(kind string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
}

// CompanyCA is a CA of a company's PKI.
type CompanyCA struct {
	*x509.Certificate
	Key crypto.Signer
}

// NewCompanyCA returns a CA that is valid for a year from Start. It is a root if issuer is nil. If key
// is nil, the CA gets a new key.
func NewCompanyCA(t testing.TB, name string, issuer *CompanyCA, key crypto.Signer, edits ...func(*x509.Certificate)) *CompanyCA {
	t.Helper()
	if key == nil {
		key = Key()
	}
	c := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, NotBefore: Start(), NotAfter: Start().AddDate(1, 0, 0),
		BasicConstraintsValid: true, IsCA: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
	}
	for _, edit := range edits {
		edit(c)
	}
	if issuer == nil {
		issuer = &CompanyCA{c, key}
	}
	der, err := x509.CreateCertificate(rand.Reader, c, issuer.Certificate, key.Public(), issuer.Key)
	if err != nil {
		t.Fatal(err)
	}
	return &CompanyCA{Must(x509.ParseCertificate(der)), key}
}

// PEM returns the CA's certificate.
func (ca *CompanyCA) PEM() string { return PEM("CERTIFICATE", ca.Raw) }

// KeyPEM returns the CA's key in the format PKCS #8.
func (ca *CompanyCA) KeyPEM() string {
	return PEM("PRIVATE KEY", Must(x509.MarshalPKCS8PrivateKey(ca.Key)))
}
