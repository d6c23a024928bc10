package uplink

import (
	"context"
	"fmt"
	"net/http"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/edgewire"
)

// UseCertificate tells the hub that a child has signed in with an issued certificate. The hub ignores
// the report unless that is the child's pending certificate.
func (c *Client) UseCertificate(ctx context.Context, child, thumbprint string) error {
	path := address(device.Ref{Device: c.DeviceID()}, edgewire.CertificateUseRoute)
	body, err := c.call(ctx, http.MethodPost, path, edgewire.CertificateUse{DeviceID: child, Thumbprint: thumbprint})
	if err != nil {
		return fmt.Errorf("cannot tell the hub that %s uses its new certificate: %w", child, err)
	}
	return body.Close()
}

// issuedOf returns a child's issued certificates, or nil if the hub has sent none.
func issuedOf(c *edgewire.Certificates) *device.Issued {
	if c == nil {
		return nil
	}
	return &device.Issued{Current: device.Certificate(c.Current), Pending: device.Certificate(c.Pending), Revoked: c.Revoked}
}
