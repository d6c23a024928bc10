package enrollment

import (
	"bytes"
	"cmp"
	"strings"
)

// Inherit completes an update with what a client cannot read of the stored enrollment, so that a client
// can fetch an enrollment, change it and send it back:
//
//   - The ID keeps its first spelling, and an empty attestation type stays as it is stored.
//   - A missing key, endorsement key or webhook URL stays as it is stored.
//   - A certificate that is given as a thumbprint is replaced by the stored certificate with that
//     thumbprint. An update without any certificate keeps both certificates.
//
// No credential is inherited when the attestation type changes. Otherwise the hidden key of a TPM
// enrollment would become a key that clients can read.
func (e *Enrollment) Inherit(stored *Enrollment) {
	e.ID, e.Attestation = stored.ID, cmp.Or(e.Attestation, stored.Attestation)
	if e.Allocation == Custom || e.WebhookAPIVersion != "" {
		keep(&e.Webhook, stored.Webhook)
	}
	if e.Attestation != stored.Attestation {
		return
	}
	switch e.Attestation {
	case SymmetricKey:
		keep(&e.Primary, stored.Primary)
		keep(&e.Secondary, stored.Secondary)
	case X509:
		if e.PrimaryCertificate == nil && e.SecondaryCertificate == nil {
			e.PrimaryCertificate, e.SecondaryCertificate = stored.PrimaryCertificate, stored.SecondaryCertificate
		}
		e.PrimaryCertificate, e.SecondaryCertificate = stored.complete(e.PrimaryCertificate), stored.complete(e.SecondaryCertificate)
	case TPM:
		keep(&e.EndorsementKey, stored.EndorsementKey)
		// Another TPM gets another key, because the previous TPM knows what is derived from the stored key.
		if bytes.Equal(e.EndorsementKey, stored.EndorsementKey) {
			keep(&e.Primary, stored.Primary)
			keep(&e.StorageRootKey, stored.StorageRootKey)
		}
	}
}

func keep(value *[]byte, stored []byte) {
	if len(*value) == 0 {
		*value = stored
	}
}

// complete returns the enrollment's certificate that c names by a thumbprint, or else c.
func (e *Enrollment) complete(c *Certificate) *Certificate {
	if c == nil || len(c.DER) > 0 {
		return c
	}
	for _, stored := range []*Certificate{e.PrimaryCertificate, e.SecondaryCertificate} {
		if c.Same(stored) && len(stored.DER) > 0 {
			return stored
		}
	}
	return c
}

// Same reports whether two certificates have the same thumbprint. SHA-256 decides if both have such a
// thumbprint. A nil certificate equals no other.
func (c *Certificate) Same(other *Certificate) bool {
	switch {
	case c == nil || other == nil:
		return false
	case c.SHA256 != "" && other.SHA256 != "":
		return strings.EqualFold(c.SHA256, other.SHA256)
	}
	return c.SHA1 != "" && strings.EqualFold(c.SHA1, other.SHA1)
}
