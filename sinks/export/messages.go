package export

import (
	"strconv"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
)

// messageHeaders returns the headers that a record of the device log would have on the built-in
// endpoint, so that both give the same row. It reports false if the record is not a device message.
func messageHeaders(r *eventlog.Record) (headers []eventlog.Header, ok bool) {
	add := func(key string, value []byte) { headers = append(headers, eventlog.Header{Key: key, Value: value}) }
	for _, h := range r.Headers {
		switch h.Key {
		case device.HeaderKind:
			if len(h.Value) > 0 && string(h.Value) != device.KindTelemetry {
				return nil, false
			}
		case device.HeaderModule:
			add("iothub-connection-module-id", h.Value)
		case device.HeaderBag:
			for name, value := range device.Bag(h.Value).EachApplicationProperty {
				if !strings.HasPrefix(name, "iothub-") { // a device must not forge the hub's headers
					add(name, []byte(value))
				}
			}
		}
	}
	add("iothub-connection-device-id", r.Key)
	add("iothub-enqueuedtime", strconv.AppendInt(nil, r.Timestamp.UnixMilli(), 10))
	add("iothub-message-source", []byte("Telemetry"))
	return headers, true
}
