package fleet

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/password"
)

// replaceAttempts limits how often a replacement starts again because the twin has changed.
const replaceAttempts = 5

// ApplyContent applies a configuration's content to one device, once. deviceContent is merged into
// the desired properties of the device, and modulesContent into those of its modules. Missing
// modules are created.
//
// A content that sets all desired properties of $edgeAgent is a complete deployment. There,
// "properties.desired" replaces a module's desired properties, because a merge could never remove a
// module or a route.
func (cf *Configurator) ApplyContent(ctx context.Context, id string, content []byte, a device.Audit) error {
	var in struct {
		Device  map[string]json.RawMessage            `json:"deviceContent"`
		Modules map[string]map[string]json.RawMessage `json:"modulesContent"`
	}
	if err := json.Unmarshal(content, &in); err != nil {
		return fmt.Errorf("%w: %w", device.ErrConfigurationContent, err)
	}
	if _, err := cf.registry.Identity(ctx, device.Ref{Device: id}); err != nil {
		return err
	}
	patches := map[string]map[string]any{} // by module; "" is the device
	var err error
	if patches[""], err = device.DesiredOf(in.Device); err != nil {
		return err
	}
	for _, m := range slices.Sorted(maps.Keys(in.Modules)) {
		if err := (device.Ref{Device: id, Module: m}).Valid(); err != nil {
			return err
		}
		if patches[m], err = device.DesiredOf(in.Modules[m]); err != nil {
			return err
		}
	}
	isWhole := func(module string) bool { return in.Modules[module]["properties.desired"] != nil }
	for _, m := range slices.SortedFunc(maps.Keys(patches), systemModulesLast) {
		if patches[m] == nil {
			continue
		}
		ref := device.Ref{Device: id, Module: m}
		if m != "" {
			if err := cf.ensureModule(ctx, ref, a); err != nil {
				return err
			}
		}
		if isWhole(password.Module) && isWhole(m) {
			err = cf.replaceDesired(ctx, ref, patches[m], a)
		} else {
			err = cf.patchDesired(ctx, ref, patches[m], "*", a)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// systemModulesLast orders module IDs so that a module has its twin before $edgeAgent starts it, and
// the gateway knows of the new modules before $edgeHub routes messages to them.
func systemModulesLast(a, b string) int {
	switch x, y := strings.HasPrefix(a, "$"), strings.HasPrefix(b, "$"); {
	case x == y:
		return strings.Compare(a, b)
	case x:
		return 1
	}
	return -1
}

func (cf *Configurator) patchDesired(ctx context.Context, ref device.Ref, patch map[string]any, ifMatch string, a device.Audit) error {
	body, err := json.Marshal(map[string]any{"properties": map[string]any{"desired": patch}})
	if err != nil {
		return err
	}
	_, err = cf.registry.PatchTwin(ctx, device.TwinChange{DeviceID: ref.Device, ModuleID: ref.Module, Body: body, IfMatch: ifMatch, Audit: a})
	return err
}

// replaceDesired sets the desired properties with a patch that removes all others. Replacing the
// twin would clear its tags, and would not tell a connected module what was removed.
func (cf *Configurator) replaceDesired(ctx context.Context, ref device.Ref, desired map[string]any, a device.Audit) error {
	for attempt := 1; ; attempt++ {
		doc, err := cf.registry.Twin(ctx, ref)
		if err != nil {
			return err
		}
		old, err := device.DecodePatch(string(doc.Twin.Desired.AppendDocument(nil)))
		if err != nil {
			return err
		}
		err = cf.patchDesired(ctx, ref, device.RemovalPatch(old, desired), doc.Twin.ETag(), a)
		if attempt == replaceAttempts || !errors.Is(err, device.ErrPrecondition) {
			return err
		}
	}
}

// ensureModule makes a module that can't connect by itself until it gets
// credentials.
func (cf *Configurator) ensureModule(ctx context.Context, ref device.Ref, a device.Audit) error {
	_, err := cf.registry.Identity(ctx, ref)
	if !errors.Is(err, device.ErrModuleNotFound) {
		return err
	}
	_, err = cf.registry.PutIdentity(ctx, device.Change{Wanted: device.Identity{
		DeviceID: ref.Device, ModuleID: ref.Module, Auth: device.Auth{Type: device.AuthNone},
	}, Audit: a})
	if errors.Is(err, device.ErrModuleExists) {
		return nil
	}
	return err
}
