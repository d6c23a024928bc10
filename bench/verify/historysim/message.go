package historysim

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/url"
	"strings"
)

// message is what a sender has sent once. A sender never repeats a message, so a message that is
// in the history twice was doubled by the hub.
type message struct {
	seq        int
	body       string
	properties map[string]string
	// fields has the JSON text of each path in the body. It is nil if the body is not JSON.
	fields map[string]string

	// The ledger's lock guards the following fields.
	acked   bool
	stored  int64 // the ledger's clock at the acknowledgement or the first read, or 0
	arrival int64 // the time that the first read returned, in Unix milliseconds, or 0
}

// newMessage returns a message whose body differs from all other bodies of its sender.
func newMessage(seq int, random *rand.Rand) *message {
	m := &message{seq: seq}
	if random.IntN(4) == 0 {
		m.properties = map[string]string{"$.mid": fmt.Sprint("m", seq), "alert": `a&b="ü"`}
	}
	switch kind := random.IntN(100); {
	case kind < 3:
		m.body = fmt.Sprint("plain text\nnumber ", seq)
	case kind < 6:
		m.body = fmt.Sprint("\xff\x00", seq, strings.Repeat("\xfe", random.IntN(2000)))
	case kind < 9: // must not change the latest values, although it begins like JSON
		m.body = fmt.Sprintf(`{"seq":%d,"temperature":-1,`, seq)
	default:
		m.fields = newFields(seq, random)
		m.body = encodeFields(m.fields)
	}
	return m
}

func newFields(seq int, random *rand.Rand) map[string]string {
	// Each of the rare fields stays unchanged for many rounds, so newer messages do not hide its loss.
	fields := map[string]string{"seq": fmt.Sprint(seq), fmt.Sprint("rare.r", seq/10%60): fmt.Sprint(seq)}
	sometimes := func(path string, values ...string) {
		if random.IntN(3) == 0 {
			fields[path] = values[random.IntN(len(values))]
		}
	}
	number := func() string { return fmt.Sprintf("%.2f", 100*random.Float64()) }
	sometimes("temperature", number())
	sometimes("state", `"on"`, `"süß"`, "true", "null", "[1,2]")
	if random.IntN(20) == 0 {
		fields["gps"] = `"no fix"`
	} else {
		sometimes("gps.lat", number())
		sometimes("gps.lon", number())
	}
	return fields
}

// encodeFields returns the JSON object for paths that have one or two names.
func encodeFields(fields map[string]string) string {
	object := map[string]any{}
	for path, value := range fields {
		outer, inner, nested := strings.Cut(path, ".")
		if !nested {
			object[path] = json.RawMessage(value)
		} else if members, ok := object[outer].(map[string]json.RawMessage); ok {
			members[inner] = json.RawMessage(value)
		} else {
			object[outer] = map[string]json.RawMessage{inner: json.RawMessage(value)}
		}
	}
	text, _ := json.Marshal(object) // all values are valid JSON
	return string(text)
}

// bag returns the message's properties as they appear in an MQTT topic.
func (m *message) bag() string {
	values := url.Values{}
	for name, value := range m.properties {
		values.Set(name, value)
	}
	return values.Encode()
}

// field is a latest value.
type field struct {
	value   string // JSON
	arrival int64
}

// applyTo changes the latest values as the message should. A value replaces an object at its path,
// and an object replaces a value.
func (m *message) applyTo(latest map[string]field) {
	for path, value := range m.fields {
		if outer, _, nested := strings.Cut(path, "."); nested {
			delete(latest, outer)
		} else if _, known := latest[path]; !known {
			maps.DeleteFunc(latest, func(other string, _ field) bool { return strings.HasPrefix(other, path+".") })
		}
		latest[path] = field{value, m.arrival}
	}
}
