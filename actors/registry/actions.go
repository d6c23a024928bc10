package registry

import (
	"context"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
)

// Act has the devices core apply the action of a sink's row. The error wraps device.ErrRepeated
// if the row was applied before, device.ErrExpired if its deadline has passed, or the reason why
// the core refused the action. After any other error the outcome is unknown, and it is safe to call
// Act again.
func (reg *Registry) Act(ctx context.Context, a *device.Action) error {
	body, headers := a.Body, devices.ControlHeaders(a.Ref, a.Audit)
	if a.Kind == device.KindCommand {
		c := a.Command
		c.Audit = a.Audit
		body, headers = c.Body, devices.CommandHeaders(&c, &reg.options.Commands)
	}
	_, err := reg.Call(ctx, a.Kind, a.Ref.Device, body, devices.ActionHeaders(headers, a))
	return err
}
