package device

import "time"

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
