package advice

import (
	"fmt"
	"slices"

	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/sql"
)

// hiddenByLimits returns a warning for each limit of a type that turns all values of a range which would raise
// a rule's alarm into NULL.
func hiddenByLimits(t *definition.Type, rule string, when *sql.Expression) (warnings []string) {
	add := func(f *definition.Field, key, side string, limit float64) {
		w := fmt.Sprintf("the alarm rule %s compares %s, but the type %s makes values %s %g (%s) NULL, so the rule cannot see the values "+
			"that it looks for; set %[6]s to the limit of the sensor, or remove it", rule, f.Name, t.Name, side, limit, key)
		if !slices.Contains(warnings, w) {
			warnings = append(warnings, w)
		}
	}

	for _, wanted := range when.Intervals() {
		f := t.Field(wanted.Member)
		if f == nil {
			continue
		}

		if f.Max != nil && wanted.High > *f.Max && wanted.Low >= *f.Max {
			add(f, "max", "above", *f.Max)
		}
		if f.Min != nil && wanted.Low < *f.Min && wanted.High <= *f.Min {
			add(f, "min", "below", *f.Min)
		}
	}
	return warnings
}
