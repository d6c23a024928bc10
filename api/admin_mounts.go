package api

import (
	"slices"

	"github.com/gemello/gemello/api/rest"
)

// mountedRoutes returns the routes of the parts of the admin API that have their own packages.
func (a *Admin) mountedRoutes() []adminRoute {
	return mount(slices.Concat[[]rest.Route](
		a.seriesRoutes(),
	))
}
