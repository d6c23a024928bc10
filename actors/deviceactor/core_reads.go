package deviceactor

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
)

// lookupTimeout bounds how long a device's actor waits for its core.
const lookupTimeout = 5 * time.Second

// lookup reads a device or module from its core, which may be in another process.
func (sys *System) lookup(ctx context.Context, ref device.Ref) (deviceInfo, error) {
	return registry.ReadDevice(ctx, sys.registry, ref.Device, getDeviceInfo{ref})
}

func isNotFound(err error) bool {
	return errors.Is(err, device.ErrNotFound) || errors.Is(err, device.ErrModuleNotFound)
}

// getDeviceInfo reads what a connection needs to know of its device or module. The
// identity of a module has the status of its device, which decides whether it may connect. A module of a
// revoked device counts as disabled.
type getDeviceInfo struct{ Ref device.Ref }

type deviceInfo struct {
	Identity   device.Identity
	Presence   device.Presence
	Persistent *device.PersistentSession // not to be changed
	Desired    int64                     // version of the desired properties
	Session    string                    // of the newest connection
}

func (q getDeviceInfo) Serve(c *devices.Core) (deviceInfo, error) {
	var info deviceInfo
	d, err := c.Get(q.Ref)
	if err != nil {
		return info, err
	}

	owner := d
	if d != nil && q.Ref.Module != "" {
		if owner, err = c.Get(device.Ref{Device: q.Ref.Device}); err != nil {
			return info, err
		}
	}
	if d == nil || owner == nil {
		return info, q.Ref.NotFound()
	}

	info = deviceInfo{Identity: d.Identity, Presence: d.Presence, Persistent: d.Persistent, Desired: d.Twin.Desired.Version, Session: d.Session}
	info.Identity.Status = owner.Identity.Status
	if q.Ref.Module != "" && owner.Identity.Issued.IsRevoked() {
		info.Identity.Status = device.Disabled
		info.Identity.Issued = owner.Identity.Issued
	}
	return info, nil
}

// readConnected reads the device of each session from the core of a partition.
func (sys *System) readConnected(ctx context.Context, p int32, sessions []sessionAt) (connectedDevices, error) {
	refs := make([]device.Ref, len(sessions))
	for i := range sessions {
		refs[i] = sessions[i].Ref
	}

	known, err := registry.Ask(ctx, sys.registry, p, getConnected{refs})
	if err == nil && len(known.Devices) != len(refs) {
		err = fmt.Errorf("cannot check the device connections: the partition returned %d results for %d connections: %w", len(known.Devices), len(refs), device.ErrUnavailable)
	}
	return known, err
}

// getConnected reads what a new owner compares sessions with.
type getConnected struct{ Refs []device.Ref }

type connectedDevice struct {
	Known      bool
	ETag       string
	Status     device.Status
	Connected  bool
	Session    string // of the newest connection in the log
	Desired    int64
	NoCommands bool // its queue is empty
}

type connectedDevices struct {
	Next    int64 // position of the core
	Devices []connectedDevice
}

func (q getConnected) Serve(c *devices.Core) (connectedDevices, error) {
	all := connectedDevices{c.Position(), make([]connectedDevice, len(q.Refs))}
	for i, ref := range q.Refs {
		info, err := getDeviceInfo{ref}.Serve(c)
		if isNotFound(err) {
			continue
		}
		if err != nil {
			return all, err
		}

		all.Devices[i] = connectedDevice{
			Known: true, ETag: info.Identity.ETag, Status: info.Identity.Status,
			Connected: info.Presence.Connected, Session: info.Session,
			Desired: info.Desired, NoCommands: info.Presence.Queued == 0,
		}
	}
	return all, nil
}
