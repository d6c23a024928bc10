package alarmsim

import (
	"slices"
	"testing"
	"time"
)

func at(ms int) time.Time { return time.UnixMilli(1_000_000 + int64(ms)) }

// correctRun returns the messages of device 1, and the events that they call for.
func correctRun() (messages []message, events []event) {
	for _, m := range [][2]int{{0, 31}, {100, 29}, {200, 31}, {2000, 27}} {
		messages = append(messages, message{Time: at(m[0])})
		messages[len(messages)-1].Body.T = &m[1]
	}
	for _, e := range []struct {
		rule, state string
		at, since   int
	}{
		{"hot", raised, 0, 0}, {"held", raised, 500, 500}, {"hot", acknowledged, 600, 0}, {"silent", raised, 1200, 1200},
		{"hot", cleared, 2000, 0}, {"held", cleared, 2000, 500}, {"silent", cleared, 2000, 1200}, {"silent", raised, 3000, 3000},
	} {
		events = append(events, event{id: id{e.rule, deviceName(1)}, State: e.state, Time: at(e.at), Since: at(e.since)})
	}
	events[2].Note = "seen"
	return messages, events
}

func faultsOf(messages []message, events []event) *Verdict {
	v := &Verdict{}
	v.checkOrder(events)
	v.checkDevice(1, messages, events)
	v.checkNotes([]string{"seen"}, events)
	return v
}

func TestEachMissingRepeatedOrMovedEventIsFound(t *testing.T) {
	messages, events := correctRun()
	if v := faultsOf(messages, events); !v.Passed() {
		t.Fatal(v.Findings)
	}
	for i := range events {
		if faultsOf(messages, slices.Delete(slices.Clone(events), i, i+1)).Passed() {
			t.Errorf("the loss of event %d is not found", i)
		}
		if faultsOf(messages, slices.Insert(slices.Clone(events), i, events[i])).Repeated == 0 {
			t.Errorf("the repeat of event %d is not found", i)
		}
		early := slices.Clone(events)
		if early[i].Time = early[i].Time.Add(-time.Millisecond); events[i].State != acknowledged && faultsOf(messages, early).Passed() {
			t.Errorf("the wrong time of event %d is not found", i)
		}
	}
	if faultsOf(messages, slices.DeleteFunc(events, func(e event) bool { return e.Rule == "held" })).Lost != 1 {
		t.Error("the loss of a whole alarm is not found")
	}
}

func TestAListMustMatchAMomentOfTheRequest(t *testing.T) {
	_, events := correctRun()
	for _, c := range []struct {
		list   []event
		known  int
		passes bool
	}{
		{events[:2], 2, true}, {events[1:3], 2, true}, {events[:2], 3, false}, {nil, 1, true}, {nil, 8, false}, {[]event{events[7], events[7]}, 0, false},
	} {
		v := &Verdict{}
		if v.checkList("n1", c.list, events, c.known); v.Passed() != c.passes {
			t.Errorf("%v from row %d: %v", c.list, c.known, v.Findings)
		}
	}
}
