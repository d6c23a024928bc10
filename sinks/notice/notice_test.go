package notice

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/sinks"
)

func TestTheSubjectNamesTheWorstAlarmThatWaitsForAPerson(t *testing.T) {
	t.Parallel()
	warning := alarm.Event{Rule: "silent", State: alarm.Raised, Severity: alarm.Warning}
	for _, c := range []struct {
		first, second alarm.Event
		want          string
	}{
		{warning, alarm.Event{Rule: "warm", State: alarm.Raised, Severity: alarm.Critical, Reminder: 1},
			"[critical] warm and 1 other rule: 1 alarm raised, 1 still active"},
		{alarm.Event{Rule: "silent", State: alarm.Raised, Severity: alarm.Warning, Escalated: true}, alarm.Event{Rule: "warm", State: alarm.Raised, Severity: alarm.Critical},
			"[critical] warm and 1 other rule: 1 alarm escalated, 1 raised"},
		{alarm.Event{Rule: "door", State: alarm.Raised, Severity: alarm.Warning, Reminder: 1}, warning,
			"[warning] silent and 1 other rule: 1 alarm raised, 1 still active"},
		{alarm.Event{Rule: "warm", State: alarm.Cleared, Severity: alarm.Critical}, warning,
			"[warning] silent and 1 other rule: 1 alarm raised, 1 cleared"},
	} {
		var n Notice
		n.add(Event{c.first, &sinks.Record{Offset: 1}}, true)
		n.add(Event{c.second, &sinks.Record{Offset: 2}}, true)
		if got := n.Subject(); got != c.want {
			t.Errorf("the subject is %q, want %q", got, c.want)
		}
	}
}

func TestFractionsAreRoundedForPeople(t *testing.T) {
	t.Parallel()
	values := `{"a":2.2000000000000006,"b":9007199254740993,"c":"2.2000000000000006","d":-0.00001,"e":1e999}`
	want := `a = 2.2, b = 9007199254740993, c = "2.2000000000000006", d = -0.00001, e = 1e999`
	if got := strings.Join(new(Details).valuesOf(&Event{}, []byte(values)), ", "); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
