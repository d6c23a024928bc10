package attest

import (
	"errors"
	"slices"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/shellword"
)

// checkToken checks a SAS token against an individual enrollment, or against the groups if e is nil.
// The token's policy name is ignored, because the SDKs send "registration", an empty name or none.
func (t *Attester) checkToken(a *ingest.Applicant, e *enrollment.Enrollment, r *enrollment.Registration) (*Proof, error) {
	token, err := credential.ParseToken(a.Token)
	if err == nil {
		err = token.CoversRegistration(a.Scope, a.ID)
	}
	switch {
	case err != nil:
		return nil, refuse(ReasonToken, "%v; the device must send a SAS token for SCOPE/registrations/ID", err)
	case e == nil:
		return t.checkGroupToken(a.ID, token, r)
	case e.Attestation == enrollment.X509:
		return nil, otherKind(e, "a SAS token")
	}
	keys, err := t.Sealer.OpenEnrollment(e)
	if err != nil {
		return nil, err
	}
	if e.Attestation == enrollment.TPM {
		return t.checkTPMToken(token, e, keys.Primary)
	}
	switch which, err := token.Verify(keys, t.Now(), t.Skew); {
	case err == nil:
		return &Proof{Enrollment: e, Credential: which, Keys: keys}, nil
	case errors.Is(err, credential.ErrExpired):
		return nil, expired(token)
	}
	return nil, refuse(ReasonKey, "wrong key: the SAS token was not signed with a key of the individual enrollment %s; compare the device's key with the output of %s", e.ID,
		shellword.Gemello("enrollment", "show").Operands(e.ID).With("--json"))
}

func (t *Attester) checkGroupToken(id string, token credential.Token, r *enrollment.Registration) (*Proof, error) {
	groups, err := t.groupSet()
	if err != nil {
		return nil, err
	}
	// The key depends on the case of the ID that it was derived from, which may not be the case that
	// the device uses now.
	spellings := []string{id, enrollment.Key(id)}
	if r != nil {
		spellings = append(spellings, r.ID)
	}
	slices.Sort(spellings)
	spellings = slices.Compact(spellings)

	var enabled, disabled []*Proof
	for _, g := range groups.keyed {
		for _, spelling := range spellings {
			keys := g.keys.Derive(spelling)
			switch which, err := token.Verify(keys, t.Now(), t.Skew); {
			case errors.Is(err, credential.ErrExpired):
				return nil, expired(token)
			case err != nil:
			case g.Disabled:
				disabled = append(disabled, &Proof{Enrollment: g.Enrollment, Spelling: spelling, Credential: which, Keys: keys})
			default:
				enabled = append(enabled, &Proof{Enrollment: g.Enrollment, Spelling: spelling, Credential: which, Keys: keys})
			}
		}
		// Firmware that holds the group's key instead of a derived key is a common mistake.
		if _, err := token.Verify(g.keys, t.Now(), t.Skew); err == nil {
			return nil, refuse(ReasonKey, "wrong key: the device signs with the key of the group %s itself; give the device its own key from %s", g.ID,
				shellword.Gemello("enrollment-group", "key").Operands(g.ID, id))
		}
	}
	switch proofs := slices.Concat(enabled, disabled); {
	case len(proofs) > 0:
		return choose(proofs, r)
	case r != nil && r.Group != "":
		return nil, refuseForSettings(ReasonKey, "wrong key: the device registered through the group %s, but its SAS token was not signed with a key derived from any group; compare the device's key with the output of %s", r.Group,
			shellword.Gemello("enrollment-group", "key").Operands(r.Group, id))
	case len(groups.keyed) > 0:
		return nil, refuseForSettings(ReasonUnknownID, "unknown registration ID or wrong key: %s has no individual enrollment, and its SAS token was not signed with a key derived from any group; run %s, or compare the device's key with the output of %s", id,
			shellword.Gemello("enrollment", "create").Operands(id), shellword.Gemello("enrollment-group", "key", "GROUP").Operands(id))
	}
	return nil, refuseForSettings(ReasonUnknownID, "unknown registration ID: %s has no individual enrollment, and no group uses keys; run %s", id, shellword.Gemello("enrollment", "create").Operands(id))
}

func expired(token credential.Token) error {
	return refuse(ReasonExpired, "the SAS token has expired (%s); if the token was new, check the device's clock", token.About())
}
