package assign

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/features/provisioning/hubs"
)

// placeTarget makes the chosen hub accept the device. from is nil unless the device moves.
func (a *attempt) placeTarget(ctx context.Context, target hubs.Hub, from *departure) (hubs.Device, error) {
	d, err := a.read(ctx, target)
	if err != nil {
		return hubs.Device{}, err
	}
	if d != nil && a.abandoned(d) {
		if err := a.remove(ctx, target, d); err != nil {
			return hubs.Device{}, err
		}
		d = nil
	}
	switch {
	case d != nil && a.leaving(d):
		return hubs.Device{}, &enrollment.Failure{Code: enrollment.CodeHubRefused,
			Message: "the device's hub and the chosen hub are one hub under two names; delete one of the two links"}
	case d != nil && a.arriving(d):
		return a.enable(ctx, target, d, from)
	case d != nil:
		return a.takeOver(ctx, target, d, from)
	case a.r.Attempt.Keyless && (a.proof.Enrollment.Edge || from != nil && from.IoTEdge):
		return hubs.Device{}, &enrollment.Failure{Code: enrollment.CodeNoCertificate,
			Message: "the device is an edge gateway, which signs in with its key; register it without a certificate request"}
	case a.r.Attempt.Hub == enrollment.OwnHub && from == nil && len(a.Links.List()) == 1:
		created, _, err := target.Create(ctx, a.newDevice(), a.initialTwin(), a.audit)
		return created, err
	}
	created, err := a.createDisabled(ctx, target, from)
	if err != nil {
		return hubs.Device{}, err
	}
	a.created = &created
	return a.enable(ctx, target, &created, from)
}

// dropCreated is for a node that was late. Nobody has used the device that the node created if its etag
// is still the same. If the delete fails, the next attempt on that hub removes the device.
func (a *attempt) dropCreated(ctx context.Context) {
	if a.created == nil {
		return
	}
	if target, err := a.Links.Hub(a.r.Attempt.Hub); err == nil {
		_ = target.Delete(ctx, a.created.DeviceID, a.created.ETag, a.audit)
	}
}

func (a *attempt) newDevice() hubs.Device {
	d := hubs.Device{Identity: device.Identity{DeviceID: a.r.Attempt.DeviceID, IoTEdge: a.proof.Enrollment.Edge, Auth: device.Auth{Type: device.AuthNone}}}
	a.giveCredentials(&d)
	return d
}

func (a *attempt) createDisabled(ctx context.Context, target hubs.Hub, from *departure) (hubs.Device, error) {
	d := a.newDevice()
	d.Status, d.StatusReason = device.Disabled, arrivingMark+a.r.Operation
	if from != nil {
		parents, err := parentsOn(ctx, target, from)
		if err != nil {
			return d, err
		}
		d.Origin = a.proof.Origin(a.r.ID, from.Origin)
		d.IoTEdge, d.ParentScopes = from.IoTEdge, parents
		if !d.IoTEdge && len(parents) > 0 {
			d.DeviceScope = parents[0]
		}
	}
	created, _, err := target.Create(ctx, d, enrollment.Twin{}, a.audit)
	return created, err
}

// parentsOn returns the scopes that the parents of a device have on its new hub. Scopes differ from hub
// to hub. A parent that the new hub does not have is left out.
func parentsOn(ctx context.Context, target hubs.Hub, from *departure) (scopes []string, err error) {
	for _, scope := range from.Scopes() {
		id, ok := device.ScopeOwner(scope)
		if !ok {
			continue
		}
		parent, err := target.Device(ctx, id)
		if err != nil && !errors.Is(err, device.ErrNotFound) {
			return nil, err
		}
		if err == nil && parent.IoTEdge && !slices.Contains(scopes, parent.DeviceScope) {
			scopes = append(scopes, parent.DeviceScope)
		}
	}
	return scopes, nil
}

// enable writes the twin of a device that this attempt has created disabled, and gives it its status.
func (a *attempt) enable(ctx context.Context, target hubs.Hub, d *hubs.Device, from *departure) (hubs.Device, error) {
	if err := a.fillTwin(ctx, target, d, from); err != nil {
		return hubs.Device{}, err
	}
	next := *d
	next.Status, next.StatusReason = device.Enabled, ""
	if was := a.r.Attempt.Source; was != nil {
		next.Status, next.StatusReason = status(was.Disabled), was.StatusReason
	}
	a.giveCredentials(&next)
	return a.update(ctx, target, &next)
}

// takeOver gives the device's credentials to a device that exists. Its edge flag and parent stay, and it
// stays disabled if it is.
func (a *attempt) takeOver(ctx context.Context, target hubs.Hub, d *hubs.Device, from *departure) (hubs.Device, error) {
	if err := a.mayTake(d, a.r.Attempt.Hub); err != nil {
		return hubs.Device{}, err
	}
	if err := a.overwriteTwin(ctx, target, d, from); err != nil {
		return hubs.Device{}, err
	}
	next := *d
	a.giveCredentials(&next)
	if a.stranded(d) {
		next.Status, next.StatusReason = device.Enabled, ""
	}
	if was := a.r.Attempt.Source; from != nil && was.Disabled {
		next.Status, next.StatusReason = device.Disabled, was.StatusReason
	}
	// Most devices register at every start. They must not cause a change of the registry each time.
	sameOrigin := reflect.DeepEqual(d.Origin, next.Origin) || d.Origin == nil && a.r.Attempt.Hub != enrollment.OwnHub
	if a.hasCredentials(d) && sameOrigin && next.Status == d.Status {
		return *d, nil
	}
	return a.update(ctx, target, &next)
}

// live reports whether a device on the chosen hub is past step 3.
func (a *attempt) live(d *hubs.Device) bool {
	return !a.arriving(d) && !a.leaving(d) && !a.abandoned(d) && !a.stranded(d) && a.hasCredentials(d)
}

func (a *attempt) giveCredentials(d *hubs.Device) {
	switch c := a.proof.Certificate; {
	case a.keepsCertificate(d):
	case a.r.Attempt.Keyless:
		// The new certificate will replace keys and thumbprints, but not the certificates of another holder.
		if len(d.Issued.Certificates()) > 0 {
			d.Auth = device.Auth{Type: device.AuthNone}
		}
	case c != nil:
		d.Keys, d.Auth = a.proof.Keys, device.Auth{Type: device.AuthSelfSigned, PrimaryThumbprint: c.SHA256, SecondaryThumbprint: c.SHA256}
	default:
		d.Keys, d.Auth = a.proof.Keys, device.Auth{Type: device.AuthSAS}
	}
	d.Origin = a.proof.Origin(a.r.ID, d.Origin)
}

func (a *attempt) hasCredentials(d *hubs.Device) bool {
	if a.keepsCertificate(d) {
		return true
	}
	if a.r.Attempt.Keyless {
		return a.registered(d)
	}
	if c := a.proof.Certificate; c != nil {
		return d.Auth.Type == device.AuthSelfSigned && strings.EqualFold(d.Auth.PrimaryThumbprint, c.SHA256)
	}
	return d.Auth.Type == device.AuthSAS && reflect.DeepEqual(d.Keys, a.proof.Keys)
}
