package registry

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/device"
)

// checkScopes returns an error when a parent that an identity names does not exist. The
// core can't check that, since the parents can be in any partition. A parent that is
// deleted during the check leaves a child with the scope of no device, as one that is
// deleted later does. Scopes that the device has already are not checked, or such a child
// could not be changed any more.
func (reg *Registry) checkScopes(ctx context.Context, id *device.Identity) error {
	scopes := id.Scopes()
	if len(scopes) == 0 {
		return nil
	}
	var have []string
	switch current, err := reg.Identity(ctx, id.Ref()); {
	case err == nil:
		have = append(current.Identity.Scopes(), current.Identity.DeviceScope)
	case !errors.Is(err, device.ErrNotFound):
		return err
	}
	for _, scope := range scopes {
		if slices.Contains(have, scope) {
			continue
		}
		have = append(have, scope)
		owner, ok := device.ScopeOwner(scope)
		if !ok {
			return fmt.Errorf("%w: the scope %.140q of device %s is malformed; use the deviceScope value of the parent edge device", device.ErrScope, scope, id.DeviceID)
		}
		parent, err := reg.Identity(ctx, device.Ref{Device: owner})
		switch {
		case errors.Is(err, device.ErrNotFound), err == nil && (!parent.Identity.IoTEdge || parent.Identity.DeviceScope != scope):
			return fmt.Errorf("%w: no edge device has the scope %.280q that device %s refers to as its parent; use the deviceScope value of the parent edge device", device.ErrScope, scope, id.DeviceID)
		case err != nil:
			return err
		}
	}
	return nil
}
