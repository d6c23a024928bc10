package issuer

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/features/certificates/authority"
	"github.com/gemello/gemello/features/certificates/castore"
	"github.com/gemello/gemello/ingest"
)

// Registry stores the identities of devices.
type Registry interface {
	Identity(ctx context.Context, ref device.Ref) (device.Entry, error)
	ChangeCertificate(ctx context.Context, c device.CertificateChange) (device.Entry, error)
}

// Options configure an Issuer. All fields but Registerer are required.
type Options struct {
	CAs      *castore.Store
	Registry Registry
	// CRL returns the address of a CA's revocation list, or "" if it has none.
	CRL func(caID string) string
	// FactoryRevoked reports whether the factory certificate with which a device registered is revoked.
	FactoryRevoked func(*device.Origin) bool
	Refused        func(ingest.Refusal)
	Now            func() time.Time
	Elapsed        func() time.Duration // a monotonic clock
	Registerer     prometheus.Registerer
}

// Issuer issues the certificates of devices. Its methods are safe for concurrent use.
type Issuer struct {
	o        Options
	limiter  limiter
	requests *prometheus.CounterVec
}

var _ issuance.Issuer = (*Issuer)(nil)

// New returns an Issuer.
func New(o Options) *Issuer {
	s := &Issuer{o: o, limiter: newLimiter(), requests: newCounter()}
	if o.Registerer != nil {
		o.Registerer.MustRegister(s.requests)
	}
	return s
}

// Result is an issued certificate, with what an admin should know about it.
type Result struct {
	issuance.Certificate
	Stored   device.Certificate
	Warnings []string
}

// Issue implements issuance.Issuer.
func (s *Issuer) Issue(ctx context.Context, r issuance.Request) (*issuance.Certificate, error) {
	by := device.Audit{Actor: "device:" + r.DeviceID, Credential: "enrollment"}
	if r.Presented != nil {
		by.Credential = "certificate"
	}
	if r.Remote.IsValid() {
		by.Address = r.Remote.String()
	}
	result, err := s.IssueAs(ctx, r, by)
	if err != nil {
		return nil, err
	}
	return &result.Certificate, nil
}

// IssueAs is like Issue, and names the given sender in the audit trail.
func (s *Issuer) IssueAs(ctx context.Context, r issuance.Request, by device.Audit) (*Result, error) {
	result, err := s.issue(ctx, &r, by)
	if err != nil {
		s.noteFailure(&r, err)
	}
	return result, err
}

func (s *Issuer) issue(ctx context.Context, r *issuance.Request, by device.Audit) (*Result, error) {
	id, err := s.entitled(ctx, r)
	if err != nil {
		return nil, err
	}
	if r.RegistrationID == "" && id.Origin != nil {
		r.RegistrationID = id.Origin.RegistrationID
	}
	request, ca, err := s.prepare(ctx, r)
	if err != nil {
		return nil, err
	}
	validity := cmp.Or(r.Validity, validityOf(id.Issued), issuance.DefaultValidity)
	if err := s.limiter.take(r, id.GenerationID, validity, s.o.Elapsed()); err != nil {
		return nil, err
	}
	now := s.o.Now()
	leaf, err := ca.Issue(authority.Profile{DeviceID: r.DeviceID, Key: request.Key(), Serial: newSerial(), Validity: validity, CRL: s.o.CRL(ca.ID())}, now)
	if err != nil {
		return nil, err
	}
	change := device.CertificateChange{
		DeviceID: r.DeviceID, Action: device.CertificateIssue, Generation: id.GenerationID, IfMatch: id.ETag,
		New: credential.DescribeIssued(leaf, ca.ID()), Validity: validity, Via: string(r.Way), Audit: by,
	}
	if r.Presented != nil {
		if change.Presented = thumbprint(r.Presented); now.After(r.Presented.NotAfter) {
			change.Expired = r.Presented.NotAfter.UTC()
		}
	}
	if err := s.store(ctx, r, change); err != nil {
		return nil, err
	}
	result := &Result{Certificate: issuance.Certificate{Chain: append([]*x509.Certificate{leaf}, ca.Chain...)}, Stored: change.New}
	if text := s.noteIssued(r, request, !change.Expired.IsZero()); text != "" {
		result.Warnings = append(result.Warnings, text)
	}
	if id.Issued == nil && id.Auth.Type != device.AuthNone {
		result.Warnings = append(result.Warnings, "the certificate replaces the keys or other credentials that the device had")
	}
	if leaf.NotAfter.Equal(ca.NotAfter()) {
		result.Warnings = append(result.Warnings, "the certificate expires early, together with its CA; run \"gemello ca rotate\"")
	}
	return result, nil
}

// store makes the change in the device's identity. The etag keeps a change that is delayed beyond the
// end of its request from replacing the certificate that the device got by its next request.
func (s *Issuer) store(ctx context.Context, r *issuance.Request, change device.CertificateChange) error {
	const attempts = 8
	r.Generation = change.Generation
	for range attempts {
		_, err := s.o.Registry.ChangeCertificate(ctx, change)
		switch {
		case errors.Is(err, device.ErrRevoked):
			return errRevoked(r.DeviceID)
		case !errors.Is(err, device.ErrPrecondition) && !errors.Is(err, device.ErrCertificate):
			return err
		}
		id, why := s.entitled(ctx, r) // the identity has changed since it was read
		switch {
		case why != nil:
			return why
		case errors.Is(err, device.ErrCertificate):
			return fmt.Errorf("%w: %s", issuance.ErrCredential, err.Error())
		}
		change.IfMatch = id.ETag
	}
	return fmt.Errorf("%w: other requests keep changing the device", device.ErrUnavailable)
}

// Check implements issuance.Issuer.
func (s *Issuer) Check(ctx context.Context, r issuance.Request) error {
	_, _, err := s.prepare(ctx, &r)
	if err != nil {
		s.noteFailure(&r, err)
	}
	return err
}

// prepare makes the checks that need no device. It returns the parsed request and the issuing CA.
func (s *Issuer) prepare(ctx context.Context, r *issuance.Request) (request authority.Request, ca *authority.CA, err error) {
	if r.Validity != 0 && (r.Validity < issuance.MinValidity || r.Validity > issuance.MaxValidity) {
		return request, nil, fmt.Errorf("%w: the validity must be from 10 seconds to 30 years, not %s", issuance.ErrRequest, r.Validity)
	}
	if request, err = authority.ParseRequest(r.CSR); err != nil {
		return request, nil, err
	}
	list, err := s.o.CAs.List(ctx)
	if err != nil {
		return request, nil, err
	}
	if err := list[0].CheckExpiry(s.o.Now()); err != nil {
		return request, nil, err
	}
	return request, list[0].CA, nil
}

// Authorities implements issuance.Issuer.
func (s *Issuer) Authorities(ctx context.Context) (all []*x509.Certificate, _ error) {
	list, err := s.o.CAs.List(ctx)
	for _, ca := range list {
		for _, c := range ca.Chain {
			if !slices.ContainsFunc(all, c.Equal) { // CAs can have a root in common
				all = append(all, c)
			}
		}
	}
	return all, err
}

// newSerial returns a random serial number with the mark of a hub's CA.
func newSerial() *big.Int {
	var b [credential.SerialBytes]byte
	_, _ = rand.Read(b[copy(b[:], credential.SerialMark):]) // it never fails
	return new(big.Int).SetBytes(b[:])
}
