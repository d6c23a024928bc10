package provisioning

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/features/provisioning/attest"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/shellword"
)

// A registration with a certificate request is finished within its request, and only the node that has
// the request asks for the certificate. If any node that continues an attempt did so, a slow node could
// replace the certificate that the device has already received. Such a device is always on the own hub,
// so the request waits for no other system except an allocation webhook.

var errUnfinished = errors.New("the registration has not finished; the device must send its certificate request again")

// Enroll implements est.Enroller.
func (g *Registrar) Enroll(ctx context.Context, a *ingest.Applicant, key string, csr []byte) (*issuance.Certificate, error) {
	if err := g.o.Attester.Catalog.CatchUp(ctx); err != nil {
		return nil, err
	}
	a.Scope = g.o.Attester.Catalog.IDScope()
	if key != "" {
		parsed, err := credential.ParseKey(key)
		if err != nil {
			err = &attest.Refusal{Reason: attest.ReasonKey, Text: "wrong key: the password is not a key; send the device's key in base64, as gemello enrollment-group key prints it"}
			g.noteRefusal(a, err)
			return nil, err
		}
		// A token that is signed with the key passes the same checks as in any other registration.
		a.Token = credential.Sign(a.Scope+"/registrations/"+a.ID, g.o.Now().Add(time.Hour), parsed, "")
	}
	p, err := g.admit(ctx, a, false)
	if err != nil {
		return nil, err
	}
	request := &request{csr: csr, way: issuance.EST}
	r, p, err := g.start(ctx, a, p, request)
	if err != nil {
		return nil, err
	}
	_, issued, err := g.certify(ctx, a, p, r, request)
	return issued, err
}

// checkCSR refuses a certificate request before the registration changes anything.
func (g *Registrar) checkCSR(ctx context.Context, a *ingest.Applicant, p *attest.Proof, request *request) error {
	switch e := p.Enrollment; {
	case request.csr == nil, e.Disabled: // the device of a disabled enrollment is told just that
		return nil
	case g.o.Issuer == nil, !e.IssuesCertificates():
		command := "enrollment"
		if e.Group {
			command = "enrollment-group"
		}
		err := fmt.Errorf("%w; an admin can allow that with %s", issuance.ErrNotEnabled, shellword.Gemello(command, "update").Operands(e.ID).With("--issue-certificates"))
		g.note(a, resultRefused, reasonNoCertificate, err.Error())
		return err
	}
	return g.o.Issuer.Check(ctx, issuanceRequest(a, p, request))
}

// issuanceRequest returns the request for the issuer. Its device ID is preliminary.
func issuanceRequest(a *ingest.Applicant, p *attest.Proof, request *request) issuance.Request {
	q := issuance.Request{
		DeviceID: p.Spelling, RegistrationID: a.ID, CSR: request.csr, Validity: p.Enrollment.CertificateValidity(),
		Way: request.way, Listener: a.Listener, Remote: a.Remote,
	}
	if p.Enrollment.DeviceID != "" {
		q.DeviceID = p.Enrollment.DeviceID
	}
	return q
}

// certify finishes the attempt of r, and gets the device's certificate. It returns the finished
// registration. The error is an *enrollment.Failure if the registration has failed.
func (g *Registrar) certify(ctx context.Context, a *ingest.Applicant, p *attest.Proof, r enrollment.Registration, request *request) (enrollment.Registration, *issuance.Certificate, error) {
	if p.Enrollment.Disabled {
		return r, nil, disabled(p)
	}
	if r.Attempt != nil {
		r = g.finish(a, r, p).result(ctx, r)
	}
	switch {
	case r.Attempt != nil:
		return r, nil, errUnfinished
	case r.Status != enrollment.Assigned:
		return r, nil, &enrollment.Failure{Code: r.ErrorCode, Message: r.ErrorMessage}
	case r.Hub != enrollment.OwnHub:
		// An earlier request without a CSR began this attempt. The next attempt reports the reason.
		return r, nil, errUnfinished
	case enrollment.Key(r.Group) != enrollment.Key(p.Group()) || !p.Enrollment.IssuesCertificates():
		return r, nil, errUnfinished // the registration or the enrollment has changed during the request
	}
	q := issuanceRequest(a, p, request)
	q.DeviceID, q.Generation = r.DeviceID, r.Generation
	issued, err := g.o.Issuer.Issue(ctx, q)
	return r, issued, err
}

// linkedHubFailure refuses the certificate request of a device that belongs to a linked hub.
func linkedHubFailure(hub string) *enrollment.Failure {
	return &enrollment.Failure{Code: enrollment.CodeNoCertificate, Message: fmt.Sprintf(
		"the device belongs to the linked hub %s, which would not accept a certificate from this hub; enroll the device at that hub, or limit the enrollment to this hub with --hubs", hub)}
}

// answerCSR gets the certificate of a registration and stores its chain, so that any node can answer
// the device's poll. A registration that has failed is no error here, because the poll reports it.
func (g *Registrar) answerCSR(ctx context.Context, a *ingest.Applicant, p *attest.Proof, r enrollment.Registration, request *request) error {
	r, issued, err := g.certify(ctx, a, p, r, request)
	if _, failed := errors.AsType[*enrollment.Failure](err); failed {
		return nil
	} else if err != nil {
		return err
	}
	return g.storeChain(ctx, a, p, r, issued)
}

// chainTries bounds how often storeChain starts over because of the device's other requests.
const chainTries = 8

// storeChain adds a chain to a finished registration. Of several concurrent requests, the one whose
// certificate the device's identity has must store last, so a request that meets another checks that first.
func (g *Registrar) storeChain(ctx context.Context, a *ingest.Applicant, p *attest.Proof, r enrollment.Registration, issued *issuance.Certificate) error {
	var chain [][]byte
	for _, c := range issued.Chain {
		chain = append(chain, c.Raw)
	}
	catalog, thumbprint := g.o.Assigner.Catalog, credential.Describe(issued.Leaf()).SHA256
	for range chainTries {
		r.Chain = chain
		_, err := catalog.PutRegistration(ctx, r, r.ETag, audit(a, p))
		if !errors.Is(err, device.ErrPrecondition) {
			return err
		}
		if r, err = catalog.Registration(ctx, r.ID); err != nil || r.Status != enrollment.Assigned {
			break
		}
		state, err := g.o.Assigner.Issued(ctx, r.DeviceID)
		if err != nil {
			return err
		}
		if _, valid := state.Find(thumbprint); !valid {
			break
		}
	}
	return errUnfinished
}
