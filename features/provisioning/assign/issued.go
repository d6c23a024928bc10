package assign

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/features/provisioning/hubs"
)

// Issued returns the state of the certificates that the own hub has issued to a device. It returns nil
// if there are none, or if the own hub does not have the device.
func (s *Assigner) Issued(ctx context.Context, deviceID string) (*device.Issued, error) {
	own, err := s.Links.Hub(enrollment.OwnHub)
	if err != nil {
		return nil, err
	}
	d, err := own.Device(ctx, deviceID)
	if errors.Is(err, device.ErrNotFound) {
		return nil, nil
	}
	return d.Issued, err
}

// Revoked returns the failure of a device that an admin has blocked with gemello ca revoke.
func Revoked(deviceID string) *enrollment.Failure {
	return &enrollment.Failure{Code: enrollment.CodeRevoked,
		Message: fmt.Sprintf("the certificates of the device %s are revoked, so it cannot register; an admin can lift that with gemello ca unrevoke", deviceID)}
}

// keepsCertificate reports whether a device keeps its issued certificates instead of getting the
// applicant's credentials. Many devices register at every start and ask for a certificate only once, and
// a device that asks again needs its old certificate until the new one has arrived.
func (a *attempt) keepsCertificate(d *hubs.Device) bool {
	return len(d.Issued.Certificates()) > 0 && a.proof.Enrollment.IssuesCertificates() && a.registered(d)
}

// registered reports whether the device's last registration was that of the applicant.
func (a *attempt) registered(d *hubs.Device) bool {
	return d.Origin != nil && strings.EqualFold(d.Origin.RegistrationID, a.r.ID) && strings.EqualFold(d.Origin.GroupID, a.proof.Group())
}
