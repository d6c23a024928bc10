package api

import (
	"slices"

	"github.com/gemello/gemello/api/export"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/api/topicapi"
	"github.com/gemello/gemello/internal/users"
)

// mountedRoutes returns the routes that the packages below api declare.
func (a *Admin) mountedRoutes() []rest.Route {
	return slices.Concat[[]rest.Route](
		pipelineapi.Routes(pipelineapi.Options{
			Pipelines: a.o.Pipelines, References: a.o.References, ActorStates: a.o.ActorStates, Devices: a.o.Hub,
			Permit: a.Permit, NameRegistry: a.NameRegistry, OpenSource: a.openSource, Now: a.Now,
			MayRead: func(u users.User, topics []string) bool {
				return CheckRightsInGroup(a.o.HubName, u, users.ReadHub, topics...) == nil
			},
		}),
		a.seriesRoutes(),
		a.routingRoutes(),
		a.conditionRoutes(),
		export.Routes(export.Options{
			Exporter: a.o.Exports, Doubts: a.doubtsOf, HeldBack: a.heldBack,
			Endless: a.Endless, TakeFilter: a.pools.takeFilter, Pools: a.o.Pools, Logger: a.Log, Now: a.Now,
		}),
		topicapi.Routes(a.o.TopicManager),
	)
}
