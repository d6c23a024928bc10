package enrollment

import "github.com/gemello/gemello/device"

// Errors of the provisioning service. Each wraps the general error of package device that has the
// same HTTP status. A stale etag is device.ErrPrecondition.
var (
	ErrID               error = &kindError{"invalid ID", device.ErrArgument}
	ErrNotFound         error = &kindError{"enrollment not found", device.ErrNoObject}
	ErrGroupNotFound    error = &kindError{"enrollment group not found", device.ErrNoObject}
	ErrNoRegistration   error = &kindError{"registration not found", device.ErrNoObject}
	ErrHubNotFound      error = &kindError{"linked hub not found", device.ErrNoObject}
	ErrExists           error = &kindError{"enrollment already exists", device.ErrExists}
	ErrGroupExists      error = &kindError{"enrollment group already exists", device.ErrExists}
	ErrHubExists        error = &kindError{"the hub is already linked", device.ErrExists}
	ErrCertificateInUse error = &kindError{"the CA certificate already belongs to another enrollment group", device.ErrExists}
	ErrTooManyGroups    error = &kindError{"too many enrollment groups", device.ErrArgument}
)

type kindError struct {
	text string
	kind error
}

func (e *kindError) Error() string { return e.text }
func (e *kindError) Unwrap() error { return e.kind }

// Failure ends a registration with the status failed. The device sees the code and the message, so
// the message holds no secret.
type Failure struct {
	Code    int
	Message string
}

func (f *Failure) Error() string { return f.Message }

// Codes of failures. The codes of custom allocation are those of Azure.
const (
	CodeWebhookFailed       = 400207
	CodeWebhookNamedNoHub   = 400208
	CodeWebhookUnauthorized = 400209
	CodeHubRefused          = 400210 // the hub refuses the device or its twin
	CodeDisabled            = 403001
	CodeRevoked             = 403010 // an admin has revoked the device's certificates
	CodeNoCertificate       = 403011 // the device asks for a certificate that this hub will not issue
	CodeHubNotLinked        = 404205
	CodeDeviceTaken         = 409001 // the device exists, and the group may not take it over
)
