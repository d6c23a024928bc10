package admission

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/ingest"
)

// This file admits devices by the certificates that the hub's own CA has issued.
//
// The identity alone decides: such a certificate must be the device's current or pending one. No
// chain is built, so neither tls.device_ca nor the rotation of the CA plays a part, and every node
// and gateway that has the identity reaches the same verdict. A revocation is a change of the
// identity, and ends sessions as other changes do.

// Why an issued certificate is refused. They are parts of sentences.
var (
	errRevoked       = errors.New("is blocked, because an admin has revoked its certificates")
	errNotIssued     = errors.New("is not the current or pending certificate of")
	errIssuedExpired = errors.New("expired at")
	errIssuedEarly   = errors.New("is not valid before")
	errNeedsIssued   = errors.New("must sign in with the certificate that the hub has issued to it")
)

// IssueCertificates lets connected devices ask an issuer for certificates. Call it before the first
// connect. The issuer may be nil.
func (g *Hub) IssueCertificates(issuer issuance.Issuer) { g.issuer = issuer }

// checkStatus returns an error that wraps ingest.ErrUnauthorized if a device or module may not connect
// with any credential.
func checkStatus(id *device.Identity) error {
	switch {
	case id.Issued.IsRevoked():
		return fmt.Errorf("%w: device %s %w", ingest.ErrUnauthorized, id.DeviceID, errRevoked)
	case id.Status != device.Enabled:
		return fmt.Errorf("%w: device %s %w", ingest.ErrUnauthorized, id.DeviceID, errDisabled)
	}
	return nil
}

// hasIssued reports whether a device's own credential is an issued certificate.
func hasIssued(id *device.Identity) bool { return !id.Issued.InUse().IsZero() }

// noKeys is the refusal of a token or key for an identity that has no keys.
func noKeys(id *device.Identity) error {
	if hasIssued(id) {
		return fmt.Errorf("%w: %s %w, and %w", ingest.ErrUnauthorized, id.Ref(), errNoKeys, errNeedsIssued)
	}
	return fmt.Errorf("%w: %s %w", ingest.ErrUnauthorized, id.Ref(), errNoKeys)
}

// IssuedCertificate returns the client's certificate if it is the client's only credential and comes
// from a hub's CA. Otherwise it returns nil. It does not verify the certificate.
func IssuedCertificate(c *ingest.Credentials) *x509.Certificate {
	return (&verifier{token: c.Token, key: c.Key, certificates: c.PeerCertificates}).issued()
}

func (v *verifier) issued() *x509.Certificate {
	if v.token != "" || v.key != "" || len(v.certificates) == 0 || !credential.IssuedByHub(v.certificates[0]) {
		return nil
	}
	return v.certificates[0]
}

// verifyIssued checks an issued certificate, and reports whether it is the pending one.
func verifyIssued(leaf *x509.Certificate, id *device.Identity, now time.Time) (pending bool, err error) {
	shown := credential.DescribeIssued(leaf, "")
	switch _, known := id.Issued.Find(shown.Thumbprint); {
	case !known || id.ModuleID != "":
		err = fmt.Errorf("%w %s", errNotIssued, id.Ref())
	case !now.Before(leaf.NotAfter):
		err = fmt.Errorf("of %s %w %s", id.DeviceID, errIssuedExpired, leaf.NotAfter.UTC().Format(time.RFC3339))
	case now.Add(ClockSkew).Before(leaf.NotBefore):
		err = fmt.Errorf("of %s %w %s", id.DeviceID, errIssuedEarly, leaf.NotBefore.UTC().Format(time.RFC3339))
	default:
		return id.Issued.Pending.Thumbprint == shown.Thumbprint, nil
	}
	return false, fmt.Errorf("%w: the issued certificate %s %w", ingest.ErrUnauthorized, shown.Serial, err)
}

// recordFirstUse makes the pending certificate that a client was admitted by the current one, which
// ends the previous certificate. The client must not be served if it fails, or a repeated request
// could replace a certificate that is in use. On a gateway, package edge/children records the use.
func (v *verifier) recordFirstUse(ctx context.Context, deviceID string, a *admitted, by device.Audit) error {
	if !a.pending || v.hub.onEdge {
		return nil
	}
	return v.hub.useCertificate(ctx, deviceID, a.generation, credential.DescribeIssued(v.issued(), "").Thumbprint, by)
}

// useCertificate records the use of a certificate. If the device has lost the certificate, the error
// wraps ingest.ErrUnauthorized.
func (g *Hub) useCertificate(ctx context.Context, deviceID, generation, thumbprint string, by device.Audit) error {
	_, err := g.node.ChangeCertificate(ctx, device.CertificateChange{
		DeviceID: deviceID, Action: device.CertificateUse, Generation: generation, Presented: thumbprint, Audit: by,
	})
	if errors.Is(err, device.ErrArgument) || errors.Is(err, device.ErrNotFound) || errors.Is(err, device.ErrPrecondition) {
		return fmt.Errorf("%w: the issued certificate %w %s", ingest.ErrUnauthorized, errNotIssued, deviceID)
	}
	return IngestError(err)
}

// UseCertificate records that a child has signed in at the gateway with a certificate. It changes
// nothing unless that is the child's pending certificate.
func (e *Edge) UseCertificate(ctx context.Context, child *device.Identity, thumbprint, address string) error {
	if !hasIssued(child) || child.Issued.Pending.Thumbprint != thumbprint || child.IoTEdge {
		return nil
	}
	if err := e.Holds(child, ""); err != nil {
		return err
	}
	by := device.Audit{Actor: "device:" + child.DeviceID, Credential: "gateway " + e.ID, Address: address}
	return e.hub.useCertificate(ctx, child.DeviceID, child.GenerationID, thumbprint, by)
}

// IssueCertificate implements mqtt.CertificateLink.
func (l *link) IssueCertificate(ctx context.Context, r issuance.Request) (*issuance.Certificate, error) {
	v := l.proof.Load()
	switch {
	case l.ref.Module != "":
		return nil, fmt.Errorf("%w: %s is a module, and the hub issues certificates only to devices", ingest.ErrUnauthorized, l.ref)
	case v.policy != "" || v.carrier != nil:
		return nil, fmt.Errorf("%w: only the device's own credential obtains a certificate; connect %s with its current certificate", ingest.ErrUnauthorized, l.ref)
	case l.issuer == nil:
		return nil, issuance.ErrNoCA
	}
	r.DeviceID, r.Generation, r.Presented, r.Remote = l.ref.Device, l.generation, v.issued(), l.remote
	return l.issuer.Issue(ctx, r)
}
