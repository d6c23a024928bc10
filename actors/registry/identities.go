package registry

import (
	"context"

	"github.com/gemello/gemello/device"
)

// Identities returns up to limit devices with ids above after, in order of id.
func (reg *Registry) Identities(ctx context.Context, after string, limit int) ([]device.Entry, error) {
	id := func(e *device.Entry) string { return e.Identity.DeviceID }
	return Merge(ctx, reg.Partitions(), after, limit, id, func(ctx context.Context, p int32, after string, limit int) ([]device.Entry, bool, error) {
		entries, err := Read(ctx, reg, p, getEntries{after, limit})
		return entries, len(entries) == limit, err
	})
}
