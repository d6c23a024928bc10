//go:build lives

package lives

import (
	"slices"
	"time"
)

// routine makes the devices report at regular intervals, while one of them may be silent.
type routine struct {
	Rounds int           `required:"true"`
	Every  time.Duration `required:"true"`
	Silent string        `oneof:"m1 m2 m3 s1 s2"`
}

func (routine) pick(d *dice) []action {
	return []action{routine{Rounds: 2 + d.IntN(3), Every: d.between(20*time.Minute, 30*time.Hour), Silent: oneOf(d, "", d.meter())}}
}

func (a routine) do(l *life) {
	for range a.Rounds {
		for _, device := range slices.DeleteFunc(l.deviceIDs(), func(id string) bool { return id == a.Silent }) {
			send{Device: device}.do(l)
		}
		l.pass(a.Every)
	}
}
