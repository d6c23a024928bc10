package dashboardapi

import (
	"fmt"
	"slices"

	"github.com/gemello/gemello/features/dashboards/catalog"
	"github.com/gemello/gemello/features/dashboards/definition"
)

// audienceWarning is the code of [Options.Warnings] in a response's header.
const audienceWarning = "audience"

// Warnings returns why a stored dashboard may not reach the users that its author expects. They name no user,
// because operators get the warnings too, and may not list the users.
func (o *Options) Warnings(e *catalog.Entry) (warnings []string) {
	groups := o.groups()
	for _, condition := range e.Audience.Groups() {
		if !slices.ContainsFunc(groups, func(other string) bool { return definition.SameGroup(condition, other) }) {
			warnings = append(warnings, fmt.Sprintf("the audience of the dashboard %s lists the group %.200q, which no user has; use the same condition as in the user's --devices", e.Name, condition))
		}
	}
	return warnings
}

// groups returns the conditions of the hub's limited users, sorted and each once.
func (o *Options) groups() (conditions []string) {
	for _, u := range o.Users() {
		if u.Limited() {
			conditions = append(conditions, u.Devices)
		}
	}
	slices.Sort(conditions)
	return slices.Compact(conditions)
}
