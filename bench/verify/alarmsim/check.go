package alarmsim

import (
	"fmt"
	"maps"
	"slices"
	"time"
)

// The states of an event.
const raised, acknowledged, cleared = "raised", "acknowledged", "cleared"

// id names an alarm.
type id struct{ Rule, Key string }

func (a id) String() string { return a.Rule + " of " + a.Key }

// event is a row of the topic of events, or an item of the list of alarms.
type event struct {
	id
	State, Note string
	Time, Since time.Time
	ClearNote   string // of an item of the list
	Reminder    int    // of a post to a sink
	Escalated   bool
}

// standing is what the list and the topic must agree on about an active alarm.
type standing struct {
	state string
	since int64
}

// active holds the alarms that are active after some events.
type active map[id]standing

func (a active) apply(e *event) {
	if a[e.id] = (standing{e.State, e.Since.UnixMilli()}); e.State == cleared {
		delete(a, e.id)
	}
}

// checkOrder checks that the events of each alarm follow each other as they must.
func (v *Verdict) checkOrder(events []event) {
	last := map[id]*event{}
	for i := range events {
		e := &events[i]
		before := last[e.id]
		last[e.id] = e
		switch wasActive := before != nil && before.State != cleared; {
		case before != nil && before.State == e.State && before.Time.Equal(e.Time), before != nil && e.Time.Before(before.Time):
			v.Findings.Note(&v.Repeated, "row %d: %s is %s at %s, after it was %s at %s", i, e.id, e.State, clock(e.Time), before.State, clock(before.Time))
		case wasActive && e.State == raised, wasActive && e.State == before.State:
			v.Findings.Note(&v.Repeated, "row %d: %s is %s again without having been cleared", i, e.id, e.State)
		case !wasActive && e.State != raised:
			v.Findings.Note(&v.Wrong, "row %d: %s is %s although it is not active", i, e.id, e.State)
		}
	}
}

// checkList checks that a list of alarms equals the result of the first events, at least known of them.
func (v *Verdict) checkList(node string, list, events []event, known int) {
	listed, state := active{}, active{}
	for i := range list {
		listed.apply(&list[i])
	}
	for i := 0; len(listed) == len(list); i++ {
		if i >= known && maps.Equal(listed, state) {
			return
		}
		if i == len(events) {
			break
		}
		state.apply(&events[i])
	}
	v.Findings.Note(&v.WrongInList, "node %s lists %d active alarms, which agree with the topic at none of its rows %d to %d; listed: %v; at the end of the topic: %v",
		node, len(list), known, len(events), listed, state)
}

// changesOf returns the raised and cleared events of an alarm.
func changesOf(a id, events []event) (changes []change) {
	for i := range events {
		if e := &events[i]; e.id == a && e.State != acknowledged {
			changes = append(changes, change{e.State, e.Time.UnixMilli()})
		}
	}
	return changes
}

// checkDevice compares the events of a device with the model.
func (v *Verdict) checkDevice(number int, messages []message, events []event) {
	want := expected(number, messages)
	for _, rule := range slices.Sorted(maps.Keys(want)) {
		a := id{rule, deviceName(number)}
		got, want := changesOf(a, events), want[rule]
		same := 0
		for same < min(len(got), len(want)) && got[same] == want[same] {
			same++
		}
		switch {
		case same == len(got) && same == len(want):
		case same == len(got) || same < len(want) && want[same].at < got[same].at:
			v.Findings.Note(&v.Lost, "%s should be %s, but the topic has no such event", a, want[same])
		default:
			v.Findings.Note(&v.Wrong, "%s is %s, but no message calls for that event", a, got[same])
		}
	}
	v.checkSilence(id{"silent", deviceName(number)}, messages, events)
	v.checkByHand(id{"by-hand", deviceName(number)}, messages, events)
}

// checkByHand checks an alarm that only a user clears. An earlier message that raised the alarm again would
// show as an event with the time of the clearing.
func (v *Verdict) checkByHand(a id, messages []message, events []event) {
	hot := slices.DeleteFunc(slices.Clone(messages), func(m message) bool { return m.Body.T == nil || *m.Body.T <= raiseAbove })
	changes := changesOf(a, events)
	for i, c := range changes {
		next := slices.IndexFunc(hot, func(m message) bool { return m.Time.UnixMilli() > c.at })
		switch {
		case c.state == raised && !slices.ContainsFunc(hot, func(m message) bool { return m.Time.UnixMilli() == c.at }):
			v.Findings.Note(&v.Wrong, "%s is %s, but no message calls for that event", a, c)
		case c.state == cleared && next >= 0 && i+1 == len(changes):
			v.Findings.Note(&v.Lost, "%s is %s, and is not raised by the message at %s", a, c, clock(hot[next].Time))
		}
	}
}

// checkSilence checks the alarms about a device's silence. An outage postpones such alarms, so the
// test knows only when they must not be raised, and that the last one must be active.
func (v *Verdict) checkSilence(a id, messages []message, events []event) {
	changes := changesOf(a, events)
	for i, c := range changes {
		if c.state != raised {
			continue
		}
		// A message in the very millisecond of the alarm comes after the alarm.
		next := slices.IndexFunc(messages, func(m message) bool { return m.Time.UnixMilli() > c.at-silentFor.Milliseconds() })
		switch {
		case next < 0:
		case messages[next].Time.UnixMilli() < c.at:
			v.Findings.Note(&v.Wrong, "%s is %s, although the device sent a message at %s", a, c, clock(messages[next].Time))
		case i+1 == len(changes) || changes[i+1] != change{cleared, messages[next].Time.UnixMilli()}:
			v.Findings.Note(&v.Lost, "%s is %s, and is not cleared by the message at %s", a, c, clock(messages[next].Time))
		}
	}
	if len(changes) == 0 || changes[len(changes)-1].state != raised {
		v.Findings.Note(&v.Lost, "%s is not raised after the device has stopped sending", a)
	}
}

// checkNotes checks that the topic has each confirmed acknowledgement and manual clear. Each has a unique note.
func (v *Verdict) checkNotes(confirmed []string, events []event) {
	written := map[string]bool{}
	for i := range events {
		written[events[i].Note] = true
	}
	for _, note := range confirmed {
		if !written[note] {
			v.Findings.Note(&v.Lost, "the hub confirmed the request with the note %q, but the topic does not have it", note)
		}
	}
}

func clock(t time.Time) string { return t.UTC().Format("15:04:05.000") }

func deviceName(number int) string { return fmt.Sprint("device-", number) }
