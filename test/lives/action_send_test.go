//go:build lives

package lives

import (
	"time"
)

// send makes a device publish punctual readings.
type send struct {
	Device string `required:"true" oneof:"m1 m2 m3 s1 s2"`
	Count  int    // at least 1
}

func (send) pick(d *dice) []action {
	return []action{send{Device: d.meter(), Count: oneOf(d, 0, 0, 2, 3)}}
}

func (a send) do(l *life) {
	for i := 0; i < max(a.Count, 1) && l.canSend(a.Device); i++ {
		l.deliver(l.measure(a.Device, time.Now()))
	}
}
