package registry

import (
	"context"
	"encoding/json"
	"strconv"
	"time"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
)

// Forget deletes the latest values and the earlier tags of a device and its modules. Unless keepAfter is 0, changes of
// tags after that time in Unix milliseconds keep their periods. Forget returns the time of the deletion by the log's
// clock, and whether the device exists. The caller must check that all nodes know [devices.KindForget].
func (reg *Registry) Forget(ctx context.Context, deviceID string, keepAfter int64, a device.Audit) (at time.Time, exists bool, err error) {
	var body []byte
	if keepAfter != 0 {
		body = strconv.AppendInt(nil, keepAfter, 10)
	}

	r, err := reg.Call(ctx, devices.KindForget, deviceID, body, devices.ControlHeaders(device.Ref{Device: deviceID}, a))
	return time.UnixMilli(r.Version), r.Document != nil, err
}

// CorrectLatest returns when a correction has been applied. All nodes must know [device.KindReread].
func (reg *Registry) CorrectLatest(ctx context.Context, ref device.Ref, c *latest.Correction) error {
	body, _ := json.Marshal(c) // strings, numbers and bytes always encode
	_, err := reg.Call(ctx, device.KindReread, ref.Device, body, devices.ControlHeaders(ref, device.Audit{}))
	return err
}
