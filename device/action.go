package device

import (
	"errors"
	"time"
)

// MaxActionAge is the longest time between a row and the deadline of its action. A devices core
// relies on this limit when it forgets which rows it has applied.
const MaxActionAge = 24 * time.Hour

// HeaderInputTime is a header of a result row that leads to an action. It is present if the query
// computed the row from old input, and holds the time of that input in decimal Unix milliseconds.
// The value 0 means that the query replayed input from before the query was applied.
const HeaderInputTime = "gemello-input-time"

// HeaderIncomplete has the value "true" on a result row that may lack some of its input.
const HeaderIncomplete = "gemello-incomplete"

// HeaderCause is a header of a result row that leads to an action. It is present if queries without
// windows computed the row from a twin change event, and holds the request ID of that change.
const HeaderCause = "gemello-cause"

// Errors of actions.
var (
	ErrRepeated = errors.New("the device action that this result row requests was already applied, so the action is not repeated")
	ErrExpired  = errors.New("the row is older than the sink's maximum age")
)

// Action is what one row of a topic does to a device. The devices core applies it at most once,
// however often it is requested.
//
// For each source and device, the caller must request actions in the order of their offsets, and
// must know the outcome of an action before it requests the next.
type Action struct {
	// Kind is KindTwin, KindCommand or KindMethod. An action of KindMethod only records that the
	// caller is about to invoke the method.
	Kind string
	Ref  Ref

	// Source names the sink, the topic and the partition that the row comes from. It has no slash.
	Source string
	Offset int64 // of the row
	// Deadline is the time after which the action is refused with ErrExpired. It is at most
	// MaxActionAge after the time of the row.
	Deadline time.Time
	// Caller identifies who is about to invoke a method. A request that the same caller repeats,
	// because the reply was lost, succeeds again. It is 0 for the other kinds.
	Caller uint64

	Body    []byte     // KindTwin: see TwinChange.Body; KindMethod: the method's name
	Command NewCommand // KindCommand
	Audit   Audit
}
