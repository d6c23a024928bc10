package logrecord

import "github.com/gemello/gemello/windows"

// Record is one record of a partition of the log.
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
