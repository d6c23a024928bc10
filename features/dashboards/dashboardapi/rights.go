package dashboardapi

import (
	"fmt"
	"slices"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/features/dashboards/catalog"
	"github.com/gemello/gemello/features/dashboards/definition"
	"github.com/gemello/gemello/users"
)

// permitQuery returns why a user cannot run a query, or nil.
func (h *handler) permitQuery(user users.User, uses *definition.Uses) error {
	switch {
	case uses.Err != nil:
		return fmt.Errorf("%w%.0w", uses.Err, rest.ErrSQL)
	case uses.Reads != nil:
		return h.Sources.Past.Permit(user, uses.Reads)
	}
	return api.CheckRights(h.Hub, user, users.ReadHub) // a device query
}

func (h *handler) permitPanel(user users.User, p *definition.Panel, uses *definition.Uses) error {
	if p.Kind == definition.Alarms {
		return api.CheckRights(h.Hub, user, users.ReadTopics, h.AlarmTopic())
	}
	return h.permitQuery(user, uses)
}

// view is a dashboard with the plan of its queries.
type view struct {
	*definition.Dashboard
	plan definition.Plan
}

// visible returns the part of a dashboard that a user may see, and false if there is none.
func (h *handler) visible(user users.User, e *catalog.Entry) (*definition.Dashboard, bool) {
	if user.May(users.ReadHub) {
		return &e.Dashboard, true
	}
	v, ok := h.viewOf(user, e)
	return v.Dashboard, ok
}

// viewOf is like visible, and also returns the plan.
//
// Only a viewer who is limited to some topics misses anything. Other users must get all panels, or they
// would lose some by saving the dashboard. A query that they cannot run shows its error instead.
func (h *handler) viewOf(user users.User, e *catalog.Entry) (view, bool) {
	whole := view{&e.Dashboard, e.Plan()}
	if user.May(users.ReadHub) {
		return whole, true
	}
	d := e.Dashboard
	d.Panels, d.Variables = nil, []definition.Variable{}
	part := view{Dashboard: &d}
	var needed []string
	for i := range whole.Panels {
		if uses := whole.plan.Panels[i]; h.permitPanel(user, &whole.Panels[i], &uses) == nil {
			d.Panels, part.plan.Panels = append(d.Panels, whole.Panels[i]), append(part.plan.Panels, uses)
			needed = append(needed, uses.Variables...)
		}
	}
	for i, v := range whole.Variables {
		if !slices.Contains(needed, v.Name) {
			continue
		}
		uses := whole.plan.Variables[i]
		if h.permitQuery(user, &uses) != nil {
			v.Query, uses = definition.Query{}, definition.Uses{}
		}
		d.Variables, part.plan.Variables = append(d.Variables, v), append(part.plan.Variables, uses)
	}
	return part, len(d.Panels) > 0
}
