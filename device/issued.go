package device

import (
	"slices"
	"time"
)

// RenewalGrace is how long after its expiry an issued certificate can still be renewed.
const RenewalGrace = 30 * 24 * time.Hour

// Errors of issued certificates. The REST APIs answer them as they answer the errors that they wrap.
var (
	// ErrRevoked refuses a certificate or a registration, because an admin has revoked the device's certificates.
	ErrRevoked error = &kindOf{"the device's certificates are revoked", ErrArgument}
	// ErrCertificate refuses a request that comes with a certificate that the device can no longer use.
	ErrCertificate error = &kindOf{"the device cannot use this certificate", ErrArgument}
)

// kindOf is an error that is a special case of another.
type kindOf struct {
	text string
	of   error
}

func (e *kindOf) Error() string { return e.text }
func (e *kindOf) Unwrap() error { return e.of }

// Certificate describes a certificate that the hub's CA has issued. The zero value stands for none.
type Certificate struct {
	Thumbprint string    `json:"thumbprint"` // SHA-256, 64 hex digits in upper case
	Serial     string    `json:"serial"`     // hex digits in upper case, as OpenSSL prints them
	CA         string    `json:"ca"`         // ID of the CA that signed the certificate
	NotAfter   time.Time `json:"notAfter"`   // in whole seconds
}

// IsZero reports whether c stands for no certificate.
func (c Certificate) IsZero() bool { return c.Thumbprint == "" }

// Issued is the state of the certificates that the hub's CA has issued to a device. It is part of the
// identity, so a device that is created again has none. A value is never modified, and its methods
// accept a nil pointer.
//
// A new certificate is Pending until the device first uses it, and then becomes Current. Both work in
// the meantime, so a device that never got the answer to a renewal is not locked out. While the device
// has either, its Auth is AuthSelfSigned with exactly their thumbprints.
//
// Revoking empties Current and Pending and sets the authentication type to AuthNone, so even code that
// knows nothing of this type refuses the certificates.
type Issued struct {
	Current Certificate // zero until the device has used its first certificate
	Pending Certificate // issued but not used yet; zero if there is none
	// Former has the latest certificates that have ended, oldest first. The hub refuses them. It
	// remembers them to recognize an update that a client based on an outdated copy of the identity,
	// and to put them on the revocation list if the device is revoked.
	Former   []Certificate
	Validity time.Duration // of the certificates that renewals get
	Revoked  time.Time     // when an admin revoked the certificates; zero unless the device is blocked
}

// IsRevoked reports whether the device is blocked from getting certificates and from registering.
func (s *Issued) IsRevoked() bool { return s != nil && !s.Revoked.IsZero() }

// Find returns the current or pending certificate with a thumbprint (SHA-256, upper-case hex). It does
// not check the expiry.
func (s *Issued) Find(thumbprint string) (c Certificate, ok bool) {
	for _, c := range s.Certificates() {
		if c.Thumbprint == thumbprint {
			return c, true
		}
	}
	return Certificate{}, false
}

// Certificates returns the current and the pending certificate, as far as the device has them.
func (s *Issued) Certificates() []Certificate {
	if s == nil {
		return nil
	}
	return slices.DeleteFunc([]Certificate{s.Current, s.Pending}, Certificate.IsZero)
}

// InUse returns the certificate whose expiry counts for the device: the current one, or else the
// pending one. A pending renewal does not count, because the device may never have received it.
func (s *Issued) InUse() Certificate {
	switch {
	case s == nil:
		return Certificate{}
	case s.Current.IsZero():
		return s.Pending
	}
	return s.Current
}
