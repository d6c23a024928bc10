package edgeapi

import (
	"context"
	"errors"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/admission"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/edgewire"
)

// certificateUse records that a child has begun to use its pending certificate. A report may arrive
// long after the use, so the answer is the same if the certificate has been replaced or the child has
// left the scope.
func (s *Server) certificateUse(ctx context.Context, c *rest.Call, e *admission.Edge) ([]byte, error) {
	var use edgewire.CertificateUse
	if err := c.Decode(maxBody, &use); err != nil {
		return nil, err
	}
	ref := device.Ref{Device: use.DeviceID}
	if err := ref.Valid(); err != nil {
		return nil, err
	}
	child, err := s.document(ctx, ref)
	if err == nil {
		err = e.UseCertificate(ctx, &child.Identity, use.Thumbprint, c.R.RemoteAddr)
	}
	if err != nil && !errors.Is(err, ingest.ErrUnauthorized) {
		return nil, err
	}
	return []byte("{}"), nil
}

// setCertificates adds a child's issued certificates to its entry in a page. A revoked child is also
// listed as disabled, which blocks its modules, and which a gateway of any version understands.
func setCertificates(d *edgewire.Device, id *device.Identity) {
	s := id.Issued
	if s.IsRevoked() {
		d.Status = device.Disabled.String()
	} else if s.InUse().IsZero() {
		return
	}
	if !id.IoTEdge { // an edge device cannot sign in at a gateway
		d.Certificates = &edgewire.Certificates{Current: edgewire.Certificate(s.Current), Pending: edgewire.Certificate(s.Pending), Revoked: s.Revoked}
	}
}
