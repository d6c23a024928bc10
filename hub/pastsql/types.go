package pastsql

import (
	"context"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

// Types applies the present device types to stored messages. It is safe for concurrent use.
type Types interface {
	// NewReader returns a function for one goroutine. That function reads a row as a message that has arrived at
	// the row's time, with the present type and twin of its sender. Its result is valid until its next call.
	NewReader(ctx context.Context) (func(*history.Row) (Typed, error), error)
	// Fit returns a field of the type that has read a row, and a JSON value in the form of that field. The name is
	// empty if the row has no such type or field. The error says why the value does not fit, or that the name is
	// only an input of the type's fields. The value may be nil.
	Fit(ctx context.Context, row *history.Row, field string, value []byte) (name string, fitted []byte, _ error)
	// Forget deletes the examples and twin values that rereads have kept of a device whose history is deleted.
	Forget(ctx context.Context, deviceID string) error
	// Warnings names the types that would read some messages of a snapshot of the devices in another way.
	Warnings(f history.Filter, s *history.Snapshot) []warning.Coded
	// Uses describes each type for a query. reads says which fields the query reads, including $time.
	Uses(reads func(field string) bool) []TypeUse
}

// TypeUse says how the rows of a query depend on a device type.
type TypeUse struct {
	Name string
	// Drivers has a hash of each driver, as far as the driver gives what the query reads.
	Drivers []uint32

	// Arrived has the arrival times of the messages that would give the query other values after a reread. It is
	// empty if there are none. Measured has their times of measurement, or is empty if those are not known.
	Arrived, Measured windows.Span
	Devices           []string // that have sent those messages; nil for any device
}

// Typed is what a device type makes of a message. It is zero if the sender has no type or does not exist.
type Typed struct {
	Type     string
	Fields   []string // the names of the type's fields
	Readings []byte   // for [history.Row.Readings]
	Problems []device.DriverProblem
}
