//go:build lives

package lives

import (
	"time"
)

// backdate corrects the site that a device has had.
type backdate struct {
	Device string        `required:"true" oneof:"m1 m2 m3 s1 s2"`
	Site   string        `required:"true"`
	Since  time.Duration `required:"true"` // how long ago
	For    time.Duration // by default, the site holds from then on
}

func (backdate) pick(d *dice) []action {
	a := backdate{Device: d.meter(), Site: d.site(), Since: d.age()}
	if d.chance(3) {
		a.For = (a.Since / 2).Truncate(time.Second)
	}
	return append([]action{a}, d.sometimes(3, upload{})...)
}

func (a backdate) do(l *life) {
	if _, exists := l.model.Devices[a.Device]; !exists || !l.mayEdit() {
		return
	}
	l.endTrouble()
	l.confirmReadings()

	var until time.Time
	since := time.Now().Add(-min(a.Since, time.Since(l.born))).Truncate(time.Millisecond)
	c := gemello("twin", "patch", a.Device, "--tags", jsonOf(object{"site": a.Site}), "--since", timeFlag(since))

	if end := since.Add(a.For); a.For > 0 && end.Before(time.Now()) {
		until, c = end, c.with("--until", timeFlag(end))
	}

	l.run(c)
	l.model.Backdate(a.Device, a.Site, since, until, time.Now())
}
