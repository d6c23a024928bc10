package admission

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
)

// ActAsEdge makes the Hub admit clients as an edge gateway does. Call it before the first connect.
//
//   - A module's token may be signed with the key of the module's device.
//   - The IP filter does not apply to built-in modules, which have no address.
func (g *Hub) ActAsEdge() {
	g.onEdge = true
	accepts := g.Accepts
	g.Accepts = func(a netip.Addr) bool { return !a.IsValid() || accepts(a) }
}

// deviceKeysOf returns the keys of a module's device if they have signed the module's token and this
// node is an edge gateway. It fails with device.ErrUnavailable if it cannot read the device, because a
// client that is refused as unauthorized does not try again.
func (v *verifier) deviceKeysOf(module *device.Identity) (keys credential.Keys, signed bool, err error) {
	if !v.hub.onEdge || module.ModuleID == "" {
		return credential.Keys{}, false, nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	owner, err := v.hub.node.SealedIdentity(ctx, device.Ref{Device: module.DeviceID})
	if err != nil && !errors.Is(err, device.ErrNotFound) {
		return credential.Keys{}, false, fmt.Errorf("%w: cannot read the identity of the device that owns the module %s: %w", device.ErrUnavailable, module.Ref(), err)
	}
	if err != nil || owner.Auth.Type != device.AuthSAS {
		return credential.Keys{}, false, nil
	}
	keys, err = v.hub.sealer.OpenDevice(owner)
	if err == nil {
		_, err = v.parsedToken().Verify(keys, v.hub.Now(), ClockSkew)
	}
	return keys, err == nil, nil
}
