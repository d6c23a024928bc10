package remark

import (
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// Kind says what has happened to a record or a value. The metrics show this name.
type Kind string

// The kinds that concern a whole record or row.
const (
	Late          Kind = "late"         // adjusted or left out by on_late
	OutOfOrder    Kind = "out_of_order" // adjusted or left out by on_out_of_order
	Backlog       Kind = "backlog"      // late and adjusted, after an edge gateway has forwarded it
	Stray         Kind = "stray"        // behind the progress of the writer that a chained pipeline follows
	PastGrace     Kind = "past_grace"   // accepted, but its windows had closed
	Early         Kind = "early"        // adjusted or left out by on_early
	Ahead         Kind = "ahead"        // accepted with a time in the future
	NoTime        Kind = "no_time"
	NoKey         Kind = "no_key"     // only in alarm rules
	NewKey        Kind = "new_key"    // an actor keeps getting new keys that stay
	Repeated      Kind = "repeated"   // not after the last row that an actor has had
	LostMatch     Kind = "lost_match" // a key has exceeded a limit of MATCH_RECOGNIZE
	Unreadable    Kind = "unreadable"
	Failed        Kind = "failed"         // an expression has failed, or a row has exceeded a limit
	ActorFailed   Kind = "actor_failed"   // the call of an actor for a row or a timer has failed
	IgnoredResult Kind = "ignored_result" // an actor has returned a value instead of emitting it
	RoundedKey    Kind = "rounded_key"    // only in counts that an earlier release has stored
	OtherTopic    Kind = "other_topic"    // a field has two series, on different MQTT topics
	SameTime      Kind = "same_time"      // a field has two series, with equal times in one message
	StaleClear    Kind = "stale_clear"    // a reading has cleared an alarm whose values were newer
	OtherDevice   Kind = "other_device"   // an element of a batch has a deviceId that is not its sender's

	LeftToRepair      Kind = "left_to_repair"     // left out of the live rows, and marked for a repair
	PastRepair        Kind = "past_repair"        // older than the setting repair; Span is the record's age
	SkippedCorrection Kind = "skipped_correction" // a corrected row that a chained pipeline without repair has left out
	PresumedRevision  Kind = "presumed_revision"  // a record without a label that has the headers of a revision
)

// The kinds that concern one value of a record.
const (
	NotANumber  Kind = "not_a_number"     // an aggregate has left out a value that is not a number
	MixedText   Kind = "mixed_text"       // MIN or MAX has met text, and also numbers in any of its groups
	Mismatch    Kind = "mismatch"         // a comparison was NULL because of the types of its values
	AsText      Kind = "compared_as_text" // a number in a string was ordered as text
	Remainder   Kind = "remainder"        // an integer division has dropped a remainder
	Rounded     Kind = "rounded"          // a decimal had more digits than a float
	OutOfRange  Kind = "out_of_range"     // a time in Avro was out of range, and became NULL
	Gap         Kind = "gap"              // INCREASE has left out a step over a gap longer than HOLD
	Restart     Kind = "counter_restart"  // only in counts that an earlier release has stored
	Spike       Kind = "counter_spike"    // INCREASE has taken back what an earlier row has counted
	Implausible Kind = "implausible_step" // INCREASE has left out a step that exceeds its second argument
)

// Harmless reports whether the kind is only information, which never causes an alert.
func (k Kind) Harmless() bool { return k == LeftToRepair }

// An Event is a record or a value that was not used as it was sent. Its fields may point into the
// record, and need to be valid only while the event is reported.
type Event struct {
	Kind Kind
	// Count is the number of affected values. Zero means one. Rough says that Count is an estimate.
	Count int64
	Rough bool
	// Cause classifies the error that Text describes, if an expression has failed.
	Cause errkind.Kind
	// Text is the expression that met the value, such as "MAX(temperature)", or says what went wrong.
	Text string
	// Value is the affected value, or NULL if it is not known.
	Value windows.Value
	// Member is the path of the member that tells two series apart.
	Member string
	// Span is the length of a gap, or how late or early a record is.
	Span windows.Tick
	// Group is the tuple of the GROUP BY key, from which the device is taken. Only stages set it.
	Group []byte
	// A Tentative event is shown only if any partition has an event with the same Text that Confirms it. For
	// example, MAX leaves out text only if it also gets numbers. A confirmation counts nothing and never expires.
	Tentative, Confirms bool
	// Payload is set for an unreadable record.
	Payload []byte

	// Sender is the device or the record's key, and Arrival is the record's arrival time. The Reporter
	// fills them in where it knows them. A stage may give the time of its row instead.
	Sender  string
	Arrival windows.Tick
}

// time returns the event time of a late record, and otherwise the record's arrival or 0.
func (e *Event) time() windows.Tick {
	if e.Value.Kind() == windows.Datetime {
		return earlier(e.Value.Datetime(), e.Arrival)
	}
	return e.Arrival
}

// A Reporter receives events. A nil Reporter ignores them.
type Reporter func(Event)

// Report passes on an event.
func (r Reporter) Report(e Event) {
	if r != nil {
		r(e)
	}
}
