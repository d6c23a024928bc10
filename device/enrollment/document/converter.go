package document

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/internal/duration"
)

// Converter converts between stored enrollments and their JSON objects.
type Converter struct {
	Sealer *credential.Sealer
	// Hostnames are the names of the own hub. Objects show the first name, and can give any of them.
	Hostnames []string
}

// OwnHub returns the host name by which objects show the own hub.
func (c Converter) OwnHub() string {
	if len(c.Hostnames) == 0 {
		return ""
	}
	return c.Hostnames[0]
}

// Detail says how much of an enrollment its object shows.
type Detail int

// Each level of detail includes the level before it.
const (
	Public      Detail = iota // no keys, and the webhook's URL with Mask in place of its secrets
	WithSecrets               // keys and the webhook's whole URL, as Azure responds to a PUT
	Whole                     // also the certificates, so that another hub can import the object
)

// FromEnrollment returns the object of an individual enrollment or a group. It fails only if a
// secret cannot be decrypted.
func (c Converter) FromEnrollment(e *enrollment.Enrollment, detail Detail) (d Enrollment, err error) {
	d = Enrollment{
		RegistrationID: e.ID, DeviceID: e.DeviceID, ProvisioningStatus: Enabled, Capabilities: Capabilities{e.Edge},
		InitialTwin: FromTwin(e.Twin), ReprovisionPolicy: FromReprovision(e.Reprovision),
		Information: e.Information, CredentialPolicy: e.CredentialPolicy,
		ETag: `"` + e.ETag + `"`, Created: Time(e.Created), Updated: Time(e.Updated),
	}
	if e.Group {
		d.RegistrationID, d.GroupID, d.AdoptExisting = "", e.ID, new(e.AdoptExisting)
	}
	if e.Disabled {
		d.ProvisioningStatus = Disabled
	}
	if e.IssuesCertificates() {
		d.IssueCertificates, d.CertificateValidity = new(true), duration.Format(e.CertificateValidity())
	}
	if d.Attestation, err = c.FromAttestation(e, detail); err == nil {
		err = c.fromAllocation(&d, e, detail)
	}
	return d, err
}

// ToEnrollment checks the object of an individual enrollment or a group, and returns the enrollment with
// its secrets sealed. It ignores read-only members. Secrets that d lacks stay missing, and a certificate
// that d only describes has no DER: the catalog takes these from the stored enrollment.
//
// An error for a mistake in d wraps device.ErrArgument, device.ErrFormat or device.ErrTooLarge.
func (c Converter) ToEnrollment(d *Enrollment, group bool) (e enrollment.Enrollment, err error) {
	e = enrollment.Enrollment{
		ID: d.ID(group), Group: group, DeviceID: d.DeviceID, Edge: d.Capabilities.Edge,
		AdoptExisting: d.AdoptExisting != nil && *d.AdoptExisting, Reprovision: d.ReprovisionPolicy.Policy(),
	}
	if err := d.check(group); err != nil {
		return e, err
	}
	if d.ProvisioningStatus != "" {
		status, err := oneOf("provisioningStatus", d.ProvisioningStatus, Enabled, Disabled)
		if err != nil {
			return e, err
		}
		e.Disabled = status == Disabled
	}
	if e.CertificateSeconds, err = d.certificateSeconds(); err != nil {
		return e, err
	}
	if e.Twin, err = ToTwin(d.InitialTwin); err != nil {
		return e, err
	}
	if e.Information, err = opaque("optionalDeviceInformation", d.Information); err != nil {
		return e, err
	}
	if e.CredentialPolicy, err = opaque("credentialPolicy", d.CredentialPolicy); err != nil {
		return e, err
	}
	if err = c.setAttestation(&e, &d.Attestation); err == nil {
		err = c.setAllocation(&e, d)
	}
	return e, err
}

// ID returns the group ID or the registration ID.
func (d *Enrollment) ID(group bool) string {
	if group {
		return d.GroupID
	}
	return d.RegistrationID
}

// check refuses invalid IDs, members of the other kind of enrollment, and features that the hub lacks.
func (d *Enrollment) check(group bool) error {
	switch {
	case group && d.GroupID == "":
		return fmt.Errorf("%w: an enrollment group requires enrollmentGroupId", device.ErrNull)
	case !group && d.RegistrationID == "":
		return fmt.Errorf("%w: an individual enrollment requires registrationId", device.ErrNull)
	case group && d.DeviceID != "":
		return fmt.Errorf("%w: an enrollment group cannot have a deviceId; its devices are named by their registration IDs", device.ErrArgument)
	case !group && d.AdoptExisting != nil && *d.AdoptExisting:
		return fmt.Errorf("%w: adoptExisting applies only to enrollment groups", device.ErrArgument)
	}
	if err := enrollment.ValidID(d.ID(group)); err != nil {
		return err
	}
	if d.DeviceID != "" {
		if err := device.ValidID(d.DeviceID); err != nil {
			return fmt.Errorf("deviceId: %w", err)
		}
	}
	for _, member := range []struct {
		name  string
		value json.RawMessage
	}{
		{"clientCertificateIssuancePolicy", d.IssuancePolicy}, {"credentialPolicyName", d.CredentialPolicyName},
		{"certificatePolicyName", d.CertificatePolicyName}, {"certificateAuthorityName", d.AuthorityName},
	} {
		if !blank(member.value) {
			return fmt.Errorf("%w: %s is not supported; remove this field, and have an admin set issueCertificates (--issue-certificates) instead", device.ErrArgument, member.name)
		}
	}
	return nil
}

// FromReprovision returns the object of a reprovisioning policy.
func FromReprovision(policy enrollment.Reprovision) *ReprovisionPolicy {
	return &ReprovisionPolicy{new(policy != enrollment.Never), new(policy != enrollment.Never && policy != enrollment.Reset)}
}

// Policy returns the reprovisioning policy that the object stands for. A nil object means Migrate.
func (p *ReprovisionPolicy) Policy() enrollment.Reprovision {
	switch {
	case p != nil && p.UpdateHubAssignment != nil && !*p.UpdateHubAssignment:
		return enrollment.Never
	case p != nil && p.MigrateDeviceData != nil && !*p.MigrateDeviceData:
		return enrollment.Reset
	}
	return enrollment.Migrate
}

// maxOpaque limits a member that the hub only keeps for clients.
const maxOpaque = 32 << 10

// opaque returns such a member without white space, or nil if the member is blank.
func opaque(member string, raw json.RawMessage) (json.RawMessage, error) {
	if blank(raw) {
		return nil, nil
	}
	var compact bytes.Buffer
	if err := json.Compact(&compact, raw); err != nil {
		return nil, fmt.Errorf("%w: %s: %w", device.ErrFormat, member, err)
	}
	if compact.Len() > maxOpaque {
		return nil, fmt.Errorf("%w: %s has %d bytes; at most %d are allowed", device.ErrTooLarge, member, compact.Len(), maxOpaque)
	}
	return compact.Bytes(), nil
}

// oneOf returns the choice that equals text in any case.
func oneOf[T ~string](member, text string, choices ...T) (T, error) {
	names := make([]string, len(choices))
	for i, choice := range choices {
		if names[i] = string(choice); strings.EqualFold(text, names[i]) {
			return choice, nil
		}
	}
	last := len(names) - 1
	return "", fmt.Errorf("%w: %s must be %s or %s, not %.40q", device.ErrArgument, member, strings.Join(names[:last], ", "), names[last], text)
}
