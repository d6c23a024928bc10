package certificateapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/internal/duration"
)

func (h handlers) issue(ctx context.Context, c *rest.Call) error {
	var in IssueRequest
	err := decode(c, &in)
	if err != nil {
		return err
	}
	r := issuance.Request{DeviceID: c.Path[3], CSR: []byte(in.CSR), Way: issuance.Admin, Listener: "admin"}
	r.Remote, _ = netip.ParseAddrPort(c.R.RemoteAddr) // an address that cannot be read is left out
	if in.Validity != "" {
		if r.Validity, err = duration.Parse(in.Validity); err != nil || r.Validity == 0 {
			return fmt.Errorf("%w: the validity must be a duration such as 90d or 12h, not %.40q", device.ErrArgument, in.Validity)
		}
	}
	result, err := h.Issuer.IssueAs(ctx, r, c.Audit)
	if errors.Is(err, device.ErrNotFound) {
		return fmt.Errorf("%w; create the device first, with \"gemello device create\"", err)
	} else if err != nil {
		return err
	}
	return c.Reply(http.StatusCreated, rest.Marshal(Issued{DeviceID: r.DeviceID, Certificate: result.Stored, Chain: PEM(result.Chain), Warnings: result.Warnings}))
}

func (h handlers) revoke(ctx context.Context, c *rest.Call) error {
	return h.change(ctx, c, device.CertificateRevoke)
}

func (h handlers) lift(ctx context.Context, c *rest.Call) error {
	return h.change(ctx, c, device.CertificateLift)
}

func (h handlers) change(ctx context.Context, c *rest.Call, action device.CertificateAction) error {
	if err := device.ValidID(c.Path[3]); err != nil {
		return err
	}
	if _, err := h.Registry.ChangeCertificate(ctx, device.CertificateChange{DeviceID: c.Path[3], Action: action, Audit: c.Audit}); err != nil {
		return err
	}
	h.Revoked()
	return c.Empty(http.StatusNoContent)
}
