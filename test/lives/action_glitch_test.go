//go:build lives

package lives

import (
	"time"
)

// glitch makes a device send a wrong value of its counter.
type glitch struct {
	Device string `required:"true" oneof:"m1 m2 m3 s1 s2"`
	Kind   string `required:"true" oneof:"zero older spike"`
	Count  int    // at least 1
}

func (glitch) pick(d *dice) []action {
	device := d.meter()
	a := glitch{Device: device, Kind: oneOf(d, "zero", "older", "spike"), Count: oneOf(d, 0, 0, 0, 2, 3)}
	pause := wait{For: d.between(time.Minute, day)}

	// A wrong value that is counted before its window closes earns a remark, and a zero counts nothing.
	if d.isFaultless() {
		a.Kind = "zero"
		return []action{send{Device: device}, a, send{Device: device}}
	}
	return []action{send{Device: device}, a, pause, send{Device: device}}
}

func (a glitch) do(l *life) {
	for i := 0; i < max(a.Count, 1) && l.canSend(a.Device); i++ {
		m := l.measure(a.Device, time.Now())
		m.Counter = map[string]int{"older": m.Counter * 4 / 5, "spike": 900_000}[a.Kind]
		l.deliver(m)
	}
}
