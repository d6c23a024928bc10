package attest

import (
	"crypto/x509"
	"fmt"
	"strings"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/internal/shellword"
)

// groupSet holds the groups with their keys opened and their certificates parsed.
type groupSet struct {
	source []enrollment.Enrollment
	keyed  []keyGroup
	roots  *x509.CertPool
	byCA   map[string][]*enrollment.Enrollment // by the CA's DER
}

type keyGroup struct {
	*enrollment.Enrollment
	keys credential.Keys
}

func (t *Attester) groupSet() (*groupSet, error) {
	groups, err := t.Catalog.KnownGroups()
	if err != nil {
		return nil, err
	}
	if s := t.groups.Load(); s != nil && len(s.source) == len(groups) && (len(groups) == 0 || &s.source[0] == &groups[0]) {
		return s, nil
	}
	s := &groupSet{source: groups, roots: x509.NewCertPool(), byCA: map[string][]*enrollment.Enrollment{}}
	for i := range groups {
		if err := s.add(&groups[i], t.Sealer); err != nil {
			return nil, fmt.Errorf("cannot read the enrollment group %s: %w", groups[i].ID, err)
		}
	}
	t.groups.Store(s)
	return s, nil
}

func (s *groupSet) add(g *enrollment.Enrollment, sealer *credential.Sealer) error {
	if g.Attestation == enrollment.SymmetricKey {
		keys, err := sealer.OpenEnrollment(g)
		s.keyed = append(s.keyed, keyGroup{g, keys})
		return err
	}
	for _, c := range [...]*enrollment.Certificate{g.PrimaryCertificate, g.SecondaryCertificate} {
		if c == nil {
			continue
		}
		ca, err := x509.ParseCertificate(c.DER)
		if err != nil {
			return err
		}
		s.roots.AddCert(ca)
		s.byCA[string(c.DER)] = append(s.byCA[string(c.DER)], g)
	}
	return nil
}

// choose picks one of the proofs of groups, which come in the order of preference. A registration stays
// with the group that made it, so that the key of one group cannot take over the devices of another.
func choose(proofs []*Proof, r *enrollment.Registration) (*Proof, error) {
	if r == nil || r.Group == "" || r.Hub == "" && r.Attempt == nil {
		return proofs[0], nil
	}
	for _, p := range proofs {
		if strings.EqualFold(p.Group(), r.Group) {
			return p, nil
		}
	}
	return nil, refuse(ReasonOtherGroup, "the credential is from the group %s, but the registration belongs to the group %s; if the device has changed groups, run %s",
		proofs[0].Group(), r.Group, shellword.Gemello("registration", "delete").Operands(r.ID))
}
