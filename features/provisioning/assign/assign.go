package assign

import (
	"context"
	"errors"
	"fmt"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/features/provisioning/attest"
	"github.com/gemello/gemello/features/provisioning/hubs"
)

// Catalog stores registrations.
type Catalog interface {
	Registration(ctx context.Context, id string) (enrollment.Registration, error)
	// PutRegistration returns device.ErrPrecondition unless the stored etag is ifMatch.
	PutRegistration(ctx context.Context, r enrollment.Registration, ifMatch string, a device.Audit) (enrollment.Registration, error)
}

// Links gives access to the linked hubs.
type Links interface {
	List() []enrollment.LinkedHub
	Hub(name string) (hubs.Hub, error)
}

// ErrClosed says that another node has finished the attempt, or that the registration was deleted.
var ErrClosed = errors.New("the device's registration attempt was finished by another node, or the registration was deleted")

// Assigner finishes attempts. A registration, the device on its old hub (the source) and the device on
// the chosen hub (the target) are in three different places, so no transaction covers them. The steps are:
//
//  1. Survey: read both devices, and record their status and etags in the attempt.
//  2. Disable the source.
//  3. Create the target disabled, write its twin, and then give it the status that the source had. If the
//     target exists already, give it the device's credentials instead.
//  4. Delete the source.
//  5. Record the outcome, which closes the attempt.
//
// A device that does not move skips steps 2 and 4. If no other hub is linked, step 3 is a single record
// that creates the device with its twin.
//
// A node can die or freeze anywhere, and several nodes can work on one attempt. Three rules make that safe:
//
//   - Every step looks at the device to see what is left to do. A device that an attempt has disabled has
//     the attempt's operation ID in its status reason, so the step can tell its own work from an operator's.
//   - Every change to a device depends on an etag that was read before the attempt was last seen open.
//     Whoever closes an attempt has changed those etags, so a late step changes nothing.
//   - Creation cannot depend on an etag, so the target is created disabled. If it were created enabled,
//     a node that wakes up after the device has moved on would leave two hubs that accept the device.
type Assigner struct {
	Catalog Catalog
	Links   Links
	OwnHub  string // the hub's first host name, for messages
}

// attempt is one node's work on an open attempt.
type attempt struct {
	*Assigner
	r       enrollment.Registration // as last read or written; r.Attempt is not nil
	proof   *attest.Proof
	audit   device.Audit
	created *hubs.Device // the disabled target, if this node has created it
}

// maxRounds bounds how often Finish starts over because someone else changed a device or the registration.
const maxRounds = 8

// errAgain makes Finish start over.
var errAgain = errors.New("the device or its registration changed during the provisioning attempt, so the attempt must be repeated")

// Finish carries out the open attempt of r, and returns the registration with the status assigned or
// failed. After an error other than ErrClosed the attempt is still open, and Finish can be called again.
func (s *Assigner) Finish(ctx context.Context, r enrollment.Registration, p *attest.Proof, audit device.Audit) (enrollment.Registration, error) {
	a := &attempt{Assigner: s, r: r, proof: p, audit: audit}
	err := a.repeat(ctx)
	if errors.Is(err, ErrClosed) {
		a.dropCreated(ctx)
	}
	return a.r, err
}

// repeat runs the steps until one round meets no change by someone else.
func (a *attempt) repeat(ctx context.Context) error {
	for range maxRounds {
		err := a.run(ctx)
		if failure := a.failureOf(err); failure != nil {
			err = a.fail(ctx, failure)
		}
		if !changedMeanwhile(err) {
			return err
		}
		if err := a.confirm(ctx); err != nil && !errors.Is(err, errAgain) {
			return err
		}
	}
	return errAgain
}

func changedMeanwhile(err error) bool {
	return errors.Is(err, errAgain) || errors.Is(err, device.ErrPrecondition) || errors.Is(err, device.ErrExists) || errors.Is(err, device.ErrNotFound)
}

func (a *attempt) run(ctx context.Context) error {
	if a.r.ErrorCode != 0 {
		return &enrollment.Failure{Code: a.r.ErrorCode, Message: a.r.ErrorMessage} // see fail
	}
	target, err := a.Links.Hub(a.r.Attempt.Hub)
	if err != nil {
		return err
	}
	source, err := a.sourceHub()
	if err != nil {
		return err
	}
	if a.r.Attempt.Target == nil {
		surveyed, err := a.survey(ctx, source, target)
		if err != nil {
			return err
		}
		if err := a.record(ctx, surveyed); err != nil {
			return err
		}
	}
	var leaving *departure
	if source != nil && a.r.Attempt.Source != nil {
		if leaving, err = a.disableSource(ctx, source, target); err != nil {
			return err
		}
	}
	d, err := a.placeTarget(ctx, target, leaving)
	if err != nil {
		return err
	}
	if leaving != nil {
		if err := source.Delete(ctx, leaving.DeviceID, leaving.ETag, a.audit); err != nil && !errors.Is(err, device.ErrNotFound) {
			return err
		}
	}
	return a.record(ctx, a.assigned(&d))
}

// assigned returns the registration that closes the attempt.
func (a *attempt) assigned(d *hubs.Device) enrollment.Registration {
	r, at := a.r, a.r.Attempt
	moved := at.Source != nil && !at.Source.Absent
	switch {
	case at.Reset && (moved || !at.Target.Absent):
		r.Substatus = enrollment.DataReset
	case moved:
		r.Substatus = enrollment.DataMigrated
	case !at.Target.Absent && r.Hub == at.Hub:
		r.Substatus = enrollment.SameAssignment
	default:
		r.Substatus = enrollment.InitialAssignment
	}
	r.Status, r.Attempt = enrollment.Assigned, nil
	r.Hub, r.DeviceID, r.Generation, r.Why = at.Hub, at.DeviceID, d.GenerationID, at.Why
	r.Group, r.Attestation = a.proof.Group(), a.proof.Enrollment.Attestation
	return r
}

// record stores the registration, unless someone else has changed it.
func (a *attempt) record(ctx context.Context, r enrollment.Registration) error {
	stored, err := a.Catalog.PutRegistration(ctx, r, a.r.ETag, a.audit)
	if err == nil {
		a.r = stored
	}
	return err
}

// confirm checks that the attempt is still open and as this node knows it. An etag that was read before
// a successful call may be used for a change.
func (a *attempt) confirm(ctx context.Context) error {
	r, err := a.Catalog.Registration(ctx, a.r.ID)
	switch {
	case errors.Is(err, enrollment.ErrNoRegistration), err == nil && (r.Operation != a.r.Operation || r.Attempt == nil):
		return ErrClosed
	case err != nil:
		return fmt.Errorf("cannot read the device's provisioning registration: %w", err)
	case r.ETag != a.r.ETag:
		a.r = r
		return errAgain
	}
	return nil
}

// read returns the attempt's device on a hub, or nil if the hub does not have it.
func (a *attempt) read(ctx context.Context, h hubs.Hub) (*hubs.Device, error) {
	d, err := h.Device(ctx, a.r.Attempt.DeviceID)
	if errors.Is(err, device.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return &d, nil
}

// update changes a device that was read before this call.
func (a *attempt) update(ctx context.Context, h hubs.Hub, d *hubs.Device) (hubs.Device, error) {
	if err := a.confirm(ctx); err != nil {
		return hubs.Device{}, err
	}
	return h.Update(ctx, *d, a.audit)
}

// remove deletes a device that was read before this call.
func (a *attempt) remove(ctx context.Context, h hubs.Hub, d *hubs.Device) error {
	if err := a.confirm(ctx); err != nil {
		return err
	}
	return h.Delete(ctx, d.DeviceID, d.ETag, a.audit)
}
