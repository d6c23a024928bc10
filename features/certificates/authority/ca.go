package authority

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"fmt"
	"slices"
	"time"
)

const (
	// Lifetime is the validity of a CA that [New] creates.
	Lifetime = 20 * 365 * 24 * time.Hour
	// Backdating starts a certificate early, for a verifier whose clock is behind.
	Backdating = 5 * time.Minute
)

// CA is a certificate authority with its private key. It is never modified.
type CA struct {
	// Chain starts with the CA's certificate, which its issuers follow. The root may be missing.
	Chain []*x509.Certificate
	Key   crypto.Signer
}

// New creates a self-signed CA with an ECDSA P-256 key.
func New(hubName string, now time.Time) (*CA, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("cannot generate the CA's key: %w", err)
	}
	template := &x509.Certificate{
		// Some verifiers find a CA or its CRL by the name alone, so each CA gets a name of its own.
		Subject:   pkix.Name{Organization: []string{hubName}, CommonName: "gemello device CA " + rand.Text()[:8]},
		NotBefore: now.Add(-Backdating), NotAfter: now.Add(Lifetime),
		BasicConstraintsValid: true, IsCA: true, MaxPathLenZero: true,
		KeyUsage:    x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	certificate, err := sign(template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	return &CA{Chain: []*x509.Certificate{certificate}, Key: key}, nil
}

func sign(template, issuer *x509.Certificate, subject crypto.PublicKey, key crypto.Signer) (*x509.Certificate, error) {
	der, err := x509.CreateCertificate(rand.Reader, template, issuer, subject, key)
	if err != nil {
		return nil, fmt.Errorf("cannot sign the certificate of %q: %w", template.Subject.CommonName, err)
	}
	return x509.ParseCertificate(der)
}

// Certificate returns the CA's own certificate.
func (ca *CA) Certificate() *x509.Certificate { return ca.Chain[0] }

// ID returns 16 hexadecimal digits that depend on the CA's name and key. A CA whose certificate was
// extended keeps its ID, because verifiers take both certificates for one issuer with one CRL.
func (ca *CA) ID() string {
	c := ca.Certificate()
	sum := sha256.Sum256(slices.Concat(c.RawSubject, c.RawSubjectPublicKeyInfo))
	return hex.EncodeToString(sum[:8])
}

// NotAfter returns when the first certificate of the chain expires.
func (ca *CA) NotAfter() time.Time {
	return slices.MinFunc(ca.Chain, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }).NotAfter
}

// signsCRLs reports whether verifiers accept a CRL from this CA.
func (ca *CA) signsCRLs() bool { return allows(ca.Certificate(), x509.KeyUsageCRLSign) }

// allows reports whether a certificate's key may be used in a way. Without a key usage, all ways are allowed.
func allows(c *x509.Certificate, usage x509.KeyUsage) bool {
	return c.KeyUsage == 0 || c.KeyUsage&usage != 0
}
