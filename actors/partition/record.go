package partition

import (
	"unsafe"

	"github.com/gemello/gemello/sql/logrecord"
)

// Record is one record of the input partition. A core keeps no reference to
// its slices after Apply returns.
type Record = logrecord.Record

// Header is one Kafka header of a record.
type Header = logrecord.Header

// Text views bytes as a string for as long as the record lives.
func Text(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }
