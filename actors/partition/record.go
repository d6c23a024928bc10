package partition

import (
	"unsafe"

	"github.com/gemello/gemello/windows"
)

// Record is one record of the input partition. A core keeps no reference to
// its slices after Apply returns.
type Record struct {
	Offset  int64
	Arrival windows.Tick // the record's Kafka timestamp
	ByLog   bool         // the log set it, not the producer
	Plain   bool         // it was written outside a transaction, so it is no row of a pipeline
	Key     []byte
	Value   []byte
	Headers []Header

	Event int // which one it is of several in a record, from 1; 0: it is the whole record
}

// Header is one Kafka header of a record.
type Header struct {
	Key   string
	Value []byte
}

// Header returns the value of the first header of that name, or nil.
func (r *Record) Header(name string) []byte {
	for i := range r.Headers {
		if r.Headers[i].Key == name {
			return r.Headers[i].Value
		}
	}
	return nil
}

// Text views bytes as a string for as long as the record lives.
func Text(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }
