package definition

import (
	"testing"
	"time"
)

func TestActionLimits(t *testing.T) {
	for _, c := range []struct {
		action, maxAge, rate string
		want                 ActionLimits // zero: an error
	}{
		{"twin", "", "", ActionLimits{5 * time.Minute, 100, 10 * time.Second}},
		{"command", "1d", "10/s", ActionLimits{24 * time.Hour, 10, time.Second}},
		{"method", "1s", "1/m", ActionLimits{time.Second, 1, time.Minute}},
		{"twin", "1h", "5/min", ActionLimits{time.Hour, 5, time.Minute}},
		{action: "reboot"},
		{action: "twin", maxAge: "25h"},
		{action: "twin", maxAge: "0s"},
		{action: "twin", rate: "10"},
		{action: "twin", rate: "0/s"},
		{action: "twin", rate: "1/0s"},
	} {
		got, err := (&Sink{Action: c.action, MaxAge: c.maxAge, Rate: c.rate}).ActionLimits()
		if (err != nil) != (c.want == ActionLimits{}) || err == nil && got != c.want {
			t.Errorf("%+v: got %+v, %v", c, got, err)
		}
	}
}
