package enrollment

import (
	"cmp"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
)

// Size limits in bytes. With them, an enrollment always fits into one record of the log.
const (
	maxSealedKey        = 128
	maxCertificate      = 16 << 10
	maxCertificateText  = 4 << 10 // subject, issuer and serial number together
	maxTPMKey           = 2 << 10
	maxHostName         = 255
	maxWebhook          = 8 << 10
	maxAPIVersion       = 64
	maxInformation      = 32 << 10
	maxCredentialPolicy = 4 << 10
)

// SetDefaults fills in the attestation and the policies that an enrollment leaves empty.
func (e *Enrollment) SetDefaults() {
	e.Attestation = cmp.Or(e.Attestation, SymmetricKey)
	e.Reprovision = cmp.Or(e.Reprovision, Migrate)
	e.Allocation = cmp.Or(e.Allocation, Hashed)
}

// Validate checks an enrollment as it is about to be stored, with its defaults and secrets. The
// error wraps device.ErrArgument, or an error of device.Twin.Apply if the initial twin is invalid.
func (e *Enrollment) Validate() error {
	if err := ValidID(e.ID); err != nil {
		return err
	}
	for _, check := range []func() error{e.checkKind, e.checkAttestation, e.checkPolicies, e.checkExtras, e.Twin.Validate} {
		if err := check(); err != nil {
			return err
		}
	}
	return nil
}

func invalid(format string, args ...any) error {
	return fmt.Errorf("%w: %s", device.ErrArgument, fmt.Sprintf(format, args...))
}

// checkKind checks the members that only groups or only individual enrollments have.
func (e *Enrollment) checkKind() error {
	switch {
	case e.Group && e.DeviceID != "":
		return invalid("an enrollment group cannot have a device ID; each of its devices is named after its registration ID")
	case e.Group && e.Attestation == TPM:
		return invalid("an enrollment group cannot use TPM attestation; create an individual enrollment for each device")
	case !e.Group && e.AdoptExisting:
		return invalid("only an enrollment group has the option to adopt existing devices; an individual enrollment always does so")
	case e.DeviceID != "":
		if err := device.ValidID(e.DeviceID); err != nil {
			return fmt.Errorf("cannot use the enrollment's device ID: %w", err)
		}
	}
	return nil
}

func (e *Enrollment) checkAttestation() error {
	hasCertificate := e.PrimaryCertificate != nil || e.SecondaryCertificate != nil
	switch a := e.Attestation; {
	case a != SymmetricKey && a != X509 && a != TPM:
		return invalid("unknown attestation type %.40q; use %s, %s or %s", a, SymmetricKey, X509, TPM)
	case a != X509 && hasCertificate:
		return invalid("an enrollment with the attestation type %s cannot have a certificate", a)
	case a != TPM && len(e.EndorsementKey)+len(e.StorageRootKey) > 0:
		return invalid("an enrollment with the attestation type %s cannot have TPM keys", a)
	case a == X509 && len(e.Primary) > 0, a != SymmetricKey && len(e.Secondary) > 0:
		return invalid("an enrollment with the attestation type %s cannot have symmetric keys", a)
	case a == X509 && !hasCertificate:
		return invalid("an enrollment with the attestation type %s needs a certificate", a)
	case a == TPM && len(e.EndorsementKey) == 0:
		return invalid("an enrollment with the attestation type %s needs an endorsement key", a)
	case a != X509 && len(e.Primary) == 0, a == SymmetricKey && len(e.Secondary) == 0:
		return invalid("the enrollment lacks a key")
	case max(len(e.Primary), len(e.Secondary)) > maxSealedKey:
		return invalid("an encrypted key is longer than %d bytes", maxSealedKey)
	case max(len(e.EndorsementKey), len(e.StorageRootKey)) > maxTPMKey:
		return invalid("a TPM key is longer than %d bytes", maxTPMKey)
	}
	if err := e.PrimaryCertificate.check("primary", e.Group); err != nil {
		return err
	}
	return e.SecondaryCertificate.check("secondary", e.Group)
}

// check accepts a missing certificate.
func (c *Certificate) check(slot string, group bool) error {
	switch {
	case c == nil:
	case group && len(c.DER) == 0:
		return invalid("the group's %s CA certificate is missing, and its thumbprint is not enough; provide the certificate itself", slot)
	case c.SHA1 == "" && c.SHA256 == "":
		return invalid("the %s certificate is empty; provide the certificate or its thumbprint", slot)
	case !isThumbprint(c.SHA1, 40), !isThumbprint(c.SHA256, 64):
		return invalid("the %s certificate has an invalid thumbprint; a SHA-1 thumbprint has 40 hexadecimal digits, and a SHA-256 thumbprint has 64", slot)
	case len(c.DER) > maxCertificate:
		return invalid("the %s certificate has %d bytes; at most %d are allowed", slot, len(c.DER), maxCertificate)
	case len(c.Subject)+len(c.Issuer)+len(c.Serial) > maxCertificateText:
		return invalid("the subject, issuer and serial number of the %s certificate are longer than %d bytes", slot, maxCertificateText)
	}
	return nil
}

// isThumbprint accepts an empty text.
func isThumbprint(text string, digits int) bool {
	_, err := hex.DecodeString(text)
	return text == "" || err == nil && len(text) == digits && text == strings.ToUpper(text)
}

func (e *Enrollment) checkPolicies() error {
	switch a := e.Allocation; {
	case e.Reprovision != Migrate && e.Reprovision != Reset && e.Reprovision != Never:
		return invalid("unknown reprovisioning policy %.40q; use %s, %s or %s", e.Reprovision, Migrate, Reset, Never)
	case a != Hashed && a != Static && a != GeoLatency && a != Custom:
		return invalid("unknown allocation policy %.40q; use %s, %s, %s or %s", a, Hashed, Static, GeoLatency, Custom)
	case a == Static && e.HubName == "" && len(e.Hubs) == 0:
		return invalid("the allocation policy %s needs the host name of a hub", a)
	case a == Custom && len(e.Webhook) == 0:
		return invalid("the allocation policy %s needs the URL of a webhook", a)
	case len(e.Webhook) > maxWebhook:
		return invalid("the encrypted URL of the webhook is longer than %d bytes", maxWebhook)
	case len(e.WebhookAPIVersion) > maxAPIVersion:
		return invalid("the API version of the webhook is longer than %d bytes", maxAPIVersion)
	case len(e.Hubs) > MaxLinkedHubs+1: // and the own hub
		return invalid("the enrollment lists %d hubs; at most %d are allowed", len(e.Hubs), MaxLinkedHubs+1)
	case len(e.HubName) > maxHostName:
		return invalid("the host name of a hub must have 1 to %d characters", maxHostName)
	}
	for _, hub := range e.Hubs {
		if hub == "" || len(hub) > maxHostName {
			return invalid("the host name of a hub must have 1 to %d characters", maxHostName)
		}
	}
	return nil
}

// checkExtras checks the members that are only kept for clients.
func (e *Enrollment) checkExtras() error {
	for _, extra := range []struct {
		name  string
		value json.RawMessage
		limit int
	}{{"optionalDeviceInformation", e.Information, maxInformation}, {"credentialPolicy", e.CredentialPolicy, maxCredentialPolicy}} {
		if len(extra.value) > extra.limit {
			return invalid("%s has %d bytes; at most %d are allowed", extra.name, len(extra.value), extra.limit)
		}
		if len(extra.value) > 0 && !json.Valid(extra.value) {
			return invalid("%s is not valid JSON", extra.name)
		}
	}
	return nil
}

// Validate checks that a new device would accept the twin. Its errors are those of device.Twin.Apply.
func (t Twin) Validate() error {
	for _, section := range []json.RawMessage{t.Tags, t.Desired} {
		// Body joins the two texts, so each must be complete by itself.
		if len(section) > 0 && !json.Valid(section) {
			return invalid("the tags and the desired properties of the initial twin must be JSON objects")
		}
	}
	twin := device.NewTwin()
	if _, err := twin.Apply(&device.TwinChange{Body: t.Body()}, time.Time{}); err != nil {
		return fmt.Errorf("cannot use the initial twin: %w", err)
	}
	return nil
}

// maxScope is the length limit of an ID scope.
const maxScope = 32

// ValidScope checks an ID scope. The error wraps device.ErrArgument.
//
// The scope is the first segment of a URL path on a port that has other routes, such as /devices and
// /twins. None of these contains a digit, and every scope from Azure does.
func ValidScope(scope string) error {
	other := func(r rune) bool { return (r < '0' || r > '9') && (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') }
	if len(scope) > maxScope || strings.ContainsFunc(scope, other) || !strings.ContainsAny(scope, "0123456789") {
		return invalid("%.40q is not an ID scope; use up to %d letters and digits with at least one digit, such as 0ne00A1B2C3", scope, maxScope)
	}
	return nil
}
