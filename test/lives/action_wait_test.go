//go:build lives

package lives

import "time"

// wait lets time pass while all devices are silent.
type wait struct {
	For time.Duration `required:"true"`
}

func (wait) pick(d *dice) []action {
	switch n := d.IntN(100); {
	case n < 15:
		return []action{wait{For: d.between(time.Millisecond, 10*time.Second)}}
	case n < 50:
		return []action{wait{For: d.between(time.Minute, 8*time.Hour)}}
	case n < 90:
		return []action{wait{For: d.between(8*time.Hour, 4*day)}}
	case n < 97: // the log expires, and perhaps the history
		return []action{wait{For: d.between(4*day, 40*day)}}
	default: // even the results can expire
		return []action{wait{For: d.between(100*day, 450*day)}}
	}
}

func (a wait) do(l *life) { l.pass(a.For) }
