package device

import (
	"cmp"
	"encoding/json"
	"fmt"
	"time"
)

// KindCertificate is the kind of the device-log records whose body is a CertificateChange.
const KindCertificate = "certificate"

// CertificateAction says what a CertificateChange does.
type CertificateAction string

// The changes of a device's issued certificates.
const (
	CertificateIssue  CertificateAction = "issue"  // New replaces the pending certificate
	CertificateUse    CertificateAction = "use"    // Presented becomes the current certificate, and the previous one ends
	CertificateRevoke CertificateAction = "revoke" // all certificates end, and the device is blocked
	CertificateLift   CertificateAction = "lift"   // the block ends; the certificates stay revoked
)

// The ways in which a certificate is obtained.
const (
	ViaAdmin        = "admin"
	ViaEST          = "est"
	ViaRegistration = "registration"
	ViaMQTT         = "mqtt"
)

// CertificateChange asks for a change of a device's issued certificates. Its JSON form is the body of
// the device-log record.
type CertificateChange struct {
	DeviceID string            `json:"-"`
	Action   CertificateAction `json:"action"`
	// Generation is the generation ID of the identity that the caller has checked. An issue requires it.
	Generation string `json:"generationId,omitempty"`
	// IfMatch, unless empty, is the etag that the identity must have. It keeps a request that was
	// delayed from replacing the certificate that the device got by its next attempt.
	IfMatch string `json:"ifMatch,omitempty"`
	// Presented is the thumbprint of the issued certificate that the device authenticated with. It must
	// be the current or the pending one, and becomes the current one. A use requires it.
	Presented string `json:"presented,omitempty"`

	// The following fields belong to an issue.
	New      Certificate   `json:"certificate,omitzero"`
	Validity time.Duration `json:"validity,omitempty"` // for later renewals; zero keeps the stored value
	Via      string        `json:"via,omitempty"`      // one of the Via constants
	// Expired is the expiry of the presented certificate if that has passed. The audit trail shows it.
	Expired time.Time `json:"expired,omitzero"`

	Audit Audit `json:"-"`
}

// certificateChangeFormat is the version of the record's body (docs/internals/formats/device-certificates.md).
const certificateChangeFormat = 1

type storedCertificateChange struct {
	Version int `json:"version"`
	*CertificateChange
}

// Encode returns the body of the change's device-log record. DeviceID is the record's key, and Audit
// travels in its headers.
func (c *CertificateChange) Encode() ([]byte, error) {
	return json.Marshal(storedCertificateChange{certificateChangeFormat, c})
}

// DecodeCertificateChange reads what Encode wrote. The error wraps ErrCorrupt.
func DecodeCertificateChange(deviceID string, body []byte) (CertificateChange, error) {
	c := CertificateChange{DeviceID: deviceID}
	stored := storedCertificateChange{CertificateChange: &c}
	if json.Unmarshal(body, &stored) != nil || stored.Version != certificateChangeFormat {
		return CertificateChange{}, fmt.Errorf("cannot decode a stored change to a device's certificates (%d bytes): %w", len(body), ErrCorrupt)
	}
	return c, nil
}

// Validate checks that the change has what its action requires. The error wraps ErrArgument.
func (c *CertificateChange) Validate() error {
	if err := (Ref{Device: c.DeviceID}).Valid(); err != nil {
		return err
	}
	switch c.Action {
	case CertificateIssue:
		if c.Generation == "" || !c.New.valid() || c.Validity < 0 {
			return fmt.Errorf("%w: issuing a certificate requires the device's generation ID, and the certificate's SHA-256 thumbprint, serial number, CA and expiry", ErrArgument)
		}
	case CertificateUse:
		if c.Presented == "" {
			return fmt.Errorf("%w: recording the use of a certificate requires its thumbprint", ErrArgument)
		}
	case CertificateRevoke, CertificateLift:
	default:
		return fmt.Errorf("%w: unknown action %.40q on a device's certificates", ErrArgument, c.Action)
	}
	return nil
}

// Apply returns the identity that a valid change at position p makes of the current one. If the change
// has been applied before, the result is the current identity with its etag. Errors wrap ErrRevoked,
// ErrCertificate, ErrPrecondition or ErrArgument.
func (c *CertificateChange) Apply(current *Identity, p Position) (Identity, error) {
	if c.Generation != "" && c.Generation != current.GenerationID {
		return Identity{}, fmt.Errorf("device %s was deleted and created again during the request; send the request again%.0w", c.DeviceID, ErrCertificate)
	}
	if c.isApplied(current.Issued) {
		return *current, nil
	}
	var s Issued
	if current.Issued != nil {
		s = *current.Issued
	}
	var err error
	switch c.Action {
	case CertificateIssue, CertificateUse:
		err = c.advance(&s, current, p.Time)
	case CertificateRevoke:
		if current.Issued == nil {
			err = fmt.Errorf("device %s has no certificate from the hub's CA; to lock the device out, disable it%.0w", c.DeviceID, ErrArgument)
		}
		s.end(s.Certificates()...)
		s.Current, s.Pending, s.Revoked = Certificate{}, Certificate{}, p.Time.UTC()
	}
	if err = cmp.Or(err, current.Match(c.IfMatch)); err != nil {
		return Identity{}, err
	}
	next := *current
	next.ETag = p.etag()
	if c.Action == CertificateLift {
		next.Issued = nil
	} else {
		next.Issued, next.Auth = &s, s.auth()
	}
	return next, nil
}

// isApplied reports whether the change would leave s as it is, as a record does that was appended twice.
func (c *CertificateChange) isApplied(s *Issued) bool {
	switch c.Action {
	case CertificateIssue:
		_, has := s.Find(c.New.Thumbprint)
		return has
	case CertificateUse:
		return s != nil && s.Current.Thumbprint == c.Presented
	case CertificateRevoke:
		return s.IsRevoked()
	}
	return !s.IsRevoked()
}

// advance applies an issue or a use to s.
func (c *CertificateChange) advance(s *Issued, id *Identity, now time.Time) error {
	presented, has := s.Find(c.Presented)
	switch {
	case s.IsRevoked():
		return RevokedError(c.DeviceID)
	case id.Status == Disabled && c.Via != ViaAdmin:
		return fmt.Errorf("device %s is disabled; enable it first%.0w", c.DeviceID, ErrCertificate)
	case c.Presented != "" && !has:
		return fmt.Errorf("the certificate of device %s has been replaced; use the device's latest certificate, or enroll it again%.0w", c.DeviceID, ErrCertificate)
	case has && now.After(presented.NotAfter.Add(RenewalGrace)):
		return fmt.Errorf("the certificate of device %s expired more than %d days ago; enroll the device again%.0w", c.DeviceID, RenewalGrace/(24*time.Hour), ErrCertificate)
	case s.knows(c.New.Thumbprint):
		return fmt.Errorf("a later request has replaced the new certificate of device %s%.0w", c.DeviceID, ErrCertificate)
	}
	if has && presented.Thumbprint == s.Pending.Thumbprint {
		s.end(s.Current)
		s.Current, s.Pending = presented, Certificate{}
	}
	if c.Action == CertificateIssue {
		s.end(s.Pending)
		s.Pending, s.Validity = c.New, cmp.Or(c.Validity, s.Validity)
		s.Pending.NotAfter = c.New.NotAfter.UTC()
	}
	return nil
}

// RevokedError returns the error that refuses a certificate or a registration for a blocked device ID.
func RevokedError(deviceID string) error {
	return fmt.Errorf("the certificates of device %s are revoked; the device cannot register or get a certificate until an admin lifts the revocation%.0w", deviceID, ErrRevoked)
}
