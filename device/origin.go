package device

import "encoding/binary"

// MaxOriginIssuers is how many issuers an origin lists at most.
const MaxOriginIssuers = 10

// Origin says how a device registered with the provisioning service. It is part of the identity, so
// it disappears with the device: a device that an operator creates under the same ID has none.
type Origin struct {
	RegistrationID string `json:"registrationId"`
	GroupID        string `json:"enrollmentGroupId,omitempty"` // empty for an individual enrollment
	Attestation    string `json:"attestationType"`
	Thumbprint     string `json:"thumbprint,omitempty"` // SHA-256 of the certificate that the device registered with
	// Issuers has the SHA-256 and SHA-1 thumbprints of each CA above that certificate, joined by
	// a slash. The hub needs them to apply revocations, because a device may present its certificate
	// without the chain.
	Issuers []string `json:"issuers,omitempty"`
}

// maxOriginText limits each text in an origin.
const maxOriginText = 128

func (o *Origin) valid() bool {
	longest := max(len(o.RegistrationID), len(o.GroupID), len(o.Attestation), len(o.Thumbprint))
	for _, issuer := range o.Issuers {
		longest = max(longest, len(issuer))
	}
	return o.RegistrationID != "" && longest <= maxOriginText && len(o.Issuers) <= MaxOriginIssuers
}

func (o *Origin) append(dst []byte) []byte {
	dst = appendText(appendText(appendText(dst, o.RegistrationID), o.GroupID), o.Attestation)
	dst = binary.AppendUvarint(appendText(dst, o.Thumbprint), uint64(len(o.Issuers)))
	for _, issuer := range o.Issuers {
		dst = appendText(dst, issuer)
	}
	return dst
}

func (d *decoder) origin() *Origin {
	o := &Origin{RegistrationID: d.string(), GroupID: d.string(), Attestation: d.string(), Thumbprint: d.string()}
	n := d.uint()
	if n > MaxOriginIssuers {
		d.fail()
		return nil
	}
	for range n {
		o.Issuers = append(o.Issuers, d.string())
	}
	return o
}
