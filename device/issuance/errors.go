package issuance

import (
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/device"
)

// The errors that an [Issuer] wraps. Each comment gives a fitting HTTP status.
var (
	// ErrRequest means that the CSR is malformed, or has a wrong signature or a weak key (400). A CSR
	// that asks for another name or for CA:TRUE is no error: its certificate lacks those extras.
	ErrRequest = errors.New("invalid certificate request")
	// ErrCredential means that the presented certificate is not, or no longer, one of the device's,
	// or that it expired too long ago (401).
	ErrCredential = errors.New("the certificate cannot be renewed")
	// ErrRevoked means that an admin has revoked the device's certificates (403).
	ErrRevoked = errors.New("the device's certificates are revoked")
	// ErrDisabled means that the device is disabled (403).
	ErrDisabled = errors.New("the device is disabled")
	// ErrNotEnabled means that no admin has turned issuing on for the device (403).
	ErrNotEnabled = errors.New("the hub does not issue certificates to this device")
	// ErrNoCA means that the hub has no CA for devices, or that the CA has expired. Only an admin can
	// change that (503, or 404 for a list of CAs).
	ErrNoCA = errors.New("the hub has no CA for devices")
)

// ThrottledError refuses a device that asks too often (429). It wraps device.ErrBusy.
type ThrottledError struct {
	// RetryAfter is how long the device must wait, in whole seconds. It is at least one second.
	RetryAfter time.Duration
}

func (e *ThrottledError) Error() string {
	return fmt.Sprintf("the device asks for certificates too often; try again in %s", e.RetryAfter)
}

func (e *ThrottledError) Unwrap() error { return device.ErrBusy }

// RefusedError marks the error of an ingest.Refusal as that of a request for a certificate. The device
// may go on using its old certificate, so only a new certificate resolves such a refusal.
type RefusedError struct{ Err error }

func (e RefusedError) Error() string { return e.Err.Error() }

func (e RefusedError) Unwrap() error { return e.Err }
