package rows

import (
	"bytes"
	"encoding/base64"
	"slices"
	"strconv"
	"unicode/utf8"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// Sender identifies the device that sent a record. The zero Sender means that the record is not a
// device message.
//
// In the events topic and the topics of routes, a record's value is the body exactly as the device
// sent it, and the device's ID is only in a header. A table of bodies alone would be useless, so
// the row of a device message begins with the columns deviceId and EventEnqueuedUtcTime. It also
// has moduleId if a module sent the message, and MessageSource if the record is a hub event such
// as a twin change. As in a query, these columns hide members of the body that have the same
// names, so that a device cannot claim to be another device. A hidden member with another value is
// kept as payload_NAME. A generic or bridged MQTT topic is in the column mqttTopic, unless the body
// has that member. A body that is not a JSON object is kept in the column body, or in bodyBase64 if
// the body is not UTF-8.
type Sender struct {
	device, module, enqueued, source, topic []byte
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
		case "topic": // the application property that mqtt.generic and bridges set
			s.topic = h.Value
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
	hubNames     = [...][]byte{nameDevice, nameModule, nameEnqueued, nameSource}
	nameTopic    = []byte("mqttTopic")
	hiddenPrefix = []byte("payload_")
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
	if s.read(body) == nil {
		s.renameHidden(own)
	} else {
		s.members = s.members[:own]
		s.addRawBody(body)
	}
	if len(from.topic) > 0 && find(s.members, nameTopic) == nil {
		s.addText(nameTopic, from.topic)
		last := len(s.members) - 1
		s.members = slices.Insert(s.members[:last], own, s.members[last])
	}
}

// renameHidden handles the members of the body that have the name of one of the hub's columns,
// which are the first own members. It removes those that repeat the hub's value, and adds a prefix
// to the others. A member that already has the resulting name makes way by getting the prefix too.
func (s *Scanner) renameHidden(own int) {
	var hidden [len(hubNames)]bool
	body := slices.DeleteFunc(s.members[own:], func(m Member) bool {
		i := hubIndex(m.Name)
		if i < 0 {
			return false
		}
		same := m.Kind == Null
		if ours := find(s.members[:own], m.Name); ours != nil {
			same = m.Kind == String && bytes.Equal(m.Text, ours.Text)
		}
		hidden[i] = hidden[i] || !same
		return same
	})
	s.members = s.members[:own+len(body)]
	if !slices.Contains(hidden[:], true) {
		return
	}
	for i := range body {
		bare := body[i].Name
		for bytes.HasPrefix(bare, hiddenPrefix) {
			bare = bare[len(hiddenPrefix):]
		}
		if h := hubIndex(bare); h >= 0 && hidden[h] {
			from := len(s.made)
			s.made = append(append(s.made, hiddenPrefix...), body[i].Name...)
			body[i].Name = slices.Clip(s.made[from:])
		}
	}
}

// hubIndex returns the position of a name in hubNames, or -1.
func hubIndex(name []byte) int {
	return slices.IndexFunc(hubNames[:], func(n []byte) bool { return bytes.EqualFold(n, name) })
}

// find returns the first member with a name, ignoring case, or nil.
func find(members []Member, name []byte) *Member {
	for i := range members {
		if bytes.EqualFold(members[i].Name, name) {
			return &members[i]
		}
	}
	return nil
}

// addRawBody adds a body that is not a JSON object.
func (s *Scanner) addRawBody(body []byte) {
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
	s.made = jsontext.AppendString(s.made, text)
	s.add(name, s.made[from:len(s.made):len(s.made)], text)
}
