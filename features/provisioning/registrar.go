package provisioning

import (
	"context"
	"errors"
	"net/http"
	"net/netip"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/features/provisioning/allocation"
	"github.com/gemello/gemello/features/provisioning/assign"
	"github.com/gemello/gemello/features/provisioning/attest"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/connlimit"
	"github.com/gemello/gemello/internal/share"
)

// Options are what a Registrar needs. All of them are required, except for Issuer.
type Options struct {
	Attester *attest.Attester
	Assigner *assign.Assigner
	Choose   func(context.Context, *allocation.Request) (allocation.Choice, error)
	Issuer   issuance.Issuer // nil refuses all certificate requests

	// Blocked reports whether an admin has revoked a device ID on the own hub.
	Blocked func(ctx context.Context, deviceID string) (bool, error)
	// Accepts is the IP filter for devices.
	Accepts func(netip.Addr) bool
	// Throttle counts a request, and returns how long the device has to wait if the request is refused.
	Throttle func(id string, poll bool) time.Duration
	// Refused is told of every refusal and failure.
	Refused func(ingest.Refusal)

	Now        func() time.Time
	Registerer prometheus.Registerer
}

// Registrar registers devices. A request records an open attempt and gets the response 202 at once. The
// node then finishes the attempt. If the node dies, or a hub is down, the attempt stays open, and the node
// that gets the device's next poll or request goes on with it. No background worker looks for open attempts.
type Registrar struct {
	o       Options
	counted *prometheus.CounterVec
	running *runs
}

var _ ingest.Registrar = (*Registrar)(nil)

// New returns a Registrar. The caller must close it.
func New(o Options) (*Registrar, error) {
	g := &Registrar{o: o, counted: newCounter(), running: newRuns()}
	return g, o.Registerer.Register(g.counted)
}

// Close stops the work on open attempts, and waits until it has ended.
func (g *Registrar) Close() { g.running.close() }

// Authenticate implements ingest.Registrar.
func (g *Registrar) Authenticate(ctx context.Context, a *ingest.Applicant) error {
	_, err := g.check(ctx, a)
	return err
}

// Challenge implements ingest.Registrar.
func (g *Registrar) Challenge(ctx context.Context, a *ingest.Applicant) (blob []byte, err error) {
	if err = g.filter(a); err == nil {
		blob, err = g.o.Attester.Challenge(ctx, a)
	}
	g.noteRefusal(a, err)
	return blob, err
}

// Register implements ingest.Registrar.
func (g *Registrar) Register(ctx context.Context, a *ingest.Applicant, body []byte) ingest.RegistrationResponse {
	request, invalid := parseRequest(a, body)
	if invalid == nil && a.Token == "" && len(request.TPM.EndorsementKey) > 0 {
		withKeys := *a
		withKeys.EndorsementKey, withKeys.StorageRootKey = request.TPM.EndorsementKey, request.TPM.StorageRootKey
		blob, err := g.Challenge(ctx, &withKeys)
		if err != nil {
			return g.errorResponse(a, err)
		}
		return challengeResponse(blob)
	}
	// A group that an operator has just disabled on another node must not create one more device.
	if err := g.o.Attester.Catalog.CatchUp(ctx); err != nil {
		return g.errorResponse(a, err)
	}
	p, err := g.admit(ctx, a, false)
	if err == nil && invalid != nil {
		g.note(a, resultRefused, "invalid_request", invalid.Error())
		err = invalid
	}
	if err != nil {
		return g.errorResponse(a, err)
	}
	r, p, err := g.start(ctx, a, p, request)
	switch {
	case err != nil:
	case request.csr != nil:
		err = g.answerCSR(ctx, a, p, r, request)
	case r.Attempt != nil && !p.Enrollment.Disabled:
		g.finish(a, r, p)
	}
	if err != nil {
		return g.errorResponse(a, err)
	}
	return assigningResponse(r.Operation)
}

// start returns the registration with the attempt that answers an admitted request, and the applicant's
// newest proof.
func (g *Registrar) start(ctx context.Context, a *ingest.Applicant, p *attest.Proof, request *request) (enrollment.Registration, *attest.Proof, error) {
	if err := g.checkCSR(ctx, a, p, request); err != nil {
		return enrollment.Registration{}, nil, err
	}
	r, err := g.begin(ctx, a, p, request)
	if errors.Is(err, device.ErrPrecondition) {
		// Another request came first, and its attempt answers this request too, unless that request has
		// bound the registration to another group.
		if p, err = g.check(ctx, a); err == nil && p.Registration == nil {
			err = errors.New("the device's provisioning registration was deleted during the request; register again")
		} else if err == nil {
			r = *p.Registration
		}
	}
	return r, p, err
}

// pollWait is how long a poll waits for an attempt that this node is working on. The Java SDK gives up on
// a poll after 10 seconds.
const pollWait = 2 * time.Second

// Poll implements ingest.Registrar. An operation that a newer attempt has replaced reports the newer
// attempt, because a device that has sent two requests may poll for either.
func (g *Registrar) Poll(ctx context.Context, a *ingest.Applicant, operation string) ingest.RegistrationResponse {
	known := assign.IsOperation(a.ID, operation)
	p, err := g.admit(ctx, a, true)
	switch {
	case known && temporary(err):
		return assigningResponse(operation) // the Java and .NET SDKs give up at any error
	case err != nil:
		return g.errorResponse(a, err)
	case !known || p.Registration == nil && !p.Enrollment.Disabled:
		return g.errorResponse(a, errNoOperation)
	}
	r := current(p)
	if r.Attempt != nil {
		wait, cancel := context.WithTimeout(ctx, pollWait)
		defer cancel()
		r = g.finish(a, r, p).result(wait, r)
	}
	if r.Attempt != nil {
		return assigningResponse(operation)
	}
	state, err := g.state(a, &r, p)
	if err != nil {
		return g.errorResponse(a, err)
	}
	return resultResponse(operation, state)
}

// Lookup implements ingest.Registrar.
func (g *Registrar) Lookup(ctx context.Context, a *ingest.Applicant) ingest.RegistrationResponse {
	p, err := g.admit(ctx, a, true)
	if err == nil && p.Registration == nil {
		err = enrollment.ErrNoRegistration
	}
	if err != nil {
		return g.errorResponse(a, err)
	}
	r := current(p)
	state, err := g.state(a, &r, p)
	if err != nil {
		return g.errorResponse(a, err)
	}
	return jsonResponse(http.StatusOK, state)
}

// current returns the registration as its device may see it. Whatever is stored, and also if nothing is,
// the device of a disabled enrollment has failed.
func current(p *attest.Proof) (r enrollment.Registration) {
	if p.Registration != nil {
		r = *p.Registration
	}
	if p.Enrollment.Disabled {
		return assign.Failed(r, disabled(p))
	}
	return r
}

func (g *Registrar) filter(a *ingest.Applicant) error {
	if g.o.Accepts(a.Remote.Addr()) {
		return nil
	}
	return &attest.Refusal{Reason: "ip_filter", Text: "the IP filter rejects the address; check the rules with gemello ipfilter list"}
}

func (g *Registrar) check(ctx context.Context, a *ingest.Applicant) (p *attest.Proof, err error) {
	if err = g.filter(a); err == nil {
		p, err = g.o.Attester.Check(ctx, a)
	}
	g.noteRefusal(a, err)
	return p, err
}

// admit checks the credentials before the rate limit, so that strangers cannot use up the limit.
func (g *Registrar) admit(ctx context.Context, a *ingest.Applicant, poll bool) (*attest.Proof, error) {
	p, err := g.check(ctx, a)
	if err != nil {
		return nil, err
	}
	if err := connlimit.Identify(ctx, share.Device(enrollment.Key(a.ID))); err != nil {
		g.counted.WithLabelValues(resultRefused, "throttled").Inc()
		return nil, &ingest.Throttled{What: "simultaneous requests (https-requests)", Wait: pollWait}
	}
	if wait := g.o.Throttle(enrollment.Key(a.ID), poll); wait > 0 {
		g.counted.WithLabelValues(resultRefused, "throttled").Inc()
		return nil, &ingest.Throttled{What: "registrations", Wait: wait}
	}
	return p, nil
}

func temporary(err error) bool {
	var throttled *ingest.Throttled
	return err != nil && !errors.Is(err, ingest.ErrUnauthorized) && !errors.As(err, &throttled)
}

// attemptTimeout bounds one node's work on an attempt.
const attemptTimeout = 30 * time.Second

// finish has this node work on an open attempt, unless it does so already. The work does not end with the
// request, so that a device which disconnects in the middle of a move is not left disabled.
func (g *Registrar) finish(a *ingest.Applicant, r enrollment.Registration, p *attest.Proof) *run {
	applicant := *a
	return g.running.start(r.Operation, func(ctx context.Context) (enrollment.Registration, error) {
		ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
		defer cancel()
		done, err := g.o.Assigner.Finish(ctx, r, p, audit(&applicant, p))
		switch {
		case err == nil:
			g.noteOutcome(&applicant, &done)
		case errors.Is(err, assign.ErrClosed):
			return g.o.Assigner.Catalog.Registration(ctx, r.ID)
		default:
			g.note(&applicant, resultDelayed, "unavailable", "the registration is waiting, and continues at the device's next poll: "+err.Error())
		}
		return done, err
	})
}

func audit(a *ingest.Applicant, p *attest.Proof) device.Audit {
	return device.Audit{Actor: "registration:" + a.ID, Credential: p.Credential, Address: a.Remote.String()}
}
