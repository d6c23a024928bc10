package tracker

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/windows"
)

// at returns the time some seconds after the start of a test.
func at(seconds int) windows.Tick { return windows.Tick(1_000_000+seconds) * windows.Second }

// harness drives a tracker as the engine does, and keeps what would be committed.
type harness struct {
	*Tracker
	t      *testing.T
	topic  map[string][]byte
	events []alarm.Event
}

func newHarness(t *testing.T, o Options, rules ...alarm.Rule) *harness {
	h := &harness{Tracker: New(o), t: t, topic: map[string][]byte{}}
	for _, r := range rules {
		h.apply(0, r)
	}
	return h
}

func (h *harness) commit() {
	events, records := h.Take()
	h.events = append(h.events, events...)
	for _, r := range records {
		if h.topic[string(r.Key)] = r.Value; r.Value == nil {
			delete(h.topic, string(r.Key))
		}
	}
}

// finish repeats a long step until it is done, and returns the number of commits.
func (h *harness) finish(step func() bool) (commits int) {
	for done := false; !done; commits++ {
		if commits > 1000 {
			h.t.Fatal("a step does not end")
		}
		done = step()
		h.commit()
	}
	return commits
}

// restart replaces the tracker with one that has only the committed records.
func (h *harness) restart(lastClock windows.Tick, now int) {
	h.t.Helper()
	h.commit()
	h.Tracker = New(h.o)
	for key, value := range h.topic {
		if err := h.Load([]byte(key), value); err != nil {
			h.t.Fatal(err)
		}
	}
	if err := h.Resume(lastClock, at(now)); err != nil {
		h.t.Fatal(err)
	}
}

func (h *harness) apply(now int, r alarm.Rule) {
	s := alarm.Stored{Rule: r, Created: at(now).Time(), Applied: at(now).Time()}
	if old := h.Rule(r.Name); old != nil {
		s.Created = old.Created
	}
	h.finish(func() bool { return h.SetRule(s, at(now)) })
}

func (h *harness) advance(now int) (commits int) {
	return h.finish(func() bool { return h.Advance("", at(now)) })
}

// truths has the conditions of a rule that raises above 30 and clears below 28.
var truths = map[string][2]Truth{
	"hot": {True, False}, "warm": {False, False}, "cool": {False, True}, "both": {True, True}, "null": {Null, Null}, "reset": {Null, True},
}

// send gives a message to all rules. The event time is the arrival time unless it is given.
func (h *harness) send(now int, key, what string, eventTime ...int) {
	o := Observation{
		Key: key, DeviceID: key, Arrival: at(now), Time: at(append(eventTime, now)[0]), When: truths[what][0], Clear: truths[what][1],
		Values: func() []byte { return fmt.Appendf(nil, `{"n":%d}`, now) },
	}
	heard := map[*Senders]bool{}
	for _, r := range h.Rules() {
		if r.Senders() == nil {
			h.Observe(r, &o)
		} else if !heard[r.Senders()] {
			heard[r.Senders()] = true
			h.Heard(r, key, o.Arrival)
		}
	}
}

func brief(e *alarm.Event) string {
	text := fmt.Sprintf("%s %s %d", e.Key, e.State, e.Time.Sub(at(0).Time())/time.Second)
	for _, extra := range []struct {
		has  bool
		text string
	}{{e.Muted, "muted"}, {e.Flapping, "flapping"}, {e.Reason != "", string(e.Reason)}} {
		if extra.has {
			text += " " + extra.text
		}
	}
	return text
}

// want checks the events since the last call.
func (h *harness) want(want ...string) {
	h.t.Helper()
	h.commit()
	var got []string
	for i := range h.events {
		got = append(got, brief(&h.events[i]))
	}
	if h.events = nil; !slices.Equal(got, want) {
		h.t.Fatalf("got the events %q, want %q", got, want)
	}
}

// dump returns the committed records as text.
func (h *harness) dump() string {
	h.commit()
	var b strings.Builder
	for _, key := range slices.Sorted(maps.Keys(h.topic)) {
		fmt.Fprintf(&b, "%s %d %s\n", key, h.topic[key][0], h.topic[key][1:])
	}
	return b.String()
}

func hot(holdFor string) alarm.Rule {
	return alarm.Rule{Name: "hot", When: "t > 30", Clear: "t < 28", For: holdFor, Severity: alarm.Major}
}

func timed(holdFor, outOfOrder string) alarm.Rule {
	r := hot(holdFor)
	r.TimestampBy, r.OutOfOrder = "ts", outOfOrder
	return r
}

func silent(d string) alarm.Rule { return alarm.Rule{Name: "silent", Silent: d, Severity: alarm.Minor} }
