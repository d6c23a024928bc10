package advice

import (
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
	return append(warnings, hiddenByLimits(t, r.Name, x)...)
}
