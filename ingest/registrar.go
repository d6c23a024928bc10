package ingest

import (
	"context"
	"crypto/x509"
	"net/netip"
	"time"

	"github.com/gemello/gemello/device/enrollment"
)

// MaxRegistrationBytes is the most that a protocol reads of a registration request. It is well above
// the limit of the payload, so that a payload which is too large gets a response and not a closed
// connection.
const MaxRegistrationBytes = 4 * enrollment.MaxPayload

// Applicant is a device that asks the provisioning service for its hub. It has no identity yet, so
// it gets no Link, and its connection is not a session.
type Applicant struct {
	Protocol string // as in Credentials
	Listener string // as in Refusal
	Scope    string // the ID scope
	ID       string // the registration ID, as the device spelled it
	Remote   netip.AddrPort

	Token            string // the SAS token as received
	PeerCertificates []*x509.Certificate
	// EndorsementKey and StorageRootKey are set if the device sent them in SASL. Over HTTPS they are
	// in the body of the request, where the registrar finds them.
	EndorsementKey, StorageRootKey []byte
}

// RegistrationResponse is what a protocol sends to an applicant.
type RegistrationResponse struct {
	Status     int           // an HTTP status
	RetryAfter time.Duration // whole seconds; 0: none
	Operation  string        // with status 202: the operation to poll
	Body       []byte        // always JSON
}

// Registrar is the provisioning service as the device protocols see it (azure-iot-wire 10).
//
// Every method checks the applicant's credentials again, so a protocol keeps no state but the
// Applicant, and any node can answer any request. The registrar itself records refusals and applies
// the rate limit. The methods may block until ctx ends, and may be called concurrently.
type Registrar interface {
	// Authenticate is for protocols that accept or refuse a connection. The error wraps
	// ErrUnauthorized, whatever was wrong with the credentials; any other error is temporary.
	Authenticate(ctx context.Context, a *Applicant) error
	// Challenge returns the activation blob for a TPM that has sent its keys in SASL. The errors are
	// those of Authenticate.
	Challenge(ctx context.Context, a *Applicant) ([]byte, error)
	// Register begins or continues a registration. body is the request as received.
	Register(ctx context.Context, a *Applicant, body []byte) RegistrationResponse
	// Poll returns the state of an operation.
	Poll(ctx context.Context, a *Applicant, operation string) RegistrationResponse
	// Lookup returns the applicant's registration.
	Lookup(ctx context.Context, a *Applicant) RegistrationResponse
}
