package history

import (
	"context"

	"github.com/gemello/gemello/windows"
)

// Reread returns the readings that a row should have, or row.Readings to keep them. The row has all columns, and
// recorded is the result of [Imports.Recorded]. The readings must stay valid until the next call.
type Reread func(row *Row, recorded int64) ([]byte, error)

// Overlay corrects the rows that are read from the log, whose records never change. It returns a function that
// repeats what the rereads so far have done to the rows with some arrival times, or nil if no reread has covered
// those times. Each scan of the log calls the overlay, on any node, and uses the result in one goroutine. The
// overlay must not wait for the log.
type Overlay func(ctx context.Context, arrived windows.Span) (Reread, error)

// Before returns a function that corrects a row of the log, and then calls visit. read may be nil.
func (read Reread) Before(visit func(*Row) error) func(*Row) error {
	if read == nil {
		return visit
	}
	return func(row *Row) (err error) {
		row.Readings, err = read(row, row.Time)
		if err != nil {
			return err
		}
		return visit(row)
	}
}
