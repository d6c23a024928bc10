package notice

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/sinks"
)

const (
	// maxListed is how many events of each cause a notice keeps, besides the first event of each group.
	maxListed = 50
	// maxGroups limits the groups of a notice. Further events count only towards the total.
	maxGroups = 500
)

// Event is an alarm event with the record that holds it.
type Event struct {
	alarm.Event
	Record *sinks.Record
}

// kind is what the events of one group have in common.
type kind struct {
	rule     string
	state    alarm.State
	flapping bool
	cause    cause
}

// The states that messages show for the repetitions of a raise.
const (
	escalated   alarm.State = "escalated"
	stillActive alarm.State = "still active"
)

// shownStates returns the states that messages show, the most urgent first.
func shownStates() []alarm.State {
	return []alarm.State{escalated, alarm.Raised, stillActive, alarm.Acknowledged, alarm.Cleared}
}

func (e *Event) shownState() alarm.State {
	switch {
	case e.Reminder > 0:
		return stillActive
	case e.Escalated:
		return escalated
	}
	return e.State
}

func kindOf(e *Event) kind { return kind{e.Rule, e.shownState(), e.Flapping, e.cause()} }

// group counts the events of one kind.
type group struct {
	kind
	first Event
	count int
}

// Notice is the content of one message about at least one event.
type Notice struct {
	// Events are in the order of the topic. They are fewer than Total if the notice is a summary.
	Events []Event
	Total  int
	// Last is the newest event. Its record is valid only for its offset.
	Last Event
	// Console is the address of the console, or empty if the node has none.
	Console string
	// Test marks a sample that no rule has raised.
	Test bool
	// Details are what a sink has looked up for the texts. They may be empty.
	Details Details

	groups   map[kind]*group
	kept     [causes]int // how many of Events have each cause
	keptLast bool        // Events ends with Last
	bytes    int         // of the values of Events
	next     int64       // the offset after the last event that is in the topic
	late     int64       // how many of the events are announcements
}

// add counts an event, and keeps it if keepAll is true or the notice is going to list it.
func (n *Notice) add(e Event, keepAll bool) {
	k := kindOf(&e)
	g := n.groups[k]
	opensGroup := g == nil && len(n.groups) < maxGroups
	// A copy of the record does not keep the buffer of a whole fetch in memory.
	r := e.Record
	e.Record = &sinks.Record{Topic: r.Topic, Partition: r.Partition, Offset: r.Offset, Timestamp: r.Timestamp}
	n.keptLast = keepAll || opensGroup || n.kept[k.cause] < maxListed
	if n.keptLast {
		n.kept[k.cause]++
		e.Record.Key, e.Record.Value = bytes.Clone(r.Key), bytes.Clone(r.Value)
		n.Events, n.bytes = append(n.Events, e), n.bytes+len(r.Value)
	}
	if opensGroup {
		if n.groups == nil {
			n.groups = map[kind]*group{}
		}
		g = &group{kind: k, first: e}
		n.groups[k] = g
	}
	if g != nil {
		g.count++
	}
	if n.next = max(n.next, r.Offset+1); r.Offset < 0 {
		n.late++
	}
	n.Total, n.Last = n.Total+1, e
}

// part returns the notice of some of n's events.
func (n *Notice) part(events []Event) *Notice {
	p := &Notice{Console: n.Console, Test: n.Test}
	for _, e := range events {
		p.add(e, true)
	}
	return p
}

// byUrgency returns the groups whose alarms wait for a person first, by severity, cause and state, so that
// a new warning does not hide a critical reminder. Acknowledged alarms follow, and cleared alarms come last.
func (n *Notice) byUrgency() []*group {
	states := shownStates()
	settled := func(g *group) int { return max(slices.Index(states, g.state), slices.Index(states, stillActive)) }
	all := make([]*group, 0, len(n.groups))
	for _, g := range n.groups {
		all = append(all, g)
	}
	slices.SortFunc(all, func(a, b *group) int {
		return cmp.Or(
			settled(a)-settled(b),
			a.first.Severity.Rank()-b.first.Severity.Rank(),
			cmp.Compare(a.cause, b.cause),
			slices.Index(states, a.state)-slices.Index(states, b.state),
			cmp.Compare(a.first.Record.Offset, b.first.Record.Offset))
	})
	return all
}

// MostUrgent returns the event that stands for the whole notice.
func (n *Notice) MostUrgent() Event { return n.byUrgency()[0].first }

// sample returns the notice that "gemello sink test" sends.
func sample(p *sinks.Partition, console string, now time.Time) *Notice {
	now = now.UTC().Truncate(time.Millisecond)
	e := alarm.Event{
		Rule: "test-alarm", Key: "test-device", DeviceID: new("test-device"), Time: now, Since: now,
		State: alarm.Raised, Severity: alarm.Info, Values: json.RawMessage(`{"temperature":31.5}`), Notify: []string{p.Sink},
		Description: "This is a test of the sink " + p.Sink + ". No alarm was raised.",
	}
	value, _ := json.Marshal(struct { // the values are valid JSON
		alarm.Event
		Test bool `json:"test"`
	}{e, true})
	n := &Notice{Console: console, Test: true}
	// No record has a negative offset, and a receiver that drops repeats must see each test.
	n.add(Event{e, &sinks.Record{Topic: p.Topic, Offset: -now.UnixMilli(), Timestamp: now, Key: []byte(e.Key), Value: value}}, true)
	return n
}
