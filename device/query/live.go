package query

import (
	"fmt"

	"github.com/gemello/gemello/device"
)

// EventKind is what an Event tells.
type EventKind uint8

// Kinds of events.
const (
	Added   EventKind = iota // a row that the answer did not hold
	Changed                  // a row that it held, as it is now
	Removed                  // a row that it held and holds no more
	Reset                    // all rows so far are void; those that hold are added anew
	Ready                    // the answer is complete as of now; what comes from here on are changes
	Cut                      // the last event: the answer is followed no further
)

var eventNames = [...]string{"added", "changed", "removed", "reset", "ready", "cut"}

// String returns the name of the event on the wire.
func (k EventKind) String() string { return eventNames[k] }

// Event is one step of a live query's answer.
type Event struct {
	Kind     EventKind
	Ref      device.Ref         // of a row
	Row      []byte             // JSON of Added and Changed
	Position device.LogPosition // a row's: what of its partition it reflects
	Reason   string             // of Reset and Cut
}

// CanFollow refuses queries whose answer is not a set of rows that come and go one
// by one. The error wraps device.ErrArgument.
func (q *Query) CanFollow() error {
	switch {
	case q.From == Jobs:
		return fmt.Errorf("%w: a live query must select from devices or devices.modules, not %s", device.ErrArgument, q.From)
	case q.Owner != nil:
		return fmt.Errorf("%w: a live query of modules cannot depend on the twins of their devices", device.ErrArgument)
	case q.GroupBy != nil:
		return fmt.Errorf("%w: a live query cannot use GROUP BY; remove it and group the rows in the client", device.ErrArgument)
	case q.Aggregates():
		return fmt.Errorf("%w: a live query cannot use aggregate functions; remove them and aggregate the rows in the client", device.ErrArgument)
	case q.OrderBy != nil:
		return fmt.Errorf("%w: a live query cannot use ORDER BY or TOP; remove them and sort the rows in the client, or repeat the query", device.ErrArgument)
	case q.Top > 0:
		return fmt.Errorf("%w: a live query cannot use TOP; remove it and narrow the WHERE condition instead", device.ErrArgument)
	}
	return nil
}
