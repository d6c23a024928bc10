package fleet

import (
	"context"
	"encoding/json"
	"errors"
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
				cf.logger.Warn("cannot apply automatic device configurations to a partition of the hub's devices; their twins are updated late, and the node will try again", "partition", p, "err", err)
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
