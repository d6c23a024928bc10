//go:build lives

package lives

import "time"

// resetCounter makes a device's counter start again from zero.
type resetCounter struct {
	Device string `required:"true" oneof:"m1 m2 m3 s1 s2"`
}

func (resetCounter) pick(d *dice) []action {
	device := d.meter()
	return []action{send{Device: device}, resetCounter{Device: device}, wait{For: d.between(time.Minute, day)}, send{Device: device}}
}

func (a resetCounter) do(l *life) {
	// A counter that restarts again after one reading looks like a spike, which earns a remark.
	if l.isFaultless() && len(l.fleet.resets[a.Device]) > 0 {
		return
	}

	l.note("the counter of %s restarts", a.Device)
	l.fleet.resets[a.Device] = append(l.fleet.resets[a.Device], time.Now())
}
