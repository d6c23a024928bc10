//go:build lives

package lives

import "time"

// upload makes a device publish late readings, in no order.
type upload struct {
	Device string        `required:"true" oneof:"m1 m2 m3 s1 s2"`
	Age    time.Duration `required:"true"` // of the oldest reading
	Count  int           // at least 1
}

func (upload) pick(d *dice) []action {
	return []action{upload{Device: d.meter(), Age: d.age(), Count: oneOf(d, 0, 2, 3, 5)}}
}

func (a upload) do(l *life) {
	l.deliver(l.measurePast(a.Device, max(a.Count, 1), a.Age)...)
}

// age returns how old a late reading is. Few are older than the shortest setting of repair.
func (d *dice) age() time.Duration {
	oldest := oneOf(d, 5*time.Hour, 3*day, 3*day, 3*day, 10*day, 25*day)
	if d.isFaultless() { // the history must still have the rest of the window
		oldest = min(oldest, d.Keep-7*day)
	}
	return d.between(5*time.Minute, oldest)
}
