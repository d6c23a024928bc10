package api

import (
	"context"
	"fmt"
	"slices"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/users"
)

// keepKeysFromGateways refuses an operator's change that would show a gateway keys which it cannot
// see yet. stored is nil for a new device.
//
// The hub sends a gateway the keys of its modules, and of those children that are not edge devices.
// An operator may know the key of one device, and can turn that device into a gateway. So for an
// operator, giving a key to a gateway is the same as reading the key.
func (a *Admin) keepKeysFromGateways(ctx context.Context, c *rest.Call, ref device.Ref, in *deviceInput, stored *device.Identity) error {
	if ref.Module != "" {
		return nil
	}
	wanted := device.Identity{DeviceID: ref.Device, IoTEdge: in.Capabilities != nil && in.Capabilities.IoTEdge, DeviceScope: in.DeviceScope, ParentScopes: in.ParentScopes}
	change, err := a.revealingChange(ctx, &wanted, stored)
	if err != nil || change == "" {
		return err
	}
	return fmt.Errorf("%w; only an admin can %s, because a gateway receives the keys of its children and modules", a.Permit(c, users.Administer), change)
}

// revealingChange describes the part of a change that reveals keys, or returns empty text.
func (a *Admin) revealingChange(ctx context.Context, wanted, stored *device.Identity) (string, error) {
	if stored == nil {
		if len(wanted.Scopes()) == 0 || a.o.KeySource == nil {
			return "", nil
		}
		// Nobody uses the generated keys of a new child. But if the child replaces a deleted device,
		// that device registers again, and its enrollment gives the child the device's real keys.
		source, err := a.o.KeySource(ctx, wanted.DeviceID)
		if source == "" {
			return "", err
		}
		return "give a parent to a device that can get its keys from " + source, nil
	}
	for _, scope := range wanted.Scopes() {
		switch {
		case stored.IoTEdge && scope == stored.DeviceScope: // its own scope, which the client has sent back
		case !slices.Contains(stored.Scopes(), scope):
			return "give an existing device a parent", nil
		case stored.IoTEdge && !wanted.IoTEdge:
			return "turn an edge device that has a parent into an ordinary device", nil
		}
	}
	if stored.IoTEdge || !wanted.IoTEdge {
		return "", nil
	}
	modules, err := a.o.Hub.Modules(ctx, wanted.DeviceID)
	if slices.ContainsFunc(modules, func(m device.Entry) bool { return m.Identity.Auth.Type == device.AuthSAS }) {
		return "turn a device whose modules have keys into an edge device", nil
	}
	return "", err
}
