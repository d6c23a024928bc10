package conditions

import (
	"fmt"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/windows"
)

// A timedMessage has its times in seconds. A heartbeat has neither a time nor the rule's field.
type timedMessage struct {
	arrival, measured int
	heartbeat         bool
}

func steadily(lag int) (messages []timedMessage) {
	for at := 5; at <= 100; at += 5 {
		messages = append(messages, timedMessage{arrival: at, measured: at - lag})
	}
	return messages
}

// lacksData reports whether a rule has an active alarm and a lost device after some messages.
func lacksData(rule alarm.Rule, messages []timedMessage) (active, lost bool) {
	start := windows.TickOf(t0)
	tr := tracker.New(tracker.Options{})
	tr.SetRule(alarm.Stored{Rule: rule, Created: t0, Applied: t0}, start)
	e := NewEvaluator(tr, "")
	e.Sync()

	var now windows.Tick
	for _, m := range messages {
		now = start + windows.Tick(m.arrival)*windows.Second
		readings := fmt.Sprintf("[%d,{\"t\":4}]\n", start.Millis()+1000*int64(m.measured))
		if m.heartbeat {
			readings = "[0,{\"battery\":9}]\n"
		}
		e.Apply(0, &partition.Record{Arrival: now, Key: []byte("a"), Value: []byte("{}"), Headers: []partition.Header{header(device.HeaderReadings, readings)}}, Sender{})
	}

	tr.Advance("", now+windows.Second)
	status := tr.Status(now + windows.Second)[0]
	return status.Active > 0, status.Coverage.Lost > 0
}

func TestAnOldReadingIsNoNewData(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		messages []timedMessage
		missing  bool
	}{
		"a repeat after the alarm":       {[]timedMessage{{1, 1, false}, {30, 1, false}}, true},
		"repeats before the alarm":       {[]timedMessage{{1, 1, false}, {10, 1, false}, {19, 1, false}, {28, 1, false}}, true},
		"a repeat from a fast clock":     {[]timedMessage{{1, 61, false}, {30, 61, false}}, true},
		"a repeat, and then a heartbeat": {[]timedMessage{{1, 1, false}, {30, 1, false}, {31, 0, true}}, true},
		"an upload of old readings":      {[]timedMessage{{1, 1, false}, {90, 30, false}, {90, 40, false}, {91, 50, false}}, true},
		"an upload up to the present":    {[]timedMessage{{1, 1, false}, {90, 30, false}, {90, 85, false}}, false},
		"a new reading after a repeat":   {[]timedMessage{{1, 1, false}, {30, 1, false}, {31, 31, false}}, false},
		"a clock that is a little slow":  {steadily(120), false},
		"a clock that is a little fast":  {steadily(-120), false},
		"a repeat from a slow clock":     {append(steadily(120), timedMessage{130, -20, false}), true},
		"readings that are an hour old":  {steadily(3600), true},
	} {
		for _, timestampBy := range []string{"", "$time"} {
			rule := alarm.Rule{Name: "r", When: "t > 8", NoData: "15s", Remember: "1h", TimestampBy: timestampBy}
			if active, lost := lacksData(rule, c.messages); active != c.missing || lost != c.missing {
				t.Errorf("%s, by %q: the alarm is active: %t, and the device is lost: %t", name, timestampBy, active, lost)
			}
		}
	}
}

func TestARepeatDoesNotBringBackASilentDevice(t *testing.T) {
	t.Parallel()
	const twoDays = 48 * 3600
	if _, lost := lacksData(alarm.Rule{Name: "r", When: "t > 8"}, []timedMessage{{1, 1, false}, {twoDays, 1, false}}); !lost {
		t.Error("the device counts as usable")
	}
}
