package authority

import (
	"bytes"
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/internal/textfile"
)

// Limits of an imported chain, which the hub stores and sends with each certificate.
const (
	maxChain      = 8
	maxChainBytes = 16 << 10
)

// Import returns the CA of a company's PKI. certificates has the CA's certificate, and optionally
// its issuers, in any order. Both arguments are PEM, and may be the same text. The error says why
// other systems would reject the certificates of this CA.
func Import(certificates, privateKey []byte, now time.Time) (*CA, error) {
	all, err := textfile.Certificates(certificates)
	switch {
	case err != nil:
		return nil, fmt.Errorf("cannot read the CA's certificate: %w", err)
	case len(all) == 0:
		return nil, errors.New("cannot read the CA's certificate: the file contains no certificate in PEM format")
	}
	key, err := parsePrivateKey(privateKey)
	if err != nil {
		return nil, fmt.Errorf("cannot read the CA's key: %w", err)
	}
	if err := checkKey(key.Public()); err != nil {
		return nil, fmt.Errorf("cannot use the CA's key: %w", err)
	}
	own := slices.IndexFunc(all, func(c *x509.Certificate) bool { return HasKey(c, key.Public()) })
	if own < 0 {
		return nil, fmt.Errorf("the private key does not match the certificate %s; specify the key from which the CA's request was made", name(all[0]))
	}
	chain, err := orderChain(all[own], all)
	if err != nil {
		return nil, err
	}
	for i, c := range chain {
		if err := checkIssuer(c, i, now); err != nil {
			return nil, fmt.Errorf("the certificate %s %w", name(c), err)
		}
		if i == 0 {
			continue
		}
		if err := chain[i-1].CheckSignatureFrom(c); err != nil {
			return nil, fmt.Errorf("cannot verify that %s has signed %s: %w; specify the CA's own chain", name(c), name(chain[i-1]), err)
		}
	}
	return &CA{Chain: chain, Key: key}, nil
}

// orderChain returns own and then its issuers. All certificates must belong to that chain.
func orderChain(own *x509.Certificate, all []*x509.Certificate) ([]*x509.Certificate, error) {
	var chain []*x509.Certificate
	size, rest := 0, slices.Clone(all)
	for c := own; ; {
		chain, size = append(chain, c), size+len(c.Raw)
		if len(chain) > maxChain || size > maxChainBytes {
			return nil, fmt.Errorf("the CA's chain is too long; it can have at most %d certificates of %d bytes in total", maxChain, maxChainBytes)
		}
		if rest = slices.DeleteFunc(rest, c.Equal); len(rest) == 0 {
			return chain, nil
		}
		next := slices.IndexFunc(rest, func(issuer *x509.Certificate) bool { return bytes.Equal(issuer.RawSubject, c.RawIssuer) })
		if next < 0 {
			return nil, fmt.Errorf("the certificate %s is not in the chain of %s; remove it, or add the missing issuer", name(rest[0]), name(own))
		}
		c = rest[next]
	}
}

// checkIssuer checks a certificate that has the given number of CAs below it. The text of the error
// continues a sentence about the certificate.
func checkIssuer(c *x509.Certificate, below int, now time.Time) error {
	restricted := len(c.ExtKeyUsage)+len(c.UnknownExtKeyUsage) > 0
	switch {
	case !c.BasicConstraintsValid || !c.IsCA:
		return errors.New("is not a CA; ask your PKI for a certificate with basicConstraints CA:TRUE")
	case !allows(c, x509.KeyUsageCertSign):
		return errors.New("may not sign certificates; ask your PKI for the key usages keyCertSign and cRLSign")
	case restricted && !slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageClientAuth) && !slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageAny):
		return errors.New("does not allow client authentication; ask your PKI for the extended key usage clientAuth")
	case (c.MaxPathLen > 0 || c.MaxPathLenZero) && below > c.MaxPathLen:
		return fmt.Errorf("allows only %d CAs below it (pathlen), but the chain has %d; ask your PKI for a certificate from another issuer", c.MaxPathLen, below)
	case !now.Before(c.NotAfter):
		return fmt.Errorf("expired on %s; ask your PKI for a new one", day(c.NotAfter))
	case now.Add(Backdating).Before(c.NotBefore):
		return fmt.Errorf("is not valid before %s; check the clock, or try again then", c.NotBefore.UTC().Format(time.RFC3339))
	case requiresDirectoryName(c):
		return errors.New("has a name constraint on the subject (dirName), but a device's subject is only its ID; ask your PKI for a certificate without that constraint")
	}
	return nil
}

// requiresDirectoryName reports whether a CA permits only subjects below some name (RFC 5280, 4.2.1.10).
// Go does not parse this kind of constraint.
func requiresDirectoryName(c *x509.Certificate) bool {
	const directoryName = 4
	type subtree struct{ Base asn1.RawValue }
	for _, e := range c.Extensions {
		if !e.Id.Equal(oidNameConstraints) {
			continue
		}
		var constraints struct {
			Permitted []subtree `asn1:"optional,tag:0"`
		}
		if _, err := asn1.Unmarshal(e.Value, &constraints); err == nil {
			return slices.ContainsFunc(constraints.Permitted, func(s subtree) bool { return s.Base.Tag == directoryName })
		}
	}
	return false
}

// Warnings returns what an admin should know about a CA that works in the hub.
func (ca *CA) Warnings(now time.Time) (list []string) {
	const soon = 90 * 24 * time.Hour
	if err := ca.CheckExpiry(now); err != nil {
		list = append(list, err.Error())
	} else if ca.NotAfter().Sub(now) < soon {
		list = append(list, fmt.Sprintf("the CA expires on %s, and so do all of its certificates; run \"gemello ca rotate\" well before that", day(ca.NotAfter())))
	}
	if !ca.signsCRLs() {
		list = append(list, "the CA lacks the key usage cRLSign, so other systems will reject its CRL; the hub still enforces revocations")
	}
	for _, c := range ca.Chain {
		if len(c.PermittedDNSDomains) > 0 {
			list = append(list, fmt.Sprintf("%s permits only some DNS names, so other systems may reject a device whose ID looks like a host name", name(c)))
		}
		if len(c.UnhandledCriticalExtensions) > 0 {
			list = append(list, fmt.Sprintf("%s has the critical extension %s, which other systems may not support", name(c), c.UnhandledCriticalExtensions[0]))
		}
	}
	return list
}
