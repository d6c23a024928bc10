package notice

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/sinks"
)

func leakEvent(key string, state alarm.State, noData bool) alarm.Event {
	return alarm.Event{Rule: "leak", Key: key, State: state, Severity: alarm.Critical, NoData: noData, Description: "Close the main valve.", Values: []byte("{}")}
}

func noticeOf(events ...alarm.Event) *Notice {
	n := &Notice{Details: Details{Conditions: map[string]string{"leak": "wet = true"}}}
	for i, e := range events {
		n.add(Event{e, &sinks.Record{Offset: int64(i)}}, false)
	}
	return n
}

func TestMissingDataHasItsOwnSubjectAndText(t *testing.T) {
	t.Parallel()
	raised, cleared := leakEvent("attic", alarm.Raised, true), leakEvent("attic", alarm.Cleared, true)
	reminder, ofEarlierRelease := raised, leakEvent("attic", alarm.Raised, false)
	reminder.Reminder, ofEarlierRelease.Reason = 1, alarm.NoData

	for _, c := range []struct {
		events  []alarm.Event
		subject string
	}{
		{events: []alarm.Event{raised}, subject: "[critical] No data from attic for the rule leak"},
		{events: []alarm.Event{ofEarlierRelease}, subject: "[critical] No data from attic for the rule leak"},
		{events: []alarm.Event{cleared}, subject: "[critical] No data from attic for the rule leak: cleared"},
		{events: []alarm.Event{reminder}, subject: "[critical] No data from attic for the rule leak: still active"},
		{events: []alarm.Event{raised, cleared, raised}, subject: "[critical] No data for the rule leak: 2 alarms raised, 1 cleared"},
	} {
		n := noticeOf(c.events...)
		text := n.Text(4000)
		if n.Subject() != c.subject || strings.Contains(text, "valve") || strings.Contains(text, "wet") || !strings.Contains(text, alarm.NoDataDescription) {
			t.Errorf("want %q without the rule's texts:\n%s\n%s", c.subject, n.Subject(), text)
		}
	}
}

func TestASummaryListsRealAlarmsBeforeMissingData(t *testing.T) {
	t.Parallel()
	var dead []alarm.Event
	for i := range 2 * maxListed {
		dead = append(dead, leakEvent(fmt.Sprint("dead-", i), alarm.Raised, true))
	}
	wet := []alarm.Event{leakEvent("kitchen", alarm.Raised, false), leakEvent("bath", alarm.Raised, false)}

	for _, events := range [][]alarm.Event{slices.Concat(dead, wet), slices.Concat(dead[1:], wet, dead[:1])} {
		n := noticeOf(events...)
		before, _, _ := strings.Cut(n.Text(1400), "dead-")
		if !strings.Contains(before, "kitchen") || !strings.Contains(before, "bath") || !strings.Contains(before, "valve") {
			t.Errorf("the real alarms do not come first:\n%s", n.Text(1400))
		}
		if want := "[critical] leak: 2 alarms raised; No data for the rule leak: 100 alarms raised"; n.Subject() != want {
			t.Errorf("the subject is %q, want %q", n.Subject(), want)
		}
	}
}

func TestANoticeNamesASilentGatewayAndTheNumberOfItsSensors(t *testing.T) {
	t.Parallel()
	sensor := alarm.Event{Rule: "dead", Key: "meter", State: alarm.Raised, Severity: alarm.Minor, Values: []byte(`{"silent":"1m","lastMessage":null}`)}
	gateway := sensor
	gateway.Key, gateway.Values = "basement", []byte(`{"silent":"1m","lastMessage":null,"sensors":70}`)

	if got := noticeOf(gateway).Subject(); got != "[minor] dead raised for basement, the gateway of 70 sensors" {
		t.Error(got)
	}
	n := noticeOf(append(slices.Repeat([]alarm.Event{sensor}, 69), gateway, sensor)...)
	before, _, _ := strings.Cut(n.Text(1400), "meter")
	if n.Subject() != "[minor] dead: 71 alarms raised (basement is the gateway of 70 sensors)" || !strings.Contains(before, "sensors = 70") {
		t.Errorf("%s\n%s", n.Subject(), n.Text(1400))
	}
}

func TestMissingDataDoesNotDelayARealAlarm(t *testing.T) {
	t.Parallel()
	p, now := pacer{Pace: ForPeople()}, time.Unix(1e9, 0)
	wait := func(noData bool) time.Duration {
		g := &gathering{began: now, lanes: map[lane]arrivals{}}
		p.gathered(g, &Event{Event: leakEvent("cellar", alarm.Raised, noData)}, now)
		began, due := now, p.due(g)
		p.sent(g, due)
		now = due.Add(10 * time.Second)
		return due.Sub(began)
	}

	if first, second := wait(true), wait(false); second > first {
		t.Errorf("the real alarm waits for %s", second)
	}
}
