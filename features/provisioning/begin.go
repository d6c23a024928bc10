package provisioning

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/features/provisioning/allocation"
	"github.com/gemello/gemello/features/provisioning/assign"
	"github.com/gemello/gemello/features/provisioning/attest"
	"github.com/gemello/gemello/ingest"
)

// begin returns the registration with the attempt that answers a request: the attempt that is open
// already, a new open attempt, or an attempt that has failed at once. The error is
// device.ErrPrecondition if another request has changed the registration since the proof was made.
func (g *Registrar) begin(ctx context.Context, a *ingest.Applicant, p *attest.Proof, request *request) (enrollment.Registration, error) {
	old := enrollment.Registration{ID: a.ID}
	if p.Registration != nil {
		old = *p.Registration
	}
	r, err := g.next(ctx, a, p, old, request)
	if err != nil {
		return r, err
	}
	switch {
	case sameOutcome(&old, &r):
		r = old
	case p.Registration == nil && p.Enrollment.Group && p.Enrollment.Disabled:
		// Nothing is stored. A group is disabled when its key has leaked, and that key proves any ID.
	default:
		if r, err = g.o.Assigner.Catalog.PutRegistration(ctx, r, old.ETag, audit(a, p)); err != nil {
			return r, err
		}
	}
	if r.Attempt == nil {
		g.noteOutcome(a, &r)
	}
	return r, nil
}

// sameOutcome reports whether storing r would tell nothing new. A blocked device that keeps asking
// therefore writes nothing to the log.
func sameOutcome(old, r *enrollment.Registration) bool {
	if r.Attempt != nil {
		return r.Operation == old.Operation && bytes.Equal(r.StorageRootKey, old.StorageRootKey) &&
			old.Attempt != nil && r.Attempt.Keyless == old.Attempt.Keyless
	}
	return old.Status == enrollment.Failed && r.ErrorCode == old.ErrorCode && r.ErrorMessage == old.ErrorMessage
}

// next returns what the registration is to become.
func (g *Registrar) next(ctx context.Context, a *ingest.Applicant, p *attest.Proof, old enrollment.Registration, request *request) (enrollment.Registration, error) {
	r := old
	if p.Enrollment.Attestation == enrollment.TPM && len(request.TPM.StorageRootKey) > 0 {
		r.StorageRootKey = request.TPM.StorageRootKey
	}
	// An attempt that has begun to change devices must be finished. If its enrollment is disabled, the
	// attempt rests, and the device is told that it has failed.
	if r.Attempt != nil && (!p.Enrollment.Disabled || r.Attempt.Target != nil) {
		r.Attempt = new(*r.Attempt) // the newest request decides which credential the device expects
		r.Attempt.Keyless = isKeyless(p, request, r.Attempt.Hub)
		return r, nil
	}
	r.Operation = assign.NewOperation(a.ID)
	if r.Hub == "" {
		r.ID, r.Group, r.Attestation = p.Spelling, p.Group(), p.Enrollment.Attestation
	}
	open, err := g.open(ctx, a, p, r, request)
	if failure := (*enrollment.Failure)(nil); errors.As(err, &failure) {
		return assign.Failed(r, failure), nil
	}
	return open, err
}

// open chooses the hub, and returns the registration with a new open attempt.
func (g *Registrar) open(ctx context.Context, a *ingest.Applicant, p *attest.Proof, r enrollment.Registration, request *request) (enrollment.Registration, error) {
	e := p.Enrollment
	if e.Disabled {
		return r, disabled(p)
	}
	now, err := g.locate(ctx, a, p, &r)
	if err != nil {
		return r, err
	}
	choice, err := g.choose(ctx, a, p, now, request)
	if err != nil {
		return r, err
	}
	if err := g.mayAssign(ctx, now.device, choice.Hub, request); err != nil {
		return r, err
	}
	r.Attempt = &enrollment.Attempt{Hub: choice.Hub, DeviceID: now.device, Why: choice.Why, Reset: e.Reprovision == enrollment.Reset, Twin: choice.Twin}
	r.Attempt.Keyless = isKeyless(p, request, choice.Hub)
	if now.hub != choice.Hub {
		r.Attempt.From = now.hub
	}
	r.Status, r.Substatus, r.ErrorCode, r.ErrorMessage = enrollment.Assigning, "", 0, ""
	r.Payload, r.Certificate, r.Issuers, r.Chain = choice.Payload, nil, p.Issuers, nil
	if p.Certificate != nil {
		certificate := *p.Certificate
		certificate.DER, r.Certificate = nil, &certificate
	}
	return g.o.Assigner.Prepare(ctx, r, p)
}

// isKeyless returns the value of [enrollment.Attempt.Keyless] for a request.
func isKeyless(p *attest.Proof, request *request, hub string) bool {
	return request.csr != nil && p.Certificate == nil && hub == enrollment.OwnHub
}

// mayAssign checks what the chosen hub cannot check. A linked hub knows nothing of this hub's CA, and the
// own hub notices a revoked ID only in a change that creates the device or gives it credentials.
func (g *Registrar) mayAssign(ctx context.Context, deviceID, hub string, request *request) error {
	switch own := hub == enrollment.OwnHub; {
	case own && request.csr == nil:
		return nil
	case !own && request.csr != nil:
		return linkedHubFailure(hub)
	}
	blocked, err := g.o.Blocked(ctx, deviceID)
	if blocked {
		return assign.Revoked(deviceID)
	}
	return err
}

// location says which device a registration leads to, and where that device is. hub is empty for a new device.
type location struct{ hub, device string }

// locate finds the device of a registration. Device IDs are case-sensitive and registration IDs are not,
// so a device that exists keeps its spelling. An enrollment with a new device ID gets a new device.
func (g *Registrar) locate(ctx context.Context, a *ingest.Applicant, p *attest.Proof, r *enrollment.Registration) (location, error) {
	ids, registered := []string{p.Spelling}, strings.EqualFold(r.DeviceID, a.ID)
	switch e := p.Enrollment; {
	case e.Group:
		ids = append(ids, a.ID, enrollment.Key(a.ID))
	case e.DeviceID != "":
		ids, registered = []string{e.DeviceID}, r.DeviceID == e.DeviceID
	}
	if registered {
		return location{r.Hub, r.DeviceID}, nil
	}
	found, err := g.o.Assigner.FindOnOwnHub(ctx, ids...)
	if found == "" {
		return location{device: ids[0]}, err
	}
	return location{enrollment.OwnHub, found}, err
}

func (g *Registrar) choose(ctx context.Context, a *ingest.Applicant, p *attest.Proof, now location, request *request) (allocation.Choice, error) {
	e := p.Enrollment
	stays := e.Reprovision == enrollment.Never && now.hub != ""
	var choice allocation.Choice
	// The webhook is called even for a device that stays, because the device expects its payload.
	if !stays || e.Allocation == enrollment.Custom {
		q := &allocation.Request{ID: a.ID, Enrollment: e, Address: a.Remote.Addr(), Payload: request.Payload, Certificate: p.Certificate}
		if now.hub != "" {
			q.CurrentHub, q.CurrentDevice = now.hub, now.device
		}
		var err error
		if choice, err = g.o.Choose(ctx, q); err != nil {
			return choice, err
		}
	}
	if !stays {
		return choice, nil
	}
	choice.Hub, choice.Why = now.hub, "the device keeps its hub, because the reprovisioning policy is never"
	if _, err := g.o.Assigner.Links.Hub(now.hub); errors.Is(err, enrollment.ErrHubNotFound) {
		return choice, &enrollment.Failure{Code: enrollment.CodeHubNotLinked,
			Message: fmt.Sprintf("the device must keep its hub %s, which is no longer linked; link the hub again, or delete the registration", now.hub)}
	}
	return choice, nil
}

func disabled(p *attest.Proof) *enrollment.Failure {
	kind := "enrollment"
	if p.Enrollment.Group {
		kind = "enrollment group"
	}
	return &enrollment.Failure{Code: enrollment.CodeDisabled, Message: fmt.Sprintf("the %s %s is disabled", kind, p.Enrollment.ID)}
}
