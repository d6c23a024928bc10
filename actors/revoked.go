package actors

import (
	"context"

	"github.com/gemello/gemello/actors/settings"
)

// Revoked reports whether an admin has revoked the certificates of a device ID. The device may have been
// deleted since.
func (n *Node) Revoked(ctx context.Context, deviceID string) (bool, error) {
	// No device is revoked until all nodes know issued certificates, and an older node cannot answer.
	if !n.settings.Has(settings.IdentityReady) {
		return false, nil
	}
	return n.Blocked(ctx, deviceID)
}
