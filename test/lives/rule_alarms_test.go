//go:build lives

package lives

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/bench/verify/alarmsim"
	"github.com/gemello/gemello/test/lives/model"
)

// checkAlarms compares the events of the alarm rule with the model of gemello verify --alarms. An alarm ends with
// its device, so only the devices that exist are checked.
func (l *life) checkAlarms(restedFrom time.Time) {
	rule := l.model.Rule
	if rule == nil || l.hasLostInputSince(rule.Created) {
		return
	}

	// Events expire with the log, and a restore takes them.
	judged := model.Span{From: time.Now().Add(time.Hour - l.Retention), To: restedFrom.Add(restTime / 2)}
	if restored, ok := l.model.Last(model.Restored); ok && restored.At.After(judged.From) {
		judged.From = restored.At
	}
	events := l.alarmEvents(judged.From.Add(-2 * answerWithin))

	for _, device := range l.deviceIDs() {
		since := l.sinceBoth(device, rule.Created)
		var temperatures []alarmsim.Temperature
		for _, r := range l.messagesOf(device, since) {
			if !r.AfterBackup {
				// The model has one limit, so an edit of the limit moves the temperatures instead.
				temperatures = append(temperatures, alarmsim.Temperature{At: r.Delivered, Value: r.Temperature - r.Limit})
			}
		}

		want := alarmsim.Changes(temperatures, 0, clearOffset(*rule), rule.Hold)
		got := slices.DeleteFunc(events[device], func(c alarmsim.Change) bool { return c.At.Before(since.Truncate(time.Millisecond)) })
		if !agreeWithin(judged, got, want) {
			l.find(finding{Rule: whole, Table: "alarms", device: device, Text: fmt.Sprintf("the alarm of %s has the events %v since %s, and should have %v", device, got, timeFlag(judged.From), want)})
		}
	}
}

// agreeWithin reports whether each list has the other's events in a span. The model knows when a message was
// acknowledged, which in trouble can be long after its arrival.
func agreeWithin(span model.Span, got, want []alarmsim.Change) bool {
	for len(got) > 0 || len(want) > 0 {
		isPair := len(got) > 0 && len(want) > 0 && got[0].State == want[0].State && got[0].At.Sub(want[0].At).Abs() <= 3*answerWithin

		switch {
		case len(want) > 0 && !want[0].At.After(span.From) && !hasEarlier(got, span.From):
			want = want[1:]
		case isPair:
			got, want = got[1:], want[1:]
		case len(want) > 0 && !span.Has(want[0].At):
			want = want[1:]
		case len(got) > 0 && !span.Has(got[0].At):
			got = got[1:]
		default:
			return false
		}
	}
	return true
}

func hasEarlier(changes []alarmsim.Change, t time.Time) bool {
	return len(changes) > 0 && !changes[0].At.After(t)
}

// alarmEvents returns the events that messages and timers have caused, by device.
func (l *life) alarmEvents(from time.Time) map[string][]alarmsim.Change {
	out := l.read(gemello("alarm", "events", "--from", timeFlag(from), "--limit", "5000"))

	events := map[string][]alarmsim.Change{}
	for line := range bytes.Lines(out) {
		var e struct {
			Key, State, Reason string
			Time               time.Time
		}
		l.check(json.Unmarshal(line, &e))
		if e.Reason == "" { // and not the deletion of an earlier rule or device
			events[e.Key] = append(events[e.Key], alarmsim.Change{State: e.State, At: e.Time})
		}
	}
	return events
}
