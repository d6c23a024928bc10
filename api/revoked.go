package api

import (
	"context"
	"fmt"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
)

// NonAdminHub is the Hub for operators and shared access policies. It refuses to create a device whose
// certificates are revoked, because the new device would connect with keys and show no revocation.
type NonAdminHub struct {
	Hub
	// Revoked reports whether an admin has revoked a device ID. If it is nil, no ID is revoked.
	Revoked func(ctx context.Context, deviceID string) (bool, error)
}

// PutIdentity implements Hub.
func (h NonAdminHub) PutIdentity(ctx context.Context, c device.Change) (device.Entry, error) {
	if ref := c.Wanted.Ref(); h.Revoked != nil && c.IfMatch == "" && ref.Module == "" && ref.Valid() == nil {
		if err := h.checkCreation(ctx, ref); err != nil {
			return device.Entry{}, err
		}
	}
	return h.Hub.PutIdentity(ctx, c)
}

func (h NonAdminHub) checkCreation(ctx context.Context, ref device.Ref) error {
	if revoked, err := h.Revoked(ctx, ref.Device); err != nil || !revoked {
		return err
	}
	// An existing device is refused here, because it could be deleted before the registry sees the request.
	if _, err := h.Identity(ctx, ref); err == nil {
		return fmt.Errorf("device %s already exists%.0w", ref.Device, device.ErrExists)
	} else if !isNotFound(err) {
		return err
	}
	return fmt.Errorf("%w: the certificates of device %s are revoked, so only an admin can create the device again; an admin can also lift the revocation with gemello ca unrevoke",
		rest.ErrForbidden, ref.Device)
}
