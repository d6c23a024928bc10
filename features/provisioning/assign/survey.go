package assign

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/features/provisioning/attest"
	"github.com/gemello/gemello/features/provisioning/hubs"
)

// Prepare does the survey of an attempt that is not stored yet, if the survey needs only the own hub.
// That saves a record, and a device that may not register is refused without an open attempt. The error is
// an *enrollment.Failure or temporary.
func (s *Assigner) Prepare(ctx context.Context, r enrollment.Registration, p *attest.Proof) (enrollment.Registration, error) {
	a := &attempt{Assigner: s, r: r, proof: p}
	if r.Attempt.Hub != enrollment.OwnHub || r.Attempt.From != "" {
		return r, nil
	}
	target, err := s.Links.Hub(enrollment.OwnHub)
	if err != nil {
		return r, err
	}
	return a.survey(ctx, nil, target)
}

// FindOnOwnHub returns the first of the IDs that the own hub has a device for, or empty text. It finds the
// devices that have no registration: they were imported, or their registration was deleted. Other hubs are
// not searched, because one hub that is down would then hold up every new device.
func (s *Assigner) FindOnOwnHub(ctx context.Context, ids ...string) (string, error) {
	own, err := s.Links.Hub(enrollment.OwnHub)
	if err != nil {
		return "", err
	}
	for i, id := range ids {
		if slices.Contains(ids[:i], id) {
			continue
		}
		if _, err := own.Device(ctx, id); !errors.Is(err, device.ErrNotFound) {
			return id, err
		}
	}
	return "", nil
}

// sourceHub returns the hub that the device leaves. It returns nil if the device does not move, or if
// an operator has unlinked that hub.
func (a *attempt) sourceHub() (hubs.Hub, error) {
	if a.r.Attempt.From == "" {
		return nil, nil
	}
	h, err := a.Links.Hub(a.r.Attempt.From)
	if errors.Is(err, enrollment.ErrHubNotFound) {
		return nil, nil
	}
	return h, err
}

// survey returns the registration with what the two hubs have now. It changes nothing, so a hub that is
// down stops the attempt before the device is disabled anywhere.
func (a *attempt) survey(ctx context.Context, source, target hubs.Hub) (r enrollment.Registration, err error) {
	r, at := a.r, *a.r.Attempt
	if at.Target, err = a.look(ctx, target, at.Hub); err != nil {
		return r, err
	}
	// If no registration says which of two copies is in use, neither may replace the other. The own hub
	// often has an imported copy of a device that still works with Azure.
	if at.From != r.Hub && !at.Target.Absent {
		at.From, source = "", nil
	}
	if source != nil {
		if at.Source, err = a.look(ctx, source, at.From); err != nil {
			return r, err
		}
	}
	// Only a twin that will be overwritten needs its etag.
	if !at.Target.Absent && (at.Reset || source != nil) {
		if _, at.Target.TwinETag, err = target.Twin(ctx, at.DeviceID); err != nil {
			return r, err
		}
	}
	r.Attempt = &at
	return r, nil
}

func (a *attempt) look(ctx context.Context, h hubs.Hub, name string) (*enrollment.Seen, error) {
	d, err := a.read(ctx, h)
	switch {
	case err != nil:
		return nil, err
	case d == nil || a.abandoned(d):
		return &enrollment.Seen{Absent: true}, nil
	}
	return a.seen(d), a.mayTake(d, name)
}

func (a *attempt) seen(d *hubs.Device) *enrollment.Seen {
	if a.stranded(d) {
		return &enrollment.Seen{Generation: d.GenerationID, ETag: d.ETag}
	}
	return &enrollment.Seen{Generation: d.GenerationID, ETag: d.ETag, Disabled: d.Status == device.Disabled, StatusReason: d.StatusReason}
}

// mayTake checks that the applicant may have a device that exists on a hub. Whoever has the key of a group
// can choose any registration ID, so a group must not reach other devices by their names.
func (a *attempt) mayTake(d *hubs.Device, hub string) error {
	g, origin := a.proof.Enrollment, d.Origin
	var why string
	switch {
	case d.Issued.IsRevoked():
		return Revoked(d.DeviceID)
	case !g.Group:
		return nil
	case origin != nil && !strings.EqualFold(origin.RegistrationID, a.r.ID):
		why = "it belongs to another registration"
	case origin != nil && strings.EqualFold(origin.GroupID, g.ID), origin == nil && a.createdByGroup(d, hub):
		return nil
	case d.IoTEdge:
		why = "a group never takes over an edge device"
	case !g.AdoptExisting:
		why = "the group does not adopt existing devices (--adopt-existing)"
	default:
		return nil
	}
	return &enrollment.Failure{Code: enrollment.CodeDeviceTaken,
		Message: fmt.Sprintf("the device %s already exists and was not created by the group %s, and %s", d.DeviceID, g.ID, why)}
}

// createdByGroup is for hubs that do not store a device's origin, such as Azure's.
func (a *attempt) createdByGroup(d *hubs.Device, hub string) bool {
	if hub == a.r.Hub && a.r.Generation != "" && a.r.Generation == d.GenerationID && strings.EqualFold(a.r.Group, a.proof.Group()) {
		return true
	}
	at := a.r.Attempt
	return hub == at.Hub && at.Target != nil && at.Target.Absent && a.hasCredentials(d)
}
