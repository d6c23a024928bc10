package rows

import (
	"bytes"
	"encoding/base64"
	"slices"
	"strconv"
	"unicode/utf8"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/sql"
)

// Sender identifies the device that sent a record. The zero Sender means that the record is not a
// device message.
//
// In the events topic and the topics of routes, a record's value is the body exactly as the device
// sent it, and the device's ID is only in a header. A table of bodies alone would be useless, so
// the row of a device message begins with the columns deviceId and EventEnqueuedUtcTime. It also
// has moduleId if a module sent the message, and MessageSource if the record is a hub event such
// as a twin change. As in a query, these columns hide members of the body that have the same
// names, so that a device cannot claim to be another device. A body that is not a JSON object is
// kept in the column body, or in bodyBase64 if the body is not UTF-8.
type Sender struct {
	device, module, enqueued, source []byte
}

// SenderOf returns the sender that the headers of a record name.
func SenderOf[Header ~struct {
	Key   string
	Value []byte
}](headers []Header) (s Sender) {
	for _, header := range headers {
		switch h := struct {
			Key   string
			Value []byte
		}(header); h.Key {
		case "iothub-connection-device-id":
			s.device = h.Value
		case "iothub-connection-module-id":
			s.module = h.Value
		case "iothub-enqueuedtime":
			s.enqueued = h.Value
		case "iothub-message-source":
			s.source = h.Value
		}
	}
	return s
}

// IsDevice reports whether the record is a device message.
func (s *Sender) IsDevice() bool { return s.device != nil }

// The names of the columns that the hub adds to a device message.
var (
	nameDevice   = []byte("deviceId")
	nameModule   = []byte("moduleId")
	nameEnqueued = []byte("EventEnqueuedUtcTime")
	nameSource   = []byte("MessageSource")
	hubNames     = [][]byte{nameDevice, nameModule, nameEnqueued, nameSource}
	nameBody     = []byte("body")
	nameBase64   = []byte("bodyBase64")
)

// MessageColumns returns the columns that every row of a device message has.
func MessageColumns() []Column {
	return []Column{{string(nameDevice), Text}, {string(nameEnqueued), Timestamp}}
}

func (s *Scanner) scanMessage(body []byte, from *Sender) {
	s.addText(nameDevice, from.device)
	if len(from.module) > 0 {
		s.addText(nameModule, from.module)
	}
	if ms, err := strconv.ParseInt(string(from.enqueued), 10, 64); err == nil {
		s.addText(nameEnqueued, []byte(windows.TickOfMillis(ms).String()))
	}
	if len(from.source) > 0 && string(from.source) != "Telemetry" {
		s.addText(nameSource, from.source)
	}
	own := len(s.members)
	err := s.json.Read(body, func(name, json, text []byte) {
		if !slices.ContainsFunc(hubNames, func(n []byte) bool { return bytes.EqualFold(n, name) }) {
			s.add(name, json, text)
		}
	})
	if err == nil {
		return
	}
	s.members = s.members[:own]
	switch {
	case len(body) == 0:
	case utf8.Valid(body) && bytes.IndexByte(body, 0) < 0: // a text column cannot hold NUL
		s.addText(nameBody, body)
	default:
		s.addText(nameBase64, base64.StdEncoding.AppendEncode(nil, body))
	}
}

func (s *Scanner) addText(name, text []byte) {
	if !utf8.Valid(text) { // any Kafka client can write a header
		text = bytes.ToValidUTF8(text, []byte("\uFFFD"))
	}
	from := len(s.made)
	s.made = sql.AppendString(s.made, text)
	s.add(name, s.made[from:len(s.made):len(s.made)], text)
}
