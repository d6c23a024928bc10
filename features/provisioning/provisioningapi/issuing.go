package provisioningapi

import (
	"cmp"
	"fmt"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/enrollment"
)

// checkIssuing returns an error if a change needs an admin because of the certificates that an
// enrollment issues. stored is the zero value for a new enrollment.
//
// Whoever decides which credentials such an enrollment admits, or under which device ID, can get a
// certificate. Symmetric keys are the exception here, because a policy that may replace them may also
// read them. An operator can do neither; see adminOnlyChange.
func checkIssuing(given, stored enrollment.Enrollment) error {
	if given.CertificateSeconds != stored.CertificateSeconds {
		return fmt.Errorf("%w: only an admin can set an enrollment's issueCertificates or certificateValidity; leave these fields out, or send them unchanged", rest.ErrForbidden)
	}
	if !stored.IssuesCertificates() {
		return nil
	}
	given.Inherit(&stored)
	if !sameAttestation(&given, &stored) || cmp.Or(given.DeviceID, stored.ID) != cmp.Or(stored.DeviceID, stored.ID) || given.AdoptExisting != stored.AdoptExisting {
		return fmt.Errorf("%w: the enrollment %s issues certificates, so only an admin can change its attestation type, certificates, TPM keys, deviceId or adoptExisting", rest.ErrForbidden, stored.ID)
	}
	return nil
}
