package latest

import (
	"bytes"
	"strings"
	"unicode/utf8"

	"github.com/gemello/gemello/internal/jsonscan"
)

// A bare value is named after the end of its MQTT topic, so site/grid/power and site/battery/power are both
// "power". To keep both values, each such field has a hidden entry with its topic. When the field arrives on another
// topic, the old and the new value also become fields that are named like their whole topics, and the entry
// changes to severalTopics. From then on, each value of that field is stored twice.
//
// The hidden entries never cost a field its place: they do not count against MaxFields, and are only added while
// the values are small.

// severalTopics is the value of a hidden entry whose field has had several topics. A topic never has a wildcard.
const severalTopics = "#"

// SoleMember returns the name in a message such as {"power":21.5}, which is how the hub stores a bare value. It
// returns nil for any other message.
func SoleMember(message []byte) []byte {
	if !bytes.HasPrefix(message, []byte(`{"`)) {
		return nil
	}

	end, plain := jsonscan.String(message, 1)
	if !plain || jsonscan.Peek(message, end) != ':' {
		return nil
	}
	if c := jsonscan.Peek(message, end+1); c == '{' || c == '[' || jsonscan.Value(message, end+1, 1) != len(message)-1 {
		return nil
	}
	return message[2 : end-1]
}

// KeepTopicsApart follows the merge of a message with a [SoleMember] into old. It returns the new values, which
// are valid until the next call.
func (m *Merger) KeepTopicsApart(old Values, name []byte, topic string) Values {
	if !isNamedAfter(name, topic) {
		return m.out
	}

	m.pass, m.byTime, m.typed, m.lead, m.next = passFit, false, false, 0, 0
	m.path = append(append(m.path[:0], name...), endOfName)
	field := m.find()
	if field < 0 || m.out.time(field) < m.arrival-liveWithin { // a driver has renamed the value, or given it an old time
		return m.out
	}
	m.time = m.out.time(field)
	from, to := m.out.bounds(field)
	m.value = append(m.value[:0], m.out[from:to]...)

	previous, since := m.topicOf(name)
	switch {
	case previous == nil || string(previous) == topic:
		m.setTopic(name, topic)
		return m.out

	case string(previous) != severalTopics:
		// The old value is that of the other topic only if no other message has set the field since.
		if value, at := old.topLevel(name); at == since {
			m.setWhole(string(previous), value, at)
		}
	}

	m.setWhole(topic, m.value, m.time)
	m.setTopic(name, severalTopics)
	return m.out
}

// isNamedAfter reports whether a name consists of levels of a topic, and the topic is fit to be a name.
func isNamedAfter(name []byte, topic string) bool {
	isFit := len(topic) < MaxPath-1 && utf8.ValidString(topic)
	if !isFit || len(name) == 0 || topic == string(name) {
		return false
	}

	for level := range bytes.SplitSeq(name, []byte("_")) {
		if !strings.Contains(topic, string(level)) {
			return false
		}
	}
	return true
}

// topLevel returns the value and the time of the field with exactly one name, or zero values.
func (v Values) topLevel(name []byte) (text []byte, time int64) {
	for at, path := range v.all() {
		if len(path) == len(name)+1 && hasPrefix(path, name) {
			value, end := v.bounds(at)
			return v[value:end], v.time(at)
		}
	}
	return nil, 0
}

func (m *Merger) pointAtTopic(name []byte) {
	m.path = append(append(append(m.path[:0], topicPrefix), name...), endOfName)
}

// topicOf returns the value and the time of a field's hidden entry, or zero values.
func (m *Merger) topicOf(name []byte) (topic []byte, time int64) {
	m.pointAtTopic(name)
	at := m.find()
	if at < 0 {
		return nil, 0
	}

	value, end := m.out.bounds(at)
	return m.out[value:end], m.out.time(at)
}

func (m *Merger) setTopic(name []byte, topic string) {
	m.pointAtTopic(name)
	m.noRoom = false
	if m.find() >= 0 || len(m.out) < MaxBytes/2 {
		m.set([]byte(topic))
	}
}

// setWhole stores a value under its whole topic. At the limits, the copy is left out and the values are truncated.
func (m *Merger) setWhole(topic string, value []byte, time int64) {
	current := m.time
	m.path, m.time, m.noRoom = append(append(m.path[:0], topic...), endOfName), time, false
	m.set(value)
	if m.noRoom {
		putTime(m.out[4:], m.arrival)
	}
	m.time = current
}
