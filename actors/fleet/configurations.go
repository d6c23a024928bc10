package fleet

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/internal/fanout"
)

// Querier answers queries a page at a time.
type Querier interface {
	Query(ctx context.Context, q *query.Query, from query.Cursor, limit int) (query.Page, error)
}

// Configurator brings configurations to the devices that they are for.
type Configurator struct {
	// Set by NewConfigurator.
	registry *registry.Registry
	settings *settings.Settings
	querier  Querier
	now      func() time.Time
	logger   *slog.Logger
	wake     chan struct{} // holds one token when a configuration was changed
}

// NewConfigurator returns a configurator that does nothing until Run is called.
func NewConfigurator(reg *registry.Registry, s *settings.Settings, a Querier, now func() time.Time, logger *slog.Logger) *Configurator {
	return &Configurator{reg, s, a, now, logger, make(chan struct{}, 1)}
}

// CheckTarget reports what is wrong with a target condition:
// device.ErrTargetCondition.
func CheckTarget(condition string) error {
	if _, err := query.ParseTarget(condition); err != nil {
		return fmt.Errorf("%w: %w", device.ErrTargetCondition, err)
	}
	return nil
}

// PutConfiguration creates a configuration when ifMatch is empty, else changes
// the one that has that etag. The errors wrap device.ErrConfigurationExists,
// ErrConfigurationNotFound, ErrPrecondition, ErrConfigurationQuota,
// ErrTargetCondition or ErrMetricQuery.
func (cf *Configurator) PutConfiguration(ctx context.Context, c device.Configuration, ifMatch string, a device.Audit) (v device.ConfigurationView, created bool, err error) {
	all, err := cf.settings.Configurations()
	if err != nil {
		return v, false, err
	}
	// An edit can keep a condition that an earlier release has accepted.
	if err := CheckTarget(c.Condition); err != nil && c.Condition != all[c.ID].Condition {
		return v, false, err
	}
	for name, text := range c.Queries {
		if _, err := query.Parse(text); err != nil {
			return v, false, fmt.Errorf("%w: %s: %w", device.ErrMetricQuery, name, err)
		}
	}
	var layers [][]byte // a layer may set only the password of an account
	for _, other := range all {
		layers = append(layers, other.Content)
	}
	if c.Content, err = cf.registry.SealPasswords(c.Content, layers...); err != nil {
		return v, false, err
	}
	if _, ok := all[c.ID]; !ok && len(all) >= device.MaxConfigurations {
		return v, false, fmt.Errorf("%w: a hub can have at most %d configurations; delete a configuration first", device.ErrConfigurationQuota, device.MaxConfigurations)
	}
	change := device.SettingChange{Setting: settings.Configuration + c.ID, Action: "put", Object: "configurations/" + c.ID, Audit: a}
	err = cf.settings.Change(ctx, change, func(old []byte) ([]byte, error) {
		now := cf.now().UTC()
		var was device.Configuration
		if created = old == nil; !created {
			if err := json.Unmarshal(old, &was); err != nil {
				return nil, fmt.Errorf("cannot parse the stored setting %s, which is damaged or from a newer version of gemello: %w", change.Setting, err)
			}
		}
		switch {
		case created && ifMatch != "" && ifMatch != "*":
			return nil, fmt.Errorf("%w: %s", device.ErrConfigurationNotFound, c.ID)
		case !created && ifMatch == "":
			return nil, fmt.Errorf("%w: %s", device.ErrConfigurationExists, c.ID)
		case !created && ifMatch != "*" && ifMatch != was.ETag():
			return nil, fmt.Errorf("%w: the current etag of configuration %s is %s, not %q; read the configuration again, then repeat the change", device.ErrPrecondition, c.ID, was.ETag(), ifMatch)
		}
		c.Created, c.Updated = now, now
		// Above that of any earlier configuration of the name.
		c.Revision = max(now.UnixMilli(), was.Revision+1)
		if !created {
			c.Created = was.Created
		}
		return json.Marshal(&c)
	})
	if err != nil {
		return v, false, err
	}
	cf.signal()
	return device.ConfigurationView{Configuration: c}, created, nil
}

// DeleteConfiguration deletes a configuration; what it has set is removed from
// the twins. ifMatch is "", "*" or an etag.
func (cf *Configurator) DeleteConfiguration(ctx context.Context, id, ifMatch string, a device.Audit) error {
	change := device.SettingChange{Setting: settings.Configuration + id, Action: "delete", Object: "configurations/" + id, Audit: a}
	err := cf.settings.Change(ctx, change, func(old []byte) ([]byte, error) {
		if old == nil {
			return nil, fmt.Errorf("%w: %s", device.ErrConfigurationNotFound, id)
		}
		var was device.Configuration
		if err := json.Unmarshal(old, &was); err != nil {
			return nil, fmt.Errorf("cannot parse the stored setting %s, which is damaged or from a newer version of gemello: %w", change.Setting, err)
		}
		if ifMatch != "" && ifMatch != "*" && ifMatch != was.ETag() {
			return nil, fmt.Errorf("%w: the current etag of configuration %s is %s, not %q; read the configuration again, then repeat the change", device.ErrPrecondition, id, was.ETag(), ifMatch)
		}
		return nil, nil
	})
	if err == nil {
		cf.signal()
	}
	return err
}

// Configuration returns one with its figures.
func (cf *Configurator) Configuration(ctx context.Context, id string) (device.ConfigurationView, error) {
	all, err := cf.Configurations(ctx, 0)
	if err != nil {
		return device.ConfigurationView{}, err
	}
	i := slices.IndexFunc(all, func(v device.ConfigurationView) bool { return v.ID == id })
	if i < 0 {
		return device.ConfigurationView{}, fmt.Errorf("%w: %s", device.ErrConfigurationNotFound, id)
	}
	v := all[i]
	v.Results = map[string]int64{}
	for _, name := range slices.Sorted(maps.Keys(v.Queries)) {
		rows, err := cf.countRows(ctx, v.Queries[name])
		if err != nil {
			return v, fmt.Errorf("cannot evaluate the device configuration's metric %s: %w", name, err)
		}
		v.Results[name] = rows
	}
	return v, nil
}

// countRows counts the rows of a query.
func (cf *Configurator) countRows(ctx context.Context, text string) (rows int64, err error) {
	q, err := query.Parse(text)
	if err != nil {
		return 0, fmt.Errorf("%w: %w", device.ErrMetricQuery, err)
	}
	for at := (&query.Cursor{}); at != nil; {
		page, err := cf.querier.Query(ctx, q, *at, 1000)
		if err != nil {
			return 0, err
		}
		rows += int64(len(page.Rows))
		at = page.Next
	}
	return rows, nil
}

// Configurations returns up to limit configurations, all for 0, in order of id.
func (cf *Configurator) Configurations(ctx context.Context, limit int) ([]device.ConfigurationView, error) {
	all, err := cf.settings.Configurations()
	if err != nil {
		return nil, err
	}
	ids := slices.Sorted(maps.Keys(all))
	if limit > 0 {
		ids = ids[:min(len(ids), limit)]
	}
	out := make([]device.ConfigurationView, len(ids))
	for i, id := range ids {
		out[i].Configuration = all[id]
	}
	states, err := fanout.Collect(ctx, cf.registry.Partitions(), cf.configurationState)
	if err != nil {
		return nil, err
	}
	for _, s := range states {
		for i, id := range ids {
			out[i].Targeted += s.Counts[id].Targeted
			out[i].Applied += s.Counts[id].Applied
		}
	}
	return out, nil
}

// configurationState returns what a partition knows of the configurations.
func (cf *Configurator) configurationState(ctx context.Context, p int32) (devices.ConfigurationState, error) {
	return registry.Ask(ctx, cf.registry, p, getConfigurations{})
}

// signal has Run reconcile the partitions now.
func (cf *Configurator) signal() {
	select {
	case cf.wake <- struct{}{}:
	default:
	}
}
