package provisioning

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/hub/provisioning/allocation"
	"github.com/gemello/gemello/hub/provisioning/assign"
	"github.com/gemello/gemello/hub/provisioning/attest"
	"github.com/gemello/gemello/ingest"
)

// begin returns the registration with the attempt that answers a request: the attempt that is open
// already, a new open attempt, or an attempt that has failed at once.
func (g *Registrar) begin(ctx context.Context, a *ingest.Applicant, p *attest.Proof, request *request) (enrollment.Registration, error) {
	old := enrollment.Registration{ID: a.ID}
	if p.Registration != nil {
		old = *p.Registration
	}
	r, err := g.next(ctx, a, p, old, request)
	if err != nil {
		return r, err
	}
	if sameOutcome(&old, &r) {
		r = old
	} else if r, err = g.o.Assigner.Catalog.PutRegistration(ctx, r, old.ETag, audit(a, p)); errors.Is(err, device.ErrPrecondition) {
		// Another request of the device came first, and its attempt answers this request too.
		if r, err = g.o.Assigner.Catalog.Registration(ctx, a.ID); errors.Is(err, enrollment.ErrNoRegistration) {
			err = fmt.Errorf("%w: the registration was deleted during the request", device.ErrUnavailable)
		}
		return r, err
	} else if err != nil {
		return r, err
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
		return r.Operation == old.Operation && bytes.Equal(r.StorageRootKey, old.StorageRootKey)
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
		return r, nil
	}
	r.Operation = assign.NewOperation(a.ID)
	if r.Hub == "" {
		r.Group, r.Attestation = p.Group(), p.Enrollment.Attestation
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
	choice, err := g.choose(ctx, a, p, &r, request)
	if err != nil {
		return r, err
	}
	r.Attempt = &enrollment.Attempt{Hub: choice.Hub, DeviceID: deviceID(e, &r), Why: choice.Why, Reset: e.Reprovision == enrollment.Reset, Twin: choice.Twin}
	r.Status, r.Substatus, r.ErrorCode, r.ErrorMessage = enrollment.Assigning, "", 0, ""
	r.Payload, r.Certificate = choice.Payload, nil
	if p.Certificate != nil {
		certificate := *p.Certificate
		certificate.DER, r.Certificate = nil, &certificate
	}
	return g.o.Assigner.Prepare(ctx, r, p)
}

func (g *Registrar) choose(ctx context.Context, a *ingest.Applicant, p *attest.Proof, r *enrollment.Registration, request *request) (allocation.Choice, error) {
	e := p.Enrollment
	stays := e.Reprovision == enrollment.Never && r.Hub != ""
	var choice allocation.Choice
	// The webhook is called even for a device that stays, because the device expects its payload.
	if !stays || e.Allocation == enrollment.Custom {
		var err error
		choice, err = g.o.Choose(ctx, &allocation.Request{
			ID: a.ID, Enrollment: e, Address: a.Remote.Addr(), Payload: request.Payload, Certificate: p.Certificate,
			CurrentHub: r.Hub, CurrentDevice: r.DeviceID,
		})
		if err != nil {
			return choice, err
		}
	}
	if !stays {
		return choice, nil
	}
	choice.Hub, choice.Why = r.Hub, "the device keeps its hub, because the reprovisioning policy is never"
	if _, err := g.o.Assigner.Links.Hub(r.Hub); errors.Is(err, enrollment.ErrHubNotFound) {
		return choice, &enrollment.Failure{Code: enrollment.CodeHubNotLinked,
			Message: fmt.Sprintf("the device must keep its hub %s, which is no longer linked; link the hub again, or delete the registration", r.Hub)}
	}
	return choice, nil
}

// deviceID returns the ID of an enrollment's device. Device IDs are case-sensitive and registration IDs
// are not, so the first spelling stays.
func deviceID(e *enrollment.Enrollment, r *enrollment.Registration) string {
	switch {
	case e.DeviceID == "" && strings.EqualFold(r.DeviceID, r.ID):
		return r.DeviceID
	case e.Group:
		return r.ID
	}
	return cmp.Or(e.DeviceID, e.ID)
}

func disabled(p *attest.Proof) *enrollment.Failure {
	kind := "enrollment"
	if p.Enrollment.Group {
		kind = "enrollment group"
	}
	return &enrollment.Failure{Code: enrollment.CodeDisabled, Message: fmt.Sprintf("the %s %s is disabled", kind, p.Enrollment.ID)}
}
