package pki

import (
	"bytes"
	"slices"
	"strings"
)

// clearCritical signs the CAs of earlier versions again, with name constraints that are not critical.
// On an error, the previous certificates stay in use.
//
// RFC 5280 asks for critical constraints, but Mbed TLS does not implement them, and so refuses to
// parse such a certificate, both in its CA file and in a handshake. Clients that implement the
// constraints enforce them either way.
//
// The key, subject, dates and constraints stay the same, so each leaf is valid under both
// certificates. Clients can therefore keep their CA file, and the nodes of a cluster can be upgraded
// one by one. The first node shares its result, which the others import when they start.
func (id *Identity) clearCritical() error {
	if !slices.ContainsFunc(id.cas, (*authority).generatedAsCritical) {
		return nil
	}
	cas := slices.Clone(id.cas)
	for i, ca := range id.cas {
		if !ca.generatedAsCritical() {
			continue
		}
		template := *ca.cert
		template.PermittedDNSDomainsCritical = false
		cert, err := ca.signAgain(&template)
		if err != nil {
			return err
		}
		cas[i] = &authority{kind: ca.kind, cert: cert, key: ca.key}
	}
	if err := replaceCertificates(id.o.Dir, id.cas, cas); err != nil {
		return err
	}
	earlier := id.cas[0].earlierFile(id.o.Dir)
	id.cas = cas
	id.o.Logger.Info("signed the CA certificate again with the same key and name; clients that use Mbed TLS need the new file, and other clients can keep the previous file",
		"ca", id.CAFile(), "earlier", earlier)
	return nil
}

// generatedAsCritical reports whether gemello has created the CA with critical name constraints.
// It returns false for a CA that the user has put into the directory.
func (a *authority) generatedAsCritical() bool {
	generated := strings.HasPrefix(a.cert.Subject.CommonName, caNamePrefix) && bytes.Equal(a.cert.RawIssuer, a.cert.RawSubject)
	return generated && a.cert.PermittedDNSDomainsCritical
}
