package history

import (
	"context"
	"errors"

	"github.com/gemello/gemello/device"
)

// Twins returns the [TwinAt] for one run of a query. devices are the IDs, in ascending order, of the devices
// whose messages the run reads; nil means all. paths are all twin columns of the query, as
// sql.Scanner.TwinPaths returns them. The twins are then right only at those paths, which saves much memory.
// With nil paths, the whole twins are right.
type Twins func(devices []string, paths [][]string) TwinAt

// TwinAt returns the binary [device.Twin] that a reading sees, or nil if its sender had no twin. Several
// goroutines may call it at once. It keeps no text of the request, and the bytes of a result never change.
type TwinAt func(ctx context.Context, r TwinRequest) ([]byte, error)

// ErrTwinUnknown is wrapped by the error of a [TwinAt] if the hub does not have that version of the twin.
var ErrTwinUnknown = errors.New("the version of a twin has expired, or is older than the twin history")

// TwinRequest describes a reading. Times are Unix milliseconds.
type TwinRequest struct {
	Sender device.Ref
	// Offset is [Row.Offset], Arrived is [Row.Time], and Imported is [PartInfo.Imported].
	Offset, Arrived, Imported int64
	// Late says that the reading came too late for the live pipeline. A late or imported reading sees the
	// twin as of EventTime, and any other reading sees the twin at its offset.
	Late      bool
	EventTime int64
}
