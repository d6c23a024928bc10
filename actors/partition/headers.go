package partition

import (
	"encoding/binary"
	"slices"

	"github.com/gemello/gemello/windows/rowid"
)

// Headers of a record of the events topic (docs/internals/formats/events.md); the names
// are those of azure-iot-wire 9.4 and 9.5.
const (
	EventSource      = "iothub-message-source"
	EventSchema      = "iothub-message-schema"
	EventHub         = "hubName"
	EventDevice      = "deviceId"
	EventModule      = "moduleId"
	EventTime        = "operationTimestamp"
	EventOperation   = "opType"
	EventContentType = "content-type"
	EventEncoding    = "content-encoding"
	EventCorrelation = "correlation-id"
	EventUser        = "user-id"
	EventEnqueued    = "iothub-enqueuedtime"
	EventConnDevice  = "iothub-connection-device-id"
	EventConnModule  = "iothub-connection-module-id"
)

// HeaderNames are the names that most headers of outputs have: one byte stands
// for them while they wait for their commit. Zero is a name spelled out. The
// numbers are never stored.
var HeaderNames = [...]string{
	1:  "iothub-connection-device-id",
	2:  "iothub-connection-module-id",
	3:  "iothub-connection-auth-method",
	4:  "iothub-connection-auth-generation-id",
	5:  "iothub-enqueuedtime",
	6:  "iothub-message-source",
	7:  "iothub-creation-time-utc",
	8:  "iothub-interface-id",
	9:  "dt-dataschema",
	10: "dt-subject",
	11: "message-id",
	12: "correlation-id",
	13: "user-id",
	14: "to",
	15: "content-type",
	16: "content-encoding",
	17: "absolute-expiry-time",
	18: "output-name",
	19: "message-schema",
	20: "diagnostic-id",
	21: "diagnostic-context",
	22: "gemello-log-position",
	23: EventSchema,
	24: EventHub,
	25: EventDevice,
	26: EventModule,
	27: EventTime,
	28: EventOperation,
	29: rowid.Header,
}

// ReservedNames are the names that no application property of a device may have.
// Those that follow are properties of events, which devices may use as well.
var ReservedNames = HeaderNames[:HeaderEventSchema]

// Codes of HeaderNames.
const (
	HeaderDeviceID = 1 + iota
	HeaderModuleID
	HeaderAuthMethod
	HeaderGeneration
	HeaderEnqueued
	HeaderSource
	HeaderCreated
	HeaderInterface
	HeaderModel
	HeaderSubject
	HeaderMessageID
	HeaderCorrelationID
	HeaderUserID
	HeaderTo
	HeaderContentType
	HeaderContentEncoding
	HeaderExpiry
	HeaderOutput
	HeaderSchema
	HeaderDiagnosticID
	HeaderDiagnosticContext
	HeaderPosition
	HeaderEventSchema
	HeaderEventHub
	HeaderEventDevice
	HeaderEventModule
	HeaderEventTime
	HeaderEventOperation
	HeaderRow
)

// appendHeader appends a header with any name.
func appendHeader(dst []byte, name string, value []byte) []byte {
	return append(OpenHeader(dst, name, len(value)), value...)
}

// AppendCoded appends a header whose name has a code.
func AppendCoded(dst []byte, code byte, value string) []byte {
	dst = append(dst, code)
	dst = binary.AppendUvarint(dst, uint64(len(value)))
	return append(dst, value...)
}

// OpenHeader appends all of a header but its value of the given length.
func OpenHeader(dst []byte, name string, length int) []byte {
	dst = append(dst, 0)
	dst = binary.AppendUvarint(dst, uint64(len(name)))
	dst = append(dst, name...)
	return binary.AppendUvarint(dst, uint64(length))
}

// nextHeader reads the first of encoded headers in place and returns the others.
func nextHeader(b []byte) (Header, []byte) {
	code := b[0]
	b = b[1:]
	var h Header
	if code == 0 {
		n, size := binary.Uvarint(b)
		b = b[size:]
		h.Key, b = Text(b[:n:n]), b[n:]
	} else {
		h.Key = HeaderNames[code]
	}
	n, size := binary.Uvarint(b)
	b = b[size:]
	h.Value = b[:n:n]
	return h, b[n:]
}

// packHeaders writes encoded headers as a Kafka record has them. Their number includes more
// headers that the caller appends.
func packHeaders(dst, b []byte, more int64) []byte {
	if len(b) == 0 && more == 0 {
		return dst
	}
	at, n := len(dst), more
	dst = append(dst, 0) // the number: most are below 64 and take a byte
	for ; len(b) > 0; n++ {
		var h Header
		h, b = nextHeader(b)
		dst = append(binary.AppendVarint(dst, int64(len(h.Key))), h.Key...)
		dst = append(binary.AppendVarint(dst, int64(len(h.Value))), h.Value...)
	}
	if n < 64 {
		dst[at] = byte(2 * n)
		return dst
	}
	return slices.Replace(dst, at, at+1, binary.AppendVarint(nil, n)...)
}

// packHeader appends one header as a Kafka record has it.
func packHeader(dst []byte, name string, value []byte) []byte {
	dst = append(binary.AppendVarint(dst, int64(len(name))), name...)
	return append(binary.AppendVarint(dst, int64(len(value))), value...)
}
