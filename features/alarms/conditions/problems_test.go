package conditions

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/windows"
)

func TestADroppedBacklogIsReportedForADay(t *testing.T) {
	t.Parallel()
	r := newRig(t, alarm.Rule{When: "t > 8", TimestampBy: "ts"})
	r.expect("a", `{"t":4,"ts":"2025-01-03T00:00:00Z"}`, "")
	r.expect("a", `{"t":12,"ts":"2025-01-01T00:00:00Z"}`, "")
	for days, want := range []bool{true, true, false} {
		lines := r.LastingRemarks("r0", r.record.Arrival+windows.Tick(days)*windows.Day)
		if strings.Contains(strings.Join(lines, "\n"), "no rule can wait that long") != want {
			t.Errorf("after %d days, the warnings are %q", days, lines)
		}
	}
}

func TestALateReadingThatClearsAnAlarmIsReported(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		warm   []int64 // minutes before the arrival
		cool   int64
		warned bool
	}{{[]int64{0}, 10, true}, {[]int64{0}, 0, false}, {[]int64{30, 20}, 25, true}, {[]int64{30, 20}, 10, false}} {
		r := newRig(t, alarm.Rule{When: "t > 8"})
		send := func(age int64, value int) string {
			return r.send("a", "{}", header(device.HeaderReadings, fmt.Sprintf("[%d,{\"t\":%d}]\n", t0.UnixMilli()-age*60_000, value)))
		}
		for i, age := range c.warm {
			send(age, 10+i)
		}
		if events := send(c.cool, 4); !strings.Contains(events, "cleared") {
			t.Errorf("%v: the events are %q", c, events)
		}
		if text := strings.Join(r.LastingRemarks("r0", r.record.Arrival), "\n"); strings.Contains(text, "--timestamp-by '$time'") != c.warned {
			t.Errorf("%v: the warnings are %q", c, text)
		}
	}
}

func TestALateUploadIsReportedOnlyIfAnAlarmIsMissedOrStuck(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name        string
		newest, old int
		pause       windows.Tick // between the two arrivals
		warned      bool
	}{
		{name: "all is well", newest: 4, old: 5},
		{name: "the alarm is active anyway", newest: 12, old: 13},
		{name: "it must not clear the alarm", newest: 12, old: 4},
		{name: "the alarm is missed", newest: 4, old: 12, warned: true},
		{name: "the clock was set back", newest: 12, old: 4, pause: 2 * windows.Hour, warned: true},
	} {
		r := newRig(t, alarm.Rule{When: "t > 8", TimestampBy: "ts"})
		r.send("a", fmt.Sprintf(`{"t":%d,"ts":"2025-01-03T00:00:00Z"}`, c.newest))
		r.record.Arrival += c.pause
		r.send("a", fmt.Sprintf(`{"t":%d,"ts":"2025-01-01T00:00:00Z"}`, c.old))

		if lines := r.LastingRemarks("r0", r.record.Arrival); (len(lines) > 0) != c.warned {
			t.Errorf("%s: the warnings are %q", c.name, lines)
		}
	}
}
