package devices

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
)

// addModule notes a new module in its device's document, so that the device
// knows its modules without a scan. It returns the error that refuses the module.
func (d *Core) addModule(ref device.Ref) (refused, err error) {
	key := device.Ref{Device: ref.Device}.Key()
	owner, err := d.cache.get(key)
	switch {
	case err != nil:
		return nil, err
	case owner == nil:
		return device.Ref{Device: ref.Device}.NotFound(), nil
	case len(owner.Modules) >= device.MaxModules:
		return fmt.Errorf("device %s has %d modules; at most %d are allowed; delete a module first%.0w", ref.Device, len(owner.Modules), device.MaxModules, device.ErrTooManyModules), nil
	}
	n := *owner
	at, _ := slices.BinarySearch(n.Modules, ref.Module)
	n.Modules = slices.Insert(slices.Clone(n.Modules), at, ref.Module)
	d.put(key, &n)
	return nil, nil
}

// dropModule takes a deleted module out of its device's document.
func (d *Core) dropModule(ref device.Ref) error {
	key := device.Ref{Device: ref.Device}.Key()
	owner, err := d.cache.get(key)
	if err != nil || owner == nil {
		return err
	}
	if at, found := slices.BinarySearch(owner.Modules, ref.Module); found {
		n := *owner
		n.Modules = slices.Delete(slices.Clone(n.Modules), at, at+1)
		d.put(key, &n)
	}
	return nil
}

// Modules returns the modules of a device in order of id, or nil and false when
// there is no such device.
func (d *Core) Modules(deviceID string) ([]Device, bool, error) {
	owner, err := d.cache.get(device.Ref{Device: deviceID}.Key())
	if err != nil || owner == nil {
		return nil, false, err
	}
	out := make([]Device, 0, len(owner.Modules))
	for _, m := range owner.Modules {
		doc, err := d.cache.get(device.Ref{Device: deviceID, Module: m}.Key())
		if err != nil {
			return nil, false, err
		}
		if doc != nil {
			out = append(out, *doc)
		}
	}
	return out, true, nil
}

// ListModules returns up to limit modules of all devices whose keys lie above
// after, in order of device and module id.
func (d *Core) ListModules(after device.Ref, limit int) ([]Device, error) {
	return d.cache.list(after.Key(), limit, isModule)
}

func isModule(key string) bool { return strings.IndexByte(key, 0) >= 0 }
func isDevice(key string) bool { return !isModule(key) }

// notifyIdentity lets the sessions of a device and of its modules, which live by
// the device's status, check their credentials anew.
func (d *Core) notifyIdentity(ref device.Ref, modules []string) {
	d.notify(partition.Notice{Ref: ref, Kind: partition.NoticeIdentity})
	for _, m := range modules {
		d.notify(partition.Notice{Ref: device.Ref{Device: ref.Device, Module: m}, Kind: partition.NoticeIdentity})
	}
}
