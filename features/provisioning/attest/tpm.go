package attest

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"strconv"
	"time"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/device/enrollment/tpm"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/shellword"
)

// A challenge is a key that is wrapped for the enrolled TPM. The device proves that it has the TPM by
// signing its token with that key. The key is derived from the enrollment's secret and the time, so no
// node has to remember a challenge, and a stranger who asks for one causes no write. A key is accepted
// in its own period and in the next.
const challengePeriod = time.Hour

func challengeKey(secret credential.Key, at time.Time) credential.Key {
	return secret.Derive("challenge/" + strconv.FormatInt(at.Truncate(challengePeriod).Unix(), 10))
}

// Challenge returns the activation blob for an applicant that has sent the keys of its TPM. The errors
// are those of Check.
func (t *Attester) Challenge(ctx context.Context, a *ingest.Applicant) ([]byte, error) {
	e, err := t.individual(ctx, a)
	switch {
	case err != nil:
		return nil, err
	case e == nil:
		return nil, refuse(ReasonUnknownID, "unknown registration ID: %s has no individual enrollment; run %s", a.ID,
			shellword.Gemello("enrollment", "create").Operands(a.ID).With("--endorsement-key", "KEY"))
	case e.Attestation != enrollment.TPM:
		return nil, otherKind(e, "the keys of a TPM")
	case !tpm.SameKey(a.EndorsementKey, e.EndorsementKey):
		return nil, refuse(ReasonTPM, "the device's TPM does not have the endorsement key of the enrollment %s; if the TPM was replaced, run %s", e.ID,
			shellword.Gemello("enrollment", "update").Operands(e.ID).With("--endorsement-key", "KEY"))
	}
	keys, err := t.Sealer.OpenEnrollment(e)
	if err != nil {
		return nil, err
	}
	return wrap(e, a.StorageRootKey, challengeKey(keys.Primary, t.Now()))
}

func (t *Attester) checkTPMToken(token credential.Token, e *enrollment.Enrollment, secret credential.Key) (*Proof, error) {
	now := t.Now()
	// The next period is accepted too, because the node that made the challenge may be ahead of this one.
	for _, at := range [...]time.Time{now, now.Add(-challengePeriod), now.Add(t.Skew)} {
		switch _, err := token.Verify(credential.Keys{Primary: challengeKey(secret, at)}, now, t.Skew); {
		case err == nil:
			keys := credential.Keys{Primary: secret.Derive("device/primary"), Secondary: secret.Derive("device/secondary")}
			return &Proof{Enrollment: e, Credential: "tpm", Keys: keys}, nil
		case errors.Is(err, credential.ErrExpired):
			return nil, expired(token)
		}
	}
	return nil, refuse(ReasonTPM, "the SAS token was not signed with a current challenge for the TPM of the enrollment %s; the device must begin its registration again", e.ID)
}

// WrappedKey returns the activation blob that gives the device's TPM its key for the hub.
func (p *Proof) WrappedKey(storageRootKey []byte) ([]byte, error) {
	return wrap(p.Enrollment, storageRootKey, p.Keys.Primary)
}

// wrap prefers the storage root key that the device sent, because that key changes when a TPM is cleared.
func wrap(e *enrollment.Enrollment, storageRootKey []byte, key credential.Key) ([]byte, error) {
	if len(storageRootKey) == 0 {
		storageRootKey = e.StorageRootKey
	}
	secret, err := base64.StdEncoding.DecodeString(key.Reveal())
	if err != nil {
		return nil, err
	}
	blob, err := tpm.Wrap(rand.Reader, e.EndorsementKey, storageRootKey, secret)
	if errors.Is(err, tpm.ErrKey) {
		return nil, refuse(ReasonTPM, "cannot use the keys of the device's TPM: %v", err)
	}
	return blob, err
}
