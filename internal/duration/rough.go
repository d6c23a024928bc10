package duration

import "time"

// Rough formats an age or an estimate, rounded to a unit that suits its size.
func Rough(d time.Duration) string {
	for _, unit := range []time.Duration{24 * time.Hour, time.Hour, time.Minute} {
		if d >= 3*unit {
			return Format(d.Round(unit))
		}
	}
	return Format(d.Round(time.Second))
}
