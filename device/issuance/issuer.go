package issuance

import (
	"context"
	"crypto/x509"
	"net/netip"
	"time"
)

const (
	// MaxRequestBytes limits a certificate request, in DER or PEM.
	MaxRequestBytes = 16 << 10

	// DefaultValidity applies if neither the request nor an earlier certificate gives a validity.
	DefaultValidity = 90 * 24 * time.Hour
	// MinValidity is the shortest validity. It is short enough for tests.
	MinValidity = 10 * time.Second
	// MaxValidity is the longest validity. A certificate also never outlives its CA.
	MaxValidity = 30 * 365 * 24 * time.Hour

	// Grace is how long a device can still renew with a certificate that has expired.
	Grace = 30 * 24 * time.Hour
)

// Issuer issues the certificates of devices. It is safe for concurrent use, and works on any node.
//
// Issue and Check list what they refuse for "gemello refusals", so a caller must not list it again.
// The text of their errors is one line that the device may see.
type Issuer interface {
	// Issue checks the request, signs a certificate, and stores it in the device's identity. It
	// returns only when the device can connect with the certificate. Besides the errors of this
	// package, it returns device.ErrNotFound and device.ErrUnavailable.
	Issue(ctx context.Context, r Request) (*Certificate, error)

	// Check returns the error that Issue would return because of r.CSR or a missing CA. It changes
	// nothing, and the device need not exist. A registration calls it before it creates the device.
	Check(ctx context.Context, r Request) error

	// Authorities returns the CAs whose certificates are still in use, the issuing CA first. Each is
	// followed by the rest of its chain. The caller must not modify the result. The error is
	// [ErrNoCA] if the hub has no CA.
	Authorities(ctx context.Context) ([]*x509.Certificate, error)
}

// Way says how a request arrived. It is a label of metrics, and appears in the audit trail.
type Way string

// The ways in which a request can arrive.
const (
	Admin        Way = "admin"
	EST          Way = "est"
	Registration Way = "registration"
	MQTT         Way = "mqtt"
)

// Request asks for a certificate for one device. The caller has made sure that the sender is an
// admin, or holds the device's own credential. A policy's token and a module are not enough.
type Request struct {
	DeviceID string
	// Generation is the GenerationID of the identity that the caller authenticated. If it is set, a
	// device that was created again with the same ID gets no certificate.
	Generation string
	// RegistrationID is another name that the CSR may use for the device. It may be empty.
	RegistrationID string
	// CSR is a PKCS #10 request in DER or PEM.
	CSR []byte

	// Presented is the issued certificate with which the device signed in, and is nil if the device
	// used another credential. The caller has only seen proof of the key. Issue checks that the
	// certificate is one of the device's two, and that it expired at most [Grace] ago.
	Presented *x509.Certificate
	// Validity is the lifetime of this certificate and of its renewals. If it is zero, the device
	// keeps its validity. A device that has none gets [DefaultValidity], if the way is [Admin].
	// On other ways such a device gets [ErrNotEnabled].
	Validity time.Duration

	Way Way
	// Listener and Remote describe the connection for the list of refusals, as in ingest.Refusal.
	Listener string
	Remote   netip.AddrPort
}

// Certificate is an issued certificate.
type Certificate struct {
	// Chain starts with the device's certificate, which the issuing CA and its own issuers follow.
	Chain []*x509.Certificate
}

// Leaf returns the device's certificate.
func (c *Certificate) Leaf() *x509.Certificate { return c.Chain[0] }
