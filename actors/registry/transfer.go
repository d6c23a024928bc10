package registry

import (
	"context"
	"fmt"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
)

// Documents returns up to limit devices and modules of one partition above after,
// in order of device and module id: a device comes before its modules. One call reads
// the core at one position; another call may read it at a later one.
func (reg *Registry) Documents(ctx context.Context, p int32, after device.Ref, limit int) ([]device.Document, error) {
	if p < 0 || p >= reg.Partitions() {
		return nil, fmt.Errorf("partition %d does not exist; the hub has %d partitions%.0w", p, reg.Partitions(), device.ErrArgument)
	}
	return Ask(ctx, reg, p, getDocuments{after, limit})
}

// ImportReported merges a patch into an entity's reported properties for a caller
// that waits.
func (reg *Registry) ImportReported(ctx context.Context, ref device.Ref, patch []byte, a device.Audit) error {
	_, err := reg.Call(ctx, device.KindReported, ref.Device, patch, devices.ControlHeaders(ref, a))
	return err
}
