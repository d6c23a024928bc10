package issuer

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/internal/shellword"
)

// errUnknown is all that the sender of an unknown certificate learns, whether or not the device exists.
var errUnknown = fmt.Errorf("%w: it is not a current certificate of the device; use the device's newest certificate, or enroll again", issuance.ErrCredential)

func errRevoked(deviceID string) error {
	return fmt.Errorf("%w; an admin can lift that with \"%s\"", issuance.ErrRevoked, shellword.Gemello("ca", "unrevoke").Operands(deviceID))
}

// entitled returns the identity of the request's device if that device may get a certificate.
func (s *Issuer) entitled(ctx context.Context, r *issuance.Request) (*device.Identity, error) {
	var entry device.Entry
	err := device.ValidID(r.DeviceID)
	if err == nil {
		entry, err = s.o.Registry.Identity(ctx, device.Ref{Device: r.DeviceID})
	}
	id := &entry.Identity
	if err == nil && r.Generation != "" && r.Generation != id.GenerationID {
		err = fmt.Errorf("%w: the device was deleted during the request", device.ErrNotFound)
	}
	if r.Presented != nil {
		switch {
		case err == nil:
			err = checkPresented(r.Presented, id, s.o.Now())
		case errors.Is(err, device.ErrNotFound), errors.Is(err, device.ErrArgument):
			err = errUnknown
		}
	}
	switch {
	case err != nil:
		return nil, err
	case id.Issued.IsRevoked():
		return nil, errRevoked(r.DeviceID)
	case r.Way != issuance.Admin && id.Origin != nil && s.o.FactoryRevoked(id.Origin):
		return nil, fmt.Errorf("the factory certificate with which the device registered is listed in tls.device_revoked%.0w", issuance.ErrRevoked)
	case r.Way != issuance.Admin && id.Status == device.Disabled:
		return nil, fmt.Errorf("%w; enable it first", issuance.ErrDisabled)
	case id.IoTEdge && id.Auth.Type == device.AuthSAS:
		return nil, fmt.Errorf("%w: it is an edge gateway, which signs in with its key, and a certificate would replace that key", issuance.ErrNotEnabled)
	case r.Way != issuance.Admin && r.Validity == 0 && validityOf(id.Issued) == 0:
		return nil, fmt.Errorf("%w; the device must get its first certificate by registering through an enrollment with --issue-certificates, or from \"gemello ca issue\"", issuance.ErrNotEnabled)
	}
	return id, nil
}

// checkPresented returns an error unless a device can renew with a certificate.
func checkPresented(c *x509.Certificate, id *device.Identity, now time.Time) error {
	presented := thumbprint(c)
	_, current := id.Issued.Find(presented)
	switch {
	case id.Issued.IsRevoked() && slices.ContainsFunc(id.Issued.Former, func(c device.Certificate) bool { return c.Thumbprint == presented }):
		return errRevoked(id.DeviceID)
	case !current:
		return errUnknown
	case now.After(c.NotAfter.Add(issuance.Grace)):
		return fmt.Errorf("%w: it expired on %s, more than 30 days ago; enroll the device again", issuance.ErrCredential, c.NotAfter.UTC().Format(time.DateOnly))
	}
	return nil
}

func thumbprint(c *x509.Certificate) string { return credential.DescribeIssued(c, "").Thumbprint }

func validityOf(s *device.Issued) time.Duration {
	if s == nil {
		return 0
	}
	return s.Validity
}
