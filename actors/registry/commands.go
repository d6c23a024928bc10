package registry

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
)

// SendCommand queues a command for a device and returns its sequence number, the
// offset of its record. The errors wrap those of device.NewCommand.Validate,
// ErrNotFound or ErrQueueFull.
func (reg *Registry) SendCommand(ctx context.Context, c device.NewCommand) (sequence int64, err error) {
	if err := c.Validate(); err != nil {
		return 0, err
	}
	r, err := reg.Call(ctx, device.KindCommand, c.DeviceID, c.Body, reg.CommandHeaders(&c))
	return r.Offset, err
}

// CommandHeaders returns the headers of a record that queues a command under the hub's current rules.
func (reg *Registry) CommandHeaders(c *device.NewCommand) []partition.Header {
	return devices.CommandHeaders(c, &reg.options.Commands)
}

// Commands returns the heads of the queued commands of a device or module, oldest
// first.
func (reg *Registry) Commands(ctx context.Context, ref device.Ref) ([]device.Command, error) {
	return ReadDevice(ctx, reg, ref.Device, getCommands{ref})
}

// PurgeCommands ends all commands of a device or module and returns how many.
func (reg *Registry) PurgeCommands(ctx context.Context, ref device.Ref, a device.Audit) (int, error) {
	r, err := reg.Call(ctx, device.KindPurge, ref.Device, nil, devices.ControlHeaders(ref, a))
	return r.Count, err
}

// ReceiveCommand gives a device that polls its next command, under a lock of its
// own; nil when none waits. A device without commands costs no record.
func (reg *Registry) ReceiveCommand(ctx context.Context, deviceID string, a device.Audit) (*device.Delivery, error) {
	ref := device.Ref{Device: deviceID}
	if n, err := ReadDevice(ctx, reg, deviceID, getCommandCount{ref}); err != nil || n == 0 {
		return nil, err
	}
	r, err := reg.Call(ctx, device.KindReceive, deviceID, nil, devices.ReceiveHeaders(ref, a, 1, reg.options.Commands.Lock))
	if err != nil || len(r.Commands) == 0 {
		return nil, err
	}
	return &r.Commands[0], nil
}

// SettleCommand ends a delivery that ReceiveCommand began. The error wraps
// device.ErrLockLost when the lock is not in force.
func (reg *Registry) SettleCommand(ctx context.Context, deviceID, lock string, o device.Outcome, a device.Audit) error {
	_, err := reg.Call(ctx, device.KindSettle, deviceID, nil, devices.SettleHeaders(devices.AuditHeaders(a), lock, o))
	return err
}

// queueTimers appends a record for each device or module whose command queue has a timer
// that is due: a lock or a command that expires. At most one goroutine does that at a
// time, since the appender may block it.
type queueTimers struct {
	registry *Registry
	firing   atomic.Bool // the goroutine runs
}

// maxFired bounds the records that one call of fire appends.
const maxFired = 256

// fire is called on the core's goroutine.
func (t *queueTimers) fire(c *devices.Core) {
	reg := t.registry
	keys := c.Due(reg.StampTick(), maxFired)
	if len(keys) == 0 || !t.firing.CompareAndSwap(false, true) {
		return
	}
	reg.background.Add(1) // before Wait, which is called once the hosts have ended
	go func() {
		defer reg.background.Done()
		defer t.firing.Store(false)
		ctx, cancel := context.WithTimeout(reg.ctx, 10*time.Second)
		defer cancel()
		for _, key := range keys {
			ref := device.ParseKey(key)
			r := ControlRecord(reg.topics.DeviceLog, device.KindDue, ref.Device, nil, devices.ControlHeaders(ref, device.Audit{Actor: "hub"}))
			reg.append(ctx, r, func(err error) {
				if err != nil && reg.ctx.Err() == nil {
					reg.logger.Warn("cannot record the expiry of cloud-to-device messages or locks in the log; the messages expire or are redelivered late", "err", err)
				}
			})
		}
	}()
}
