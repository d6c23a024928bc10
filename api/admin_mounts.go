package api

import (
	"slices"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/api/sinkapi"
)

// mountedRoutes returns the routes of the parts of the admin API that have their own packages.
func (a *Admin) mountedRoutes() []adminRoute {
	return mount(slices.Concat[[]rest.Route](
		a.seriesRoutes(),
		sinkapi.Routes(a.o.Sinks, a.o.HubName),
	))
}
