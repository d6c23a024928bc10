package advice

import (
	"fmt"
	"slices"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/devicetypes/definition"
)

// ForRule returns the ways in which a type can make an alarm rule wrong.
func ForRule(t *definition.Type, r *alarm.Rule) []string {
	x := compile(r, r.When)
	if x == nil || !resource.MayOverlap(r.Devices, t.Devices) {
		return nil
	}
	warnings := misfits(t, r.Name, "when", x)
	if clearing := compile(r, r.Clear); clearing != nil {
		warnings = append(warnings, misfits(t, r.Name, "clear", clearing)...)
	}
	warnings = append(warnings, hiddenByLimits(t, r.Name, x)...)
	timed := slices.ContainsFunc(t.Drivers, func(d definition.Driver) bool { return d.Time != "" })
	if timed && r.TimestampBy == "" && slices.ContainsFunc(t.FieldNames(), x.Query.ReadsMember) {
		warnings = append(warnings, fmt.Sprintf("the alarm rule %s takes readings in the order of arrival, so an old reading of the type %s can raise or clear it; "+
			"if the devices upload late, apply the rule with --timestamp-by '$time'", r.Name, t.Name))
	}
	return warnings
}
