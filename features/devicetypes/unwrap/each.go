package unwrap

import (
	"maps"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest/mapping/batch"
	"github.com/gemello/gemello/sql/payload"
)

const (
	tooLarge = "it has too many events for the members that they share; send fewer events in one message"
	// memberCost is what a member adds to the size of a batch besides its text, because many short members
	// take longer than one long member.
	memberCost = 32
	// maxEvents is more than the readings that fit in a record.
	maxEvents = 150_000
)

// Batch has the events of a message while they are unwrapped. An event does not copy the members that it
// inherits, so only [Batch.Event] has all of them.
type Batch struct {
	payload.Batch
	// Missing names the array or the pair that an event lacks. That event stays, as many senders wrap only batches.
	Missing string
	// HasPresent says that [Batch.Hidden] is not nil for some event.
	HasPresent bool

	context []context // by event; nil before Each and Join
}

// context is what an event has besides its own text.
type context struct {
	inherited object
	hidden    []int // see Batch.Hidden
}

// All returns the events with their inherited members, as many as have [payload.MaxConverted] bytes.
func (b *Batch) All() (events []payload.Event) {
	for i, size := 0, 0; i < len(b.Events) && size <= payload.MaxConverted; i++ {
		events = append(events, b.Event(i))
		size += len(events[i].JSON)
	}
	return events
}

// Event returns an event with its inherited members.
func (b *Batch) Event(i int) payload.Event {
	event := b.Events[i]
	if b.contextOf(i).inherited == nil {
		return event
	}

	if merged := b.members(i); merged != nil { // the driver reports any other element
		event.JSON = merged.text()
		event.Raw = event.JSON
	}
	return event
}

// Hidden returns nil unless an event has the outer members of an array. It then returns the fields that have a
// present value there, which the elements hide.
func (b *Batch) Hidden(i int) []int { return b.contextOf(i).hidden }

func (b *Batch) contextOf(i int) context {
	if b.context == nil {
		return context{}
	}
	return b.context[i]
}

// members returns an event's own and inherited members, or nil if the event is no object.
func (b *Batch) members(i int) object {
	own, inherited := parse(b.Events[i].JSON), b.contextOf(i).inherited
	if own == nil || inherited == nil {
		return own
	}

	merged := maps.Clone(inherited)
	maps.Copy(merged, own)
	return merged
}

func (b *Batch) add(event payload.Event, c context) {
	b.Events, b.context = append(b.Events, event), append(b.context, c)
	b.HasPresent = b.HasPresent || c.hidden != nil
}

// Each replaces each event with the elements of its array at a path. An element inherits the other members.
// If the elements hide present values, the other members follow as an event of their own. present may be nil.
func (b *Batch) Each(path string, present *Present) *payload.Error {
	events, cost := b.Events, 0
	*b = Batch{Batch: payload.Batch{Several: true}}

	for _, event := range events {
		document, elements, found := batch.Elements(event.JSON, path)
		if !found {
			b.Missing = "array " + path
		}
		if len(elements) == 0 { // the other members may have values
			b.add(event, context{})
			b.Size += len(event.JSON)
			continue
		}

		text := document.Outer()
		outer := parse(text)
		outer.cut(path)
		hidden := present.hidden(outer, elements)
		inherited := present.withoutValues(outer, hidden)

		for _, element := range elements {
			b.Size += len(text) + len(element)
			cost += memberCost * len(outer)
			if b.Size+cost > device.MaxExpandedReadings || len(b.Events) == maxEvents {
				return &payload.Error{Detail: tooLarge, TooLarge: true}
			}
			b.add(payload.Event{JSON: element, Raw: element}, context{inherited: inherited})
		}

		if hidden != nil {
			b.add(payload.Event{JSON: []byte("{}")}, context{outer, hidden})
		}
	}
	return nil
}

// cut removes and returns the member at a path with dots.
func (o object) cut(path string) []byte {
	value := o[path]
	delete(o, path)
	first, rest, _ := strings.Cut(path, ".")
	if inner := parse(o[first]); value == nil && inner != nil {
		value = inner.cut(rest)
		o[first] = inner.text()
	}
	return value
}
