package credential

import (
	"crypto/sha1"
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"net/url"
	"strings"

	"github.com/gemello/gemello/device/enrollment"
)

// Derive returns the key of a device in an enrollment group, given the group's key and the device's
// registration ID (azure-iot-wire 10.5).
func (k Key) Derive(registrationID string) Key {
	if k.IsZero() {
		return Key{}
	}
	return Key{k.mac(registrationID)}
}

// Derive derives both keys.
func (k Keys) Derive(registrationID string) Keys {
	return Keys{k.Primary.Derive(registrationID), k.Secondary.Derive(registrationID)}
}

// EnrollmentScope is the scope under which the secrets of an enrollment are sealed.
func EnrollmentScope(e *enrollment.Enrollment) string {
	if e.Group {
		return "enrollmentGroups/" + enrollment.Key(e.ID)
	}
	return "enrollments/" + enrollment.Key(e.ID)
}

// SealEnrollment puts the keys, sealed, into an enrollment. A missing key stays missing.
func (s *Sealer) SealEnrollment(e *enrollment.Enrollment, k Keys) (err error) {
	if e.Primary, err = s.SealKey(k.Primary, EnrollmentScope(e), Primary); err == nil {
		e.Secondary, err = s.SealKey(k.Secondary, EnrollmentScope(e), Secondary)
	}
	return err
}

// OpenEnrollment returns the keys of an enrollment.
func (s *Sealer) OpenEnrollment(e *enrollment.Enrollment) (k Keys, err error) {
	if k.Primary, err = s.OpenKey(e.Primary, EnrollmentScope(e), Primary); err == nil {
		k.Secondary, err = s.OpenKey(e.Secondary, EnrollmentScope(e), Secondary)
	}
	return k, err
}

// SealWebhook puts the URL of a custom allocation, sealed, into an enrollment.
func (s *Sealer) SealWebhook(e *enrollment.Enrollment, url string) (err error) {
	e.Webhook, err = s.Seal([]byte(url), EnrollmentScope(e)+"/webhook")
	return err
}

// OpenWebhook returns the URL of an enrollment's custom allocation, or empty text if it has none.
func (s *Sealer) OpenWebhook(e *enrollment.Enrollment) (string, error) {
	if len(e.Webhook) == 0 {
		return "", nil
	}
	url, err := s.Open(e.Webhook, EnrollmentScope(e)+"/webhook")
	return string(url), err
}

// Describe returns what an enrollment shows of a certificate. It leaves out DER.
func Describe(c *x509.Certificate) *enrollment.Certificate {
	return &enrollment.Certificate{
		SHA1:    fmt.Sprintf("%X", sha1.Sum(c.Raw)),
		SHA256:  fmt.Sprintf("%X", sha256.Sum256(c.Raw)),
		Subject: c.Subject.String(), Issuer: c.Issuer.String(), Serial: fmt.Sprintf("%X", c.SerialNumber),
		Version: c.Version, NotBefore: c.NotBefore.UTC(), NotAfter: c.NotAfter.UTC(),
	}
}

// CoversRegistration checks that the token's audience is SCOPE/registrations/ID, without regard to
// case. Unlike a hub's token, a token for a shorter path covers nothing. The error wraps ErrAudience.
func (t Token) CoversRegistration(scope, id string) error {
	want, audience := scope+"/registrations/"+id, t.resource
	// Some SDKs do not encode the audience, and some encode the ID and then the whole audience.
	for range 2 {
		if decoded, err := url.PathUnescape(audience); err == nil {
			audience = decoded
		}
	}
	if !strings.EqualFold(strings.TrimSuffix(audience, "/"), want) {
		return fmt.Errorf("%w: expected a token for %s, but its resource (sr) is %.*q", ErrAudience, want, maxShown, t.resource)
	}
	return nil
}
