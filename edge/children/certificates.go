package children

import (
	"context"
	"crypto/x509"
	"fmt"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/edge/uplink"
	"github.com/gemello/gemello/ingest"
)

// This file records the first use of a child's new certificate, which ends the previous certificate.
//
// The gateway first makes the certificate the current one in its own copy, so the previous one ends at
// the site even without the hub. The copy is also the record that the hub has yet to be told: whenever
// the hub calls a certificate pending that the copy calls current, the gateway reports the use. So a
// report survives outages and restarts, and may be repeated.

// recordFirstUse records the use of the issued certificate that a child was admitted by, if that is
// the pending one. It waits for the hub until wait ends.
func (h *Hub) recordFirstUse(ctx, wait context.Context, ref device.Ref, leaf *x509.Certificate) error {
	first, err := h.useInCopy(ctx, ref, credential.DescribeIssued(leaf, "").Thumbprint)
	if err != nil || !first {
		return err
	}
	h.noteDrift()
	if !h.online() {
		return nil // the scope is read when the gateway connects
	}
	if _, err := h.readIdentity(wait, ref); err != nil {
		h.rereadScope()
	}
	return nil
}

// useInCopy makes a pending certificate the current one in the gateway's copy. It reports whether the
// certificate was pending.
func (h *Hub) useInCopy(ctx context.Context, ref device.Ref, thumbprint string) (bool, error) {
	done, err := h.writing.Take(ctx, ref.Device)
	if err != nil {
		return false, err
	}
	defer done()
	id, err := h.o.Node.SealedIdentity(ctx, ref)
	if err != nil {
		return false, err
	}
	if _, ok := id.Issued.Find(thumbprint); !ok {
		return false, fmt.Errorf("%w: the certificates of %s have changed while it was connecting", ingest.ErrUnauthorized, ref)
	}
	if id.Issued.Pending.Thumbprint != thumbprint {
		return false, nil
	}
	usePending(id)
	if _, err := h.o.Node.PutMirror(ctx, ref, &device.Mirror{Identity: id}); err != nil {
		return false, fmt.Errorf("cannot store that %s has begun to use its new certificate: %w", ref, err)
	}
	h.metrics.writes.Inc()
	return true, nil
}

// usePending makes the pending certificate of a copy the current and only one.
func usePending(id *device.Identity) {
	id.Issued = &device.Issued{Current: id.Issued.Pending}
	id.Auth = device.Auth{Type: device.AuthSelfSigned, PrimaryThumbprint: id.Issued.Current.Thumbprint}
}

// hasUnreportedUse reports whether the hub's pending certificate is the current one in the copy.
func hasUnreportedUse(onHub, copied *device.Identity) bool {
	return onHub.Issued != nil && copied.Issued != nil && !copied.Issued.Current.IsZero() &&
		onHub.Issued.Pending.Thumbprint == copied.Issued.Current.Thumbprint
}

// reportUse tells the hub that a child uses its pending certificate. After a failure, the next read of
// the scope tries again.
func (h *Hub) reportUse(ctx context.Context, e *uplink.Identity) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	err := h.o.Uplink.UseCertificate(ctx, e.DeviceID, e.Issued.Pending.Thumbprint)
	if err != nil {
		h.noteDrift()
		h.rereadScope()
	}
	return err
}
