package eventlog

import (
	"time"

	"github.com/gemello/gemello/persistence/logserver/batch"
)

// Row is a record that a term writes. It has its headers as the log keeps them: rows can be
// many, and their headers longer than they are.
type Row struct {
	Topic     string
	Partition int32 // negative: the one that Partition gives to the key
	Key       []byte
	Value     []byte
	Headers   []byte    // encoded as at the end of a Kafka record; nil: none
	Timestamp time.Time // zero: the log's time

	Offset int64 // where it is, after the commit
}

func rowOf(r *Record) Row {
	return Row{Topic: r.Topic, Partition: r.Partition, Key: r.Key, Value: r.Value, Headers: batch.AppendFields(nil, r.Headers), Timestamp: r.Timestamp}
}

// bytes is the most that the row takes in a batch.
func (r *Row) bytes() int { return len(r.Key) + len(r.Value) + len(r.Headers) + recordOverhead }

// SetHeaders gives the row some headers, in place of any others.
func (r *Row) SetHeaders(headers []Header) { r.Headers = batch.AppendFields(nil, headers) }
