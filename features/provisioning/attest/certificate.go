package attest

import (
	"crypto/x509"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/shellword"
)

// checkCertificate checks a client certificate against an individual enrollment, or against the groups
// if e is nil. TLS has already checked that the device has the certificate's private key.
func (t *Attester) checkCertificate(a *ingest.Applicant, e *enrollment.Enrollment, r *enrollment.Registration) (*Proof, error) {
	chain, leaf, now := a.PeerCertificates, a.PeerCertificates[0], t.Now()
	switch name := leaf.Subject.CommonName; {
	case credential.IssuedByHub(leaf):
		return nil, refuse(ReasonCertificate, "the device presented a certificate from the hub's own CA, which is never a factory certificate; register with the factory certificate or key, and renew with simplereenroll")
	case e != nil && e.Attestation != enrollment.X509:
		return nil, otherKind(e, "a certificate")
	// Unicode folds some letters that are not ASCII to ASCII letters, so the name must be a valid ID too.
	case !strings.EqualFold(name, a.ID) || enrollment.ValidID(name) != nil:
		return nil, refuse(ReasonCertificate, "the certificate's common name is %.140q, but the registration ID is %s; the two must be equal", name, a.ID)
	case now.Before(leaf.NotBefore) || !now.Before(leaf.NotAfter):
		return nil, refuse(ReasonExpired, "the certificate has expired or is not valid yet: it is valid from %s until %s; give the device a new certificate",
			leaf.NotBefore.UTC().Format(time.RFC3339), leaf.NotAfter.UTC().Format(time.RFC3339))
	}
	if e == nil {
		return t.checkChain(chain, r)
	}
	p, err := t.certificateProof(leaf, chain[1:], r)
	if err != nil {
		return nil, err
	}
	if !enrolled(e.PrimaryCertificate, p.Certificate) && !enrolled(e.SecondaryCertificate, p.Certificate) {
		return nil, refuse(ReasonCertificate, "the certificate with the SHA-256 thumbprint %s is not in the individual enrollment %s; add it with %s", p.Certificate.SHA256, e.ID,
			shellword.Gemello("enrollment", "update").Operands(e.ID).With("--certificate", "FILE"))
	}
	p.Enrollment = e
	return p, nil
}

// enrolled compares by the stronger thumbprint that the enrollment has.
func enrolled(want, got *enrollment.Certificate) bool {
	switch {
	case want == nil:
		return false
	case want.SHA256 != "":
		return strings.EqualFold(want.SHA256, got.SHA256)
	}
	return strings.EqualFold(want.SHA1, got.SHA1)
}

// checkChain finds the groups whose CAs a chain leads to.
func (t *Attester) checkChain(chain []*x509.Certificate, r *enrollment.Registration) (*Proof, error) {
	groups, err := t.groupSet()
	if err != nil {
		return nil, err
	}
	id := chain[0].Subject.CommonName
	if len(groups.byCA) == 0 {
		return nil, refuseForSettings(ReasonUnknownID, "unknown registration ID: %s has no individual enrollment, and no group uses certificates; run %s", id,
			shellword.Gemello("enrollment", "create").Operands(id).With("--certificate", "FILE"))
	}
	paths, err := credential.VerifiedPaths(chain, groups.roots, id, t.Now())
	if err != nil {
		return nil, refuseForSettings(ReasonCertificate, "%s has no individual enrollment, and no group accepts its certificate: %v; create a group for its CA, and have the device send the intermediate certificates", id, err)
	}
	slices.SortStableFunc(paths, func(a, b []*x509.Certificate) int { return len(a) - len(b) })
	var issuers []*x509.Certificate
	for _, path := range paths {
		issuers = append(issuers, path[1:]...)
	}
	base, err := t.certificateProof(chain[0], append(issuers, chain[1:]...), r)
	if err != nil {
		return nil, err
	}
	var proofs []*Proof
	for _, path := range paths {
		for _, g := range groups.byCA[string(path[len(path)-1].Raw)] {
			p := *base
			p.Enrollment = g
			proofs = append(proofs, &p)
		}
	}
	// A disabled group for an intermediate CA blocks its devices, even those that registered through a
	// group further up.
	if proofs[0].Enrollment.Disabled {
		return proofs[0], nil
	}
	return choose(proofs, r)
}

// certificateProof returns a proof without its enrollment, unless a certificate is revoked. The issuers
// of the registration count too, so a device cannot escape a revocation by leaving out its chain.
func (t *Attester) certificateProof(leaf *x509.Certificate, cas []*x509.Certificate, r *enrollment.Registration) (*Proof, error) {
	p := &Proof{Spelling: leaf.Subject.CommonName, Credential: "certificate", Certificate: credential.Describe(leaf)}
	p.Certificate.DER = leaf.Raw
	if r != nil && r.Certificate != nil && r.Certificate.SHA256 == p.Certificate.SHA256 {
		p.Issuers = r.Issuers
	}
	if revoked := t.Revoked(); revoked.Has([]*x509.Certificate{leaf}) || revoked.Has(cas) || revoked.HasIssuer(p.Issuers) {
		return nil, refuse(ReasonRevoked, "the certificate, or a CA above it, is revoked in tls.device_revoked; give the device a new certificate")
	}
	var issuers []string
	for _, ca := range cas {
		issuers = append(issuers, credential.Issuer(ca))
	}
	p.Issuers = joinIssuers(p.Issuers, issuers)
	return p, nil
}

// joinIssuers keeps the known issuers first, so that a device cannot push them out with a long chain.
func joinIssuers(known, more []string) []string {
	all := slices.Clone(known)
	for _, issuer := range more {
		if len(all) < device.MaxOriginIssuers && !slices.Contains(all, issuer) {
			all = append(all, issuer)
		}
	}
	return all
}
