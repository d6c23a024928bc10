package dashboards

import (
	"context"
	"errors"
	"slices"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/dashboards/dashboardapi"
	"github.com/gemello/gemello/features/dashboards/dashfile"
	"github.com/gemello/gemello/features/dashboards/definition"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
)

// ReadConfigured reads the dashboard files that a configuration names.
func ReadConfigured(paths []string) (all []*definition.Dashboard, _ error) {
	for _, path := range paths {
		d, err := dashfile.Read(path)
		if err != nil {
			return nil, config.Usagef("dashboards: %w", err)
		}
		if slices.ContainsFunc(all, func(other *definition.Dashboard) bool { return other.Name == d.Name }) {
			return nil, config.Usagef("dashboards: %s: an earlier file also has the dashboard %s; rename one of them", path, d.Name)
		}
		all = append(all, d)
	}
	return all, nil
}

// configure applies the dashboard files that the configuration names. Other dashboards stay.
func configure(ctx context.Context, p *hub.Parts, o *dashboardapi.Options, all []*definition.Dashboard) error {
	if len(all) == 0 {
		return nil
	}
	by := device.Audit{Actor: "node", Credential: "configuration", Address: "local", RequestID: "start"}
	return p.ApplySection("dashboards", all, func(whole bool) error {
		for _, d := range all {
			switch _, _, err := o.Catalog.Put(resource.WithRequest(ctx, &resource.Request{Absent: !whole}), d, by); {
			case errors.Is(err, rest.ErrConflict):
				return config.Usagef("dashboards: cannot apply the dashboard %s: %w", d.Name, err)
			case err != nil && !errors.Is(err, device.ErrPrecondition):
				return err
			}
			if e := o.Catalog.Cached(d.Name); e != nil {
				for _, warning := range o.Warnings(e) {
					p.Logger.Warn(warning, "dashboard", d.Name)
				}
			}
		}
		return nil
	})
}
