package scale

import (
	"testing"
	"time"

	"github.com/gemello/gemello/device/alarm"
)

func TestTheAlarmAuditWantsEachAlarmOnce(t *testing.T) {
	row := func(rule string, device int, state alarm.State) alarm.Event {
		return alarm.Event{Rule: rule, Key: deviceID(device), State: state}
	}
	for name, c := range map[string]struct {
		last        alarm.Event
		done, fails bool
	}{
		"cleared":          {row("b-0", 1, alarm.Cleared), true, false},
		"an earlier round": {row("a-0", 1, alarm.Cleared), false, false},
		"raised again":     {row("b-0", 1, alarm.Raised), false, true},
		"another device":   {row("b-0", 2, alarm.Raised), false, true},
		"another rule":     {row("b-7", 1, alarm.Raised), false, true},
	} {
		a := newAlarmAudit("b-", []int{1})
		if done, err := a.add(row("b-0", 1, alarm.Raised), time.Time{}); done || err != nil {
			t.Fatalf("the first row ended the audit: %v", err)
		}
		if done, err := a.add(c.last, time.Time{}); done != c.done || (err != nil) != c.fails {
			t.Errorf("%s: the audit returned %v, %v", name, done, err)
		}
	}
}
