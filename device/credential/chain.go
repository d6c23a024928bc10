package credential

import (
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"fmt"
	"time"
)

// maxChain is how many certificates a client may show: more only cost work.
const maxChain = 10

var oidCommonName = asn1.ObjectIdentifier{2, 5, 4, 3}

// ErrCertificate says that a certificate does not prove the name it was shown for.
var ErrCertificate = errors.New("invalid client certificate")

// VerifyChain checks that a client's certificate, the first of the chain, has
// name as its common name and leads over the rest of the chain, in any order, to
// one of the roots (azure-iot-wire 1.4). until is when the certificate ends. The
// error wraps ErrCertificate.
func VerifyChain(chain []*x509.Certificate, roots *x509.CertPool, name string, now time.Time) (until time.Time, err error) {
	if _, err := VerifiedPaths(chain, roots, name, now); err != nil {
		return until, err
	}
	return chain[0].NotAfter, nil
}

// VerifiedPaths is VerifyChain for callers that need to know the issuers. It returns every path from
// the client's certificate to a root.
func VerifiedPaths(chain []*x509.Certificate, roots *x509.CertPool, name string, now time.Time) ([][]*x509.Certificate, error) {
	switch {
	case len(chain) == 0 || len(chain) > maxChain:
		return nil, fmt.Errorf("%w: the certificate chain has %d certificates; it must have 1 to %d", ErrCertificate, len(chain), maxChain)
	case roots == nil:
		return nil, fmt.Errorf("%w: the hub has no trusted CA for device certificates; set tls.device_ca", ErrCertificate)
	case chain[0].Subject.CommonName != name:
		return nil, fmt.Errorf("%w: the certificate's common name is %.140q, but must be %q", ErrCertificate, chain[0].Subject.CommonName, name)
	case commonNames(chain[0]) > 1:
		return nil, fmt.Errorf("%w: the certificate has several common names; it must have only the name %q", ErrCertificate, name)
	case chain[0].IsCA:
		return nil, fmt.Errorf("%w: a CA certificate cannot be used as a device certificate", ErrCertificate)
	}
	between := x509.NewCertPool()
	for _, c := range chain[1:] {
		between.AddCert(c)
	}
	paths, err := chain[0].Verify(x509.VerifyOptions{
		Roots: roots, Intermediates: between, CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	})
	if err != nil {
		return nil, fmt.Errorf("%w: cannot verify the certificate chain: %w", ErrCertificate, err)
	}
	return paths, nil
}

// commonNames counts the common names of a certificate's subject, of which
// x509 shows the last.
func commonNames(c *x509.Certificate) (n int) {
	for _, a := range c.Subject.Names {
		if a.Type.Equal(oidCommonName) {
			n++
		}
	}
	return n
}
