package admission

import (
	"context"
	"errors"
	"fmt"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
)

// Renew implements ingest.Link. From then on the new token alone is looked at when the identity or
// its policy changes.
func (l *link) Renew(ctx context.Context, token string) error {
	v, err := l.Hub.verifier(ctx, &ingest.Credentials{DeviceID: l.ref.Device, ModuleID: l.ref.Module, Token: token})
	if err != nil {
		return err
	}
	id, err := l.node.SealedIdentity(ctx, l.ref)
	if errors.Is(err, device.ErrNotFound) || errors.Is(err, device.ErrModuleNotFound) {
		return fmt.Errorf("%w: %w", ingest.ErrUnauthorized, err)
	}
	if err != nil {
		return IngestError(err)
	}
	got, err := v.verify(id)
	if err != nil {
		return err
	}
	if got.generation != l.generation {
		return fmt.Errorf("%w: %s was deleted and created again after it connected; the device must connect again", ingest.ErrUnauthorized, l.ref)
	}
	l.proof.Store(l.proofs.of(v, got))
	l.closeIfRevoked()
	return nil
}
