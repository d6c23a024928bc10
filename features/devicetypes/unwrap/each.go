package unwrap

import (
	"encoding/json"
	"maps"
	"strings"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/payload"
)

const tooLarge = "it has too many events for the members that they share; send fewer events in one message"

// Batch has the events of a message while they are unwrapped.
type Batch struct {
	payload.Batch
	// Missing names the array or the pair that an event lacks. That event stays, as many senders wrap only batches.
	Missing string
}

// Each replaces each event with the elements of its array at a path. An element inherits the other members.
func (b *Batch) Each(path string) *payload.Error {
	events := b.Events
	b.Batch = payload.Batch{Several: true}
	for _, event := range events {
		var elements []json.RawMessage
		outer := parse(event.JSON)
		if json.Unmarshal(outer.cut(path), &elements) != nil {
			b.Missing = "array " + path
		}
		if len(elements) == 0 { // the other members may have values
			b.Events, b.Size = append(b.Events, event), b.Size+len(event.JSON)
		}
		for _, element := range elements {
			if inner := parse(element); inner != nil { // the driver reports any other element
				merged := maps.Clone(outer)
				maps.Copy(merged, inner)
				element = merged.text()
			}
			b.Events, b.Size = append(b.Events, payload.Event{JSON: element, Raw: element}), b.Size+len(element)
			if len(b.Events) > sql.MaxEvents || b.Size > payload.MaxConverted {
				return &payload.Error{Detail: tooLarge}
			}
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
