package fleet

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pause"
)

// Run reconciles the configurations of the partitions of this process with the settings,
// and has the devices and modules evaluated after a change, until ctx ends.
func (cf *Configurator) Run(ctx context.Context) error {
	for {
		changed, period := cf.settings.NextChange(), pollInterval
		if wanted, err := cf.settings.Configurations(); err == nil && len(wanted) == 0 {
			period = idleInterval
		} else {
			changed = nil // the next poll comes soon enough
		}
		for p := range cf.registry.Partitions() {
			if !cf.registry.Owns(p) {
				continue
			}
			err := cf.configure(ctx, p)
			if err != nil {
				period = pollInterval
			}
			if err != nil && ctx.Err() == nil && !errors.Is(err, device.ErrUnavailable) {
				cf.logger.Warn("cannot apply automatic device configurations to a partition", "partition", p, "err", err)
			}
		}
		select {
		case <-ctx.Done():
			return nil
		case <-cf.wake:
		case <-changed:
		case <-pause.NextTick(period):
		}
	}
}

// configure reconciles one partition.
func (cf *Configurator) configure(ctx context.Context, p int32) error {
	wanted, err := cf.settings.Configurations()
	if err != nil {
		return err
	}
	has, err := cf.configurationState(ctx, p)
	if err != nil {
		return err
	}
	for _, id := range slices.Sorted(maps.Keys(has.Revisions)) {
		if _, ok := wanted[id]; !ok {
			if err := cf.configRecord(ctx, p, id, devices.ConfigDelete, nil); err != nil {
				return err
			}
			has.Swept = false
		}
	}
	for _, id := range slices.Sorted(maps.Keys(wanted)) {
		c := wanted[id]
		if has.Revisions[id] >= c.Revision {
			continue
		}
		c.Labels, c.Queries, c.Schema, c.Updated = nil, nil, "", time.Time{}
		body, err := json.Marshal(&c)
		if err != nil {
			return err
		}
		if err := cf.configRecord(ctx, p, id, devices.ConfigPut, body); err != nil {
			return err
		}
		has.Swept = false
	}
	for !has.Swept {
		if err := cf.configRecord(ctx, p, "", devices.ConfigSweep, nil); err != nil {
			return err
		}
		if has, err = cf.configurationState(ctx, p); err != nil {
			return err
		}
	}
	return nil
}

func (cf *Configurator) configRecord(ctx context.Context, p int32, id, action string, body []byte) error {
	h := []partition.Header{
		{Key: device.HeaderConfig, Value: []byte(id)}, {Key: device.HeaderAction, Value: []byte(action)},
	}
	_, err := cf.registry.Call(ctx, device.KindConfig, cf.registry.KeyIn("/configurations", p), body, h)
	return err
}

// ApplyContent applies a configuration's content to one device, once:
// deviceContent is merged into the desired properties of the device and
// modulesContent into those of its modules; those that it lacks are made.
func (cf *Configurator) ApplyContent(ctx context.Context, id string, content []byte, a device.Audit) error {
	var in struct {
		Device  map[string]json.RawMessage            `json:"deviceContent"`
		Modules map[string]map[string]json.RawMessage `json:"modulesContent"`
	}
	if err := json.Unmarshal(content, &in); err != nil {
		return fmt.Errorf("%w: %w", device.ErrConfigurationContent, err)
	}
	ref := device.Ref{Device: id}
	if _, err := cf.registry.Identity(ctx, ref); err != nil {
		return err
	}
	patches := map[device.Ref]map[string]any{}
	var err error
	if patches[ref], err = device.DesiredOf(in.Device); err != nil {
		return err
	}
	for _, m := range slices.Sorted(maps.Keys(in.Modules)) {
		module := device.Ref{Device: id, Module: m}
		if err := module.Valid(); err != nil {
			return err
		}
		if patches[module], err = device.DesiredOf(in.Modules[m]); err != nil {
			return err
		}
	}
	for ref, patch := range patches {
		if patch == nil {
			continue
		}
		body, err := json.Marshal(map[string]any{"properties": map[string]any{"desired": patch}})
		if err != nil {
			return err
		}
		if ref.Module != "" {
			if err := cf.ensureModule(ctx, ref, a); err != nil {
				return err
			}
		}
		c := device.TwinChange{DeviceID: ref.Device, ModuleID: ref.Module, Body: body, IfMatch: "*", Audit: a}
		if _, err := cf.registry.PatchTwin(ctx, c); err != nil {
			return err
		}
	}
	return nil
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
