package registry

import (
	"context"
	"encoding/json"
	"time"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
)

// Forget deletes the latest values of a device and its modules. It returns the time of the deletion by
// the log's clock, and whether the device exists. The caller must check that all nodes know
// [devices.KindForget].
func (reg *Registry) Forget(ctx context.Context, deviceID string, a device.Audit) (at time.Time, exists bool, err error) {
	r, err := reg.Call(ctx, devices.KindForget, deviceID, nil, devices.ControlHeaders(device.Ref{Device: deviceID}, a))
	return time.UnixMilli(r.Version), r.Document != nil, err
}

// CorrectLatest returns when a correction has been applied. All nodes must know [device.KindReread].
func (reg *Registry) CorrectLatest(ctx context.Context, ref device.Ref, c *latest.Correction) error {
	body, _ := json.Marshal(c) // strings, numbers and bytes always encode
	_, err := reg.Call(ctx, device.KindReread, ref.Device, body, devices.ControlHeaders(ref, device.Audit{}))
	return err
}
