package sinks

import (
	"errors"
	"strconv"
	"time"

	"github.com/gemello/gemello/device"
)

// routedHeader is present in every message and event that a route copies to a topic.
const routedHeader = "iothub-message-source"

// CheckWriter refuses a record that no query of the hub has written, for sinks that reach devices.
// The embedded log keeps clients
// out of the topic, but a route writes with the hub's rights what a device has sent, and another log
// may let anyone write. Queries write in transactions, which ordinary producers do not use.
func CheckWriter(r *Record) error {
	for _, h := range r.Headers {
		if h.Key == routedHeader {
			return errors.New("the sink does not act on this device message, because a route copied it to the sink's topic and one device could thus control another; write the rows with a query, or apply the sink with --allow-writers")
		}
	}
	if !r.Attrs.IsTransactional() {
		return errors.New("a Kafka client wrote this row, but only the hub's queries may write to a topic that can control devices; to accept such rows, apply the sink with --allow-writers")
	}
	return nil
}

// InputTime returns the time of the input from which a query computed a row. That is the row's own
// time, unless the query noted that its input was older.
func InputTime(r *Record) time.Time {
	for _, h := range r.Headers {
		if h.Key == device.HeaderInputTime {
			if ms, err := strconv.ParseInt(string(h.Value), 10, 64); err == nil && ms < r.Timestamp.UnixMilli() {
				return time.UnixMilli(ms)
			}
		}
	}
	return r.Timestamp
}
