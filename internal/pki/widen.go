package pki

import (
	"crypto/rand"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// fits reports whether the CA's dates fit the clock for long enough.
func (a *authority) fits(now time.Time) bool {
	return !now.Before(a.cert.NotBefore) && now.Before(a.cert.NotAfter.Add(-caRenewBefore))
}

// widen makes the certificates of all CAs anew with dates that fit the clock as well:
// clients are given them as one file, and so that ends at one time.
func widen(dir string, all []*authority, now time.Time) ([]*authority, error) {
	wider := make([]*authority, len(all))
	for i, a := range all {
		template := *a.cert
		if from := now.Add(-caBackdate); from.Before(template.NotBefore) {
			template.NotBefore = from
		}
		if until := now.Add(caLifetime); until.After(template.NotAfter) {
			template.NotAfter = until
		}
		cert, err := a.signAgain(&template)
		if err != nil {
			return nil, fmt.Errorf("cannot renew the CA: %w", err)
		}
		wider[i] = &authority{kind: a.kind, cert: cert, key: a.key}
	}
	return wider, replaceCertificates(dir, all, wider)
}

// signAgain signs an edited copy of the CA's certificate. It gives the copy a new serial number,
// because some clients reject two certificates with the same issuer and number.
func (a *authority) signAgain(template *x509.Certificate) (*x509.Certificate, error) {
	template.SerialNumber = newSerial()
	der, err := x509.CreateCertificate(rand.Reader, template, template, a.key.Public(), a.key)
	if err != nil {
		return nil, err
	}
	return x509.ParseCertificate(der)
}

// earlierFile is where caFile is kept when another one takes its place; a is the first in it.
func (a *authority) earlierFile(dir string) string {
	return filepath.Join(dir, fmt.Sprintf("ca-%x.pem", a.cert.SerialNumber.Bytes()[:4]))
}

// earlier returns the files that clients were given before the CA was signed again.
func (a *authority) earlier(dir string) map[string]*x509.Certificate {
	out := map[string]*x509.Certificate{}
	files, _ := filepath.Glob(filepath.Join(dir, "ca-*.pem")) // the pattern is right
	for _, f := range files {
		b, err := os.ReadFile(f)
		if err != nil {
			continue // deleted, or nothing that could be told of
		}
		if c, err := parseCertificate(b); err == nil && a.owns(c) {
			out[f] = c
		}
	}
	return out
}
