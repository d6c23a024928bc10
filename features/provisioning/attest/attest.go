package attest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/ingest"
)

// Catalog is what attestation reads.
type Catalog interface {
	IDScope() string
	Enrollment(ctx context.Context, id string) (enrollment.Enrollment, error)
	Registration(ctx context.Context, id string) (enrollment.Registration, error)
	// KnownGroups returns this node's copy of the groups. It returns the same slice until they change.
	KnownGroups() ([]enrollment.Enrollment, error)
	// CatchUp returns when this node has the scope and the groups that other nodes have stored.
	CatchUp(ctx context.Context) error
}

// Attester checks the credentials of applicants. It is safe for concurrent use.
type Attester struct {
	Catalog Catalog
	Sealer  *credential.Sealer
	Revoked func() credential.Revoked
	Now     func() time.Time
	Skew    time.Duration // how long after its expiry a token is still accepted

	groups atomic.Pointer[groupSet]
}

// Proof says that an applicant belongs to an enrollment, which may be disabled.
type Proof struct {
	Enrollment *enrollment.Enrollment
	// Registration is the applicant's registration as of the check, or nil if there is none.
	Registration *enrollment.Registration
	// Spelling is the ID as the credential has it: in the certificate, or as the key was derived from it.
	// An applicant can choose the case of the ID that it sends, but not this.
	Spelling   string
	Credential string // for the audit trail: "primary", "secondary", "certificate" or "tpm"

	// The device will connect to its hub with Keys or with Certificate.
	Keys        credential.Keys
	Certificate *enrollment.Certificate
	Issuers     []string // see device.Origin
}

// Group returns the ID of the applicant's group, or empty text for an individual enrollment.
func (p *Proof) Group() string {
	if p.Enrollment.Group {
		return p.Enrollment.ID
	}
	return ""
}

// Origin returns what the device's identity records of this proof. old is the origin that the device has
// now, or nil.
func (p *Proof) Origin(registrationID string, old *device.Origin) *device.Origin {
	o := &device.Origin{RegistrationID: registrationID, GroupID: p.Group(), Attestation: string(p.Enrollment.Attestation), Issuers: p.Issuers}
	if p.Certificate != nil {
		o.Thumbprint = p.Certificate.SHA256
		if old != nil && old.Thumbprint == o.Thumbprint {
			o.Issuers = joinIssuers(old.Issuers, p.Issuers)
		}
	}
	return o
}

// Check returns the proof of an applicant. The error is a *Refusal if the credentials are wrong. Any
// other error is temporary.
func (t *Attester) Check(ctx context.Context, a *ingest.Applicant) (*Proof, error) {
	p, err := t.check(ctx, a)
	var refusal *Refusal
	if !errors.As(err, &refusal) || !refusal.settings {
		return p, err
	}
	// A refusal is final for most SDKs, so it must not rest on settings that another node has changed.
	if err := t.Catalog.CatchUp(ctx); err != nil {
		return nil, err
	}
	return t.check(ctx, a)
}

func (t *Attester) check(ctx context.Context, a *ingest.Applicant) (*Proof, error) {
	e, err := t.individual(ctx, a)
	if err != nil {
		return nil, err
	}
	var registration *enrollment.Registration
	switch r, err := t.Catalog.Registration(ctx, a.ID); {
	case err == nil:
		registration = &r
	case !errors.Is(err, enrollment.ErrNoRegistration):
		return nil, err
	}
	var p *Proof
	switch {
	case a.Token != "":
		p, err = t.checkToken(a, e, registration)
	case len(a.PeerCertificates) > 0:
		p, err = t.checkCertificate(a, e, registration)
	default:
		err = refuse(ReasonNoCredential, "the device sent neither a SAS token nor a client certificate; configure its key or certificate")
	}
	if err != nil {
		return nil, err
	}
	p.Registration, p.Spelling = registration, cmp.Or(p.Spelling, p.Enrollment.ID)
	return p, nil
}

// individual checks the applicant's ID and scope, and returns its individual enrollment or nil.
func (t *Attester) individual(ctx context.Context, a *ingest.Applicant) (*enrollment.Enrollment, error) {
	if enrollment.ValidID(a.ID) != nil {
		// The ID is not shown, because a device that is set up wrongly may send its key there.
		return nil, refuse(ReasonInvalidID, "invalid registration ID: it must have 1 to %d letters, digits and characters of - . _ : and must end with a letter, a digit or a hyphen", enrollment.MaxID)
	}
	if scope := t.Catalog.IDScope(); !strings.EqualFold(a.Scope, scope) {
		return nil, refuseForSettings(ReasonScope, "the device uses the ID scope %.40q, but this hub's scope is %s; configure the device with that scope, or run gemello provisioning set --id-scope", a.Scope, scope)
	}
	switch e, err := t.Catalog.Enrollment(ctx, a.ID); {
	case err == nil:
		return &e, nil
	case errors.Is(err, enrollment.ErrNotFound):
		return nil, nil
	default:
		return nil, fmt.Errorf("cannot read the enrollment %s: %w", a.ID, err)
	}
}

// otherKind refuses a device that does not use the attestation of its individual enrollment.
func otherKind(e *enrollment.Enrollment, sent string) error {
	return refuse(ReasonAttestation, "the individual enrollment %s expects %s attestation, but the device sent %s; change the enrollment, or delete it to let a group decide", e.ID, e.Attestation, sent)
}
