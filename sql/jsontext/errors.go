package jsontext

import "fmt"

// DataError says why a record can't be read at all. It goes to the
// dead-letter topic and the partition goes on.
type DataError struct {
	Reason string
	// Offset is the byte of the payload at which reading stopped.
	Offset int
}

func (e *DataError) Error() string {
	return fmt.Sprintf("cannot read the payload at byte %d: %s", e.Offset, e.Reason)
}
