package assign

import (
	"context"
	"errors"
	"fmt"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/features/provisioning/hubs"
)

// Failed returns a registration whose newest attempt has failed.
func Failed(r enrollment.Registration, f *enrollment.Failure) enrollment.Registration {
	r.Status, r.Substatus, r.Attempt, r.Payload, r.Chain = enrollment.Failed, "", nil, nil, nil
	r.ErrorCode, r.ErrorMessage = f.Code, f.Message
	return r
}

// refused reports whether a hub will never accept a request.
func refused(err error) bool {
	return errors.Is(err, device.ErrArgument) || errors.Is(err, device.ErrTooLarge) || errors.Is(err, device.ErrScope) || errors.Is(err, device.ErrFormat)
}

// failureOf returns nil for an error that may pass.
func (a *attempt) failureOf(err error) *enrollment.Failure {
	var f *enrollment.Failure
	switch {
	case err == nil, errors.As(err, &f):
		return f
	case errors.Is(err, enrollment.ErrHubNotFound):
		return &enrollment.Failure{Code: enrollment.CodeHubNotLinked,
			Message: fmt.Sprintf("the chosen hub %s is no longer linked; the device can register again", a.r.Attempt.Hub)}
	case errors.Is(err, device.ErrRevoked):
		return Revoked(a.r.Attempt.DeviceID)
	case refused(err):
		return &enrollment.Failure{Code: enrollment.CodeHubRefused,
			Message: fmt.Sprintf("cannot assign the device to the hub %s: %.300v", enrollment.HostName(a.r.Attempt.Hub, a.OwnHub), err)}
	}
	return nil
}

// fail ends an attempt that cannot succeed, and gives a device that was about to move its old status back.
//
// The failure is recorded first and makes every node undo the attempt from then on. Otherwise one node
// could enable the target while another restores the source. The order of the rest is the reverse of a move.
func (a *attempt) fail(ctx context.Context, f *enrollment.Failure) error {
	if a.r.Attempt.Target == nil {
		return a.record(ctx, Failed(a.r, f)) // nothing was changed before the survey
	}
	if a.r.ErrorCode == 0 {
		r := a.r
		r.ErrorCode, r.ErrorMessage = f.Code, f.Message
		if err := a.record(ctx, r); err != nil {
			return err
		}
	}
	live, err := a.undoTarget(ctx)
	if err != nil {
		return err
	}
	if live == nil {
		if err := a.restoreSource(ctx); err != nil {
			return err
		}
		return a.record(ctx, Failed(a.r, f))
	}
	// The chosen hub accepts the device already, so the device stays there, and the source stays disabled.
	r := a.assigned(live)
	return a.record(ctx, Failed(r, f))
}

// undoTarget deletes a device that the attempt has created and not enabled. It returns the device if the
// chosen hub has one with the applicant's credentials.
func (a *attempt) undoTarget(ctx context.Context) (live *hubs.Device, err error) {
	target, err := a.Links.Hub(a.r.Attempt.Hub)
	if errors.Is(err, enrollment.ErrHubNotFound) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	d, err := a.read(ctx, target)
	switch {
	case refused(err): // the hub cannot have a device with this ID
		return nil, nil
	case d == nil:
		return nil, err
	case a.arriving(d):
		return nil, a.remove(ctx, target, d)
	case a.live(d) && a.mayTake(d, a.r.Attempt.Hub) == nil:
		return d, nil
	}
	return nil, nil
}

func (a *attempt) restoreSource(ctx context.Context) error {
	source, err := a.sourceHub()
	was := a.r.Attempt.Source
	if source == nil || was == nil {
		return err
	}
	d, err := a.read(ctx, source)
	if d == nil || !a.leaving(d) {
		return err
	}
	d.Status, d.StatusReason = status(was.Disabled), was.StatusReason
	_, err = a.update(ctx, source, d)
	return err
}
