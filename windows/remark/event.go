package remark

import "github.com/gemello/gemello/windows"

// Kind says what has happened to a record or a value. The admin API and the metrics show this name.
type Kind string

// The kinds that concern one value of a record.
const (
	NotANumber Kind = "not_a_number" // an aggregate has left out a value that is not a number
	Mismatch   Kind = "mismatch"     // a comparison was NULL because of the types of its values
	Remainder  Kind = "remainder"    // an integer division has dropped a remainder
	Gap        Kind = "gap"          // INCREASE has left out a step over a gap longer than HOLD
)

// An Event is a record or a value that was not used as it was sent. Its fields may point into the
// record, and need to be valid only while the event is reported.
type Event struct {
	Kind Kind
	// Count is the number of affected values. Zero means one.
	Count int64
	// Text is the expression that met the value, such as "MAX(temperature)".
	Text string
	// Value is the affected value, or NULL if it is not known.
	Value windows.Value
	// Span is the length of a gap.
	Span windows.Tick
	// Group is the tuple of the GROUP BY key, from which the device is taken. Only stages set it.
	Group []byte
}

// A Reporter receives events. A nil Reporter ignores them.
type Reporter func(Event)

// Report passes on an event.
func (r Reporter) Report(e Event) {
	if r != nil {
		r(e)
	}
}
