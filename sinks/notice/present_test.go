package notice

import (
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/sinks"
)

func TestAReminderHasTheFirstAndThePresentValues(t *testing.T) {
	t.Parallel()
	at := time.Date(2026, 1, 2, 10, 0, 0, 0, time.UTC)
	first := alarm.Event{Rule: "thawing", Key: "f1", State: alarm.Raised, Time: at, Values: []byte(`{"t":-14.5}`), Reminder: 1}
	newer := first
	newer.Present, newer.PresentAt = []byte(`{"t":6.5}`), at
	missing := alarm.Event{Rule: "thawing", Key: "f1", State: alarm.Raised, Reason: alarm.NoData, Values: []byte(`{"noData":"15m","lastValue":null}`)}
	for want, events := range map[string][]alarm.Event{
		"Values at the raise (no newer ones have arrived):\n  t = -14.5\n":                              {first},
		"Present values, from 2026-01-02 10:00:00 UTC:\n  t = 6.5\nValues at the raise:\n  t = -14.5\n": {newer},
		"(at 2026-01-02 10:00:00 UTC: t = 6.5; at the raise: t = -14.5)":                                {first, newer},
		"No data from f1 for the rule thawing\n":                                                        {missing},
	} {
		var n Notice
		for _, e := range events {
			n.add(Event{e, &sinks.Record{}}, true)
		}
		if got := n.Subject() + "\n" + n.Text(4000); !strings.Contains(got, want) {
			t.Errorf("the message lacks %q:\n%s", want, got)
		}
	}
}
