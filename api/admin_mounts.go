package api

import (
	"slices"

	"github.com/gemello/gemello/api/export"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/api/topicapi"
)

// mountedRoutes returns the routes that the packages below api declare.
func (a *Admin) mountedRoutes() []rest.Route {
	return slices.Concat[[]rest.Route](
		a.seriesRoutes(),
		a.conditionRoutes(),
		export.Routes(export.Options{Exporter: a.o.Exports, Endless: a.Endless, TakeFilter: a.pools.takeFilter, Pools: a.o.Pools, Logger: a.Log, Now: a.Now}),
		topicapi.Routes(a.o.TopicManager),
	)
}
