package dashboards

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/dashboards/catalog"
	"github.com/gemello/gemello/features/dashboards/dashboardapi"
	"github.com/gemello/gemello/features/dashboards/definition"
	"github.com/gemello/gemello/features/dashboards/panels"
	"github.com/gemello/gemello/features/dashboards/results"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/groups"
	"github.com/gemello/gemello/internal/users"
)

const editionWait = 2 * time.Second

// Feature returns the feature. It must be opened after the feature that sets [hub.Hooks.Past].
func Feature() hub.Feature { return hub.Feature{Name: "dashboards", Open: open} }

func open(p *hub.Parts) (*hub.Hooks, error) {
	if p.Past == nil {
		return nil, errors.New("no earlier feature runs SQL over the past")
	}
	memory := int(min(max(p.Memory.Shares.Total/32, 16<<20), 64<<20))
	cache, err := results.New(results.Options{MaxBytes: memory, LogOutage: p.LogOutage, Now: p.Clock.Now, Logger: p.Logger, Pools: p.Pools, Registerer: p.Registerer})
	if err != nil {
		return nil, err
	}
	shared := p.Actors.SharedSettings()
	o := dashboardapi.Options{
		Catalog: catalog.New(shared, p.Clock.Now), Results: cache, Sources: panels.Sources{Past: p.Past, Fleet: p.Actors, Groups: p.Groups, Freshness: p.Actors.Registry.Freshness, MemoBytes: memory / 4},
		Hub: p.Config.Hub, Now: p.Clock.Now, Pools: p.Pools, Tiles: dashboardapi.Tiles{URL: p.Config.Map.Tiles, Attribution: p.Config.Map.Attribution},
		AlarmTopic: func() string { name, _ := shared.AlarmTopic(); return name },
		Edition:    func(ctx context.Context) string { return historyEdition(ctx, shared) },
		Users:      func() []users.User { return everybody(p) },
	}
	source := o.Catalog.Source()
	configured, unreadable := ReadConfigured(p.Config.Dashboards)
	for _, d := range configured {
		source.Configured = append(source.Configured, d.Name)
	}
	return &hub.Hooks{
		Resources:   []resource.Source{source},
		AdminRoutes: func(*api.Admin) []rest.Route { return dashboardapi.Routes(o) },
		TagReaders:  tagReaders(p),
		Configure:   func(ctx context.Context) error { return cmp.Or(unreadable, configure(ctx, p, &o, configured)) },
		Close:       cache.Close,
	}, nil
}

// everybody returns the users with an account, and one user for each entry of oidc.roles.
func everybody(p *hub.Parts) (all []users.User) {
	for _, account := range p.Users().All() {
		all = append(all, account.User)
	}
	for _, role := range p.Config.OIDC.Roles {
		all = append(all, role.Rights())
	}
	return all
}

// historyEdition waits only briefly for the log, so that a page still gets the results that are not due.
func historyEdition(ctx context.Context, shared *settings.Settings) string {
	ctx, cancel := context.WithTimeout(ctx, editionWait)
	defer cancel()
	edition, _ := shared.HistoryEdition(ctx) // the queries that are due report an outage
	return edition
}

func tagReaders(p *hub.Parts) []groups.Source {
	return []groups.Source{groups.FromSettings(p.Actors.SharedSettings(), settings.Dashboard, "dashboards", "the dashboard", (*definition.Dashboard).Tags)}
}
