package partition

import (
	"encoding/base64"
	"encoding/json"
	"unicode/utf8"

	"github.com/gemello/gemello/windows"
)

// Reasons of dead-letter and late rows (docs/internals/formats/dead-letter.md).
const (
	ReasonMalformed  = "malformed"  // the payload can't be read in the pipeline's format
	ReasonTooLarge   = "too_large"  // the payload exceeds the size limit
	ReasonEmpty      = "empty"      // a record without a value
	ReasonTsInvalid  = "ts_invalid" // TIMESTAMP BY gave NULL or no datetime
	ReasonRowError   = "row_error"  // an expression failed
	ReasonRowLarge   = "row_too_large"
	ReasonControl    = "control"         // a control record of the device log that can't be applied
	ReasonCommand    = "command"         // a command that ended without being completed
	ReasonDisabled   = "device_disabled" // telemetry of a device that was disabled before it in the log
	ReasonDeleted    = "device_deleted"  // the same of an identity that was deleted
	ReasonForeign    = "device_foreign"  // a gateway forwarded a message of a device that is not its child
	ReasonLate       = "late"            // before arrival − late tolerance
	ReasonOutOfOrder = "out_of_order"    // before the watermark
	ReasonEarly      = "early"           // after arrival + early tolerance
	ReasonPastGrace  = "past_grace"      // its windows are gone
	ReasonWebhook    = "webhook"         // a message that a webhook did not take
)

// maxQuoted bounds the payload that a dead-letter or late row repeats.
const maxQuoted = 64 << 10

// Refusal is a record or row that a core put aside. Empty fields are left out
// of the row.
type Refusal struct {
	Reason    string `json:"reason"`
	Detail    string `json:"detail,omitempty"`
	Pipeline  string `json:"pipeline,omitempty"`
	Source    string `json:"source"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
	Event     int    `json:"event,omitempty"`  // of several in the record, from 1
	Events    int    `json:"events,omitempty"` // how many refused events of the record this stands for, if several

	Key     []byte `json:"-"`
	Payload []byte `json:"-"`

	Arrival   windows.Tick `json:"-"`
	EventTime windows.Tick `json:"-"`
	Timestamp windows.Tick `json:"-"`
	Watermark windows.Tick `json:"-"`
	Timed     bool         `json:"-"` // EventTime, Timestamp and Watermark hold
}

// row adds the forms that times and payload take in JSON. A payload that is not
// UTF-8 is quoted in base64; a long one is cut, and payloadSize says from what.
type refusalRow struct {
	*Refusal
	Key           string `json:"key,omitempty"`
	ArrivalTime   string `json:"arrivalTime,omitempty"`
	EventTime     string `json:"eventTime,omitempty"`
	Timestamp     string `json:"timestamp,omitempty"`
	Watermark     string `json:"watermark,omitempty"`
	Payload       string `json:"payload,omitempty"`
	PayloadBase64 string `json:"payloadBase64,omitempty"`
	PayloadSize   int    `json:"payloadSize"`
}

// Undelivered is the dead-letter row of a message that a webhook did not take.
func Undelivered(webhook, detail, source string, partition int32, offset int64, key, payload []byte) []byte {
	return Refusal{
		Reason: ReasonWebhook, Detail: webhook + ": " + detail, Source: source, Partition: partition, Offset: offset,
		Key: key, Payload: payload, Arrival: windows.Unset,
	}.Row()
}

// DeadLetter emits a refusal to a topic under the source record's key.
func DeadLetter(e *Effects, topic string, f Refusal) {
	WriteLetter(e, topic, f.Key, f.Row())
}

// WriteLetter is DeadLetter for the Row of a refusal.
func WriteLetter(e *Effects, topic string, key, text []byte) {
	n := e.Topic(topic)
	b := e.Room()
	from := len(b)
	b = append(b, key...)
	mid := len(b)
	b = append(b, text...)
	e.Done(n, b, from, mid)
}

// Row returns the refusal as JSON.
func (f Refusal) Row() []byte {
	row := refusalRow{Refusal: &f, PayloadSize: len(f.Payload)}
	if f.Arrival != windows.Unset {
		row.ArrivalTime = f.Arrival.String()
	}
	if f.Timed {
		row.EventTime, row.Timestamp = f.EventTime.String(), f.Timestamp.String()
		if f.Watermark != windows.Unset {
			row.Watermark = f.Watermark.String()
		}
	}
	quoted := f.Payload[:min(len(f.Payload), maxQuoted)]
	if utf8.Valid(quoted) {
		row.Payload = string(quoted)
	} else {
		row.PayloadBase64 = base64.StdEncoding.EncodeToString(quoted)
	}
	if utf8.Valid(f.Key) {
		row.Key = string(f.Key)
	}
	text, err := json.Marshal(&row)
	if err != nil {
		panic(err) // a struct of strings and integers
	}
	return text
}
