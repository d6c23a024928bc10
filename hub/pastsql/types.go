package pastsql

import (
	"context"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/past"
)

// Types applies the present device types to stored messages. It is safe for concurrent use.
type Types interface {
	// NewReader returns a function for one goroutine. That function reads a row as a message that has arrived at
	// the row's time, with the present type and twin of its sender. Its result is valid until its next call.
	NewReader(ctx context.Context) (func(*history.Row) (Typed, error), error)
	// Warnings names the types that would read some messages of a snapshot of the devices in another way.
	Warnings(f history.Filter, s *history.Snapshot) []warning.Coded
	// Outdated serves as [past.Options.Outdated].
	Outdated(ctx context.Context, o past.Options, f history.Filter, pipeline string, reads func(field string) bool) ([]history.Loss, error)
}

// Typed is what a device type makes of a message. It is zero if the sender has no type or does not exist.
type Typed struct {
	Type     string
	Fields   []string // the names of the type's fields
	Readings []byte   // for [history.Row.Readings]
	Problems []device.DriverProblem
}
