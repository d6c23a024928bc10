package api

import (
	"slices"

	"github.com/gemello/gemello/api/campaignapi"
	"github.com/gemello/gemello/api/edgeadmin"
	"github.com/gemello/gemello/api/export"
	"github.com/gemello/gemello/api/provisioning"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/api/sinkapi"
	"github.com/gemello/gemello/api/topicapi"
	"github.com/gemello/gemello/api/updateapi"
	"github.com/gemello/gemello/users"
)

// mountedRoutes returns the routes of the parts of the admin API that have their own packages.
func (a *Admin) mountedRoutes() []adminRoute {
	return mount(slices.Concat[[]rest.Route](
		a.seriesRoutes(),
		a.conditionRoutes(),
		export.Routes(export.Options{Exporter: a.o.Exports, Endless: a.endless, TakeFilter: a.pools.takeFilter, Pools: a.o.Pools, Logger: a.Log, Now: a.Now}),
		topicapi.Routes(a.o.TopicManager),
		sinkapi.Routes(a.o.Sinks, a.o.HubName),
		provisioning.AdminRoutes(
			provisioning.Options{Catalog: a.o.Provisioning, Sealer: a.o.Sealer, Hostnames: a.o.Hostnames, Logger: a.Log},
			func(c *rest.Call, right users.Right) error { return a.permit(c, right) }),
		provisioning.LinkedHubRoutes(a.o.LinkedHubs),
		updateapi.Routes(a.o.Updates, a.endless),
		campaignapi.Routes(a.o.Campaigns, a.o.Queries, a.Now),
		edgeadmin.DisableRoutes(a.o.Hub, a.o.Queries, a.o.Gateway == nil),
		edgeadmin.Routes(a.o.Deployments, a.o.Gateway),
	))
}
