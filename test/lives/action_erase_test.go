//go:build lives

package lives

import "time"

// erase deletes the history of a device.
type erase struct {
	Device string `required:"true" oneof:"m1 m2 m3 s1 s2"`
}

func (erase) pick(d *dice) []action {
	if d.isFaultless() { // an erasure is a loss
		return nil
	}
	return []action{erase{Device: d.meter()}}
}

func (a erase) do(l *life) {
	l.endTrouble()
	l.confirmReadings()
	l.run(gemello("history", "delete", a.Device))
	l.model.Erase(a.Device, time.Now())
}
