package mapping

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/gemello/gemello/ingest"
)

const (
	// deviceIDName is the placeholder that names the device.
	deviceIDName = "deviceId"
	// deviceIDLevels is the form of that placeholder that matches one or more levels.
	deviceIDLevels = "{" + deviceIDName + "...}"
)

// Template says which topics are telemetry and where a topic names the device.
// Its levels are those of an MQTT topic filter, with the wildcards + and # as
// MQTT 5.0 section 4.7 has them, and placeholders {name}, each of which stands
// for one level that is not empty. {deviceId} names the device; the others become
// properties of the message. {deviceId...} can take the place of {deviceId}, and
// stands for all levels between those before and after it. The zero Template
// matches nothing.
type Template struct {
	levels []level
	rest   bool // ends in #
}

type level struct {
	kind   levelKind
	text   string // of a literal, or the name of a placeholder
	inName bool   // the placeholder is a part of a sensor's name
}

type levelKind uint8

const (
	literal levelKind = iota
	wildcard
	placeholder
	span // {deviceId...}
)

// ParseTemplate reads a template; the error says what to write instead.
func ParseTemplate(s string) (Template, error) {
	t, named, err := parseTemplate(s)
	if err == nil && !named {
		return Template{}, fmt.Errorf("topic template %q has no {deviceId}; write {deviceId} at the level that contains the device ID", s)
	}
	return t, err
}

// parseTemplate reads a template that may lack {deviceId}, and reports whether it has that placeholder.
func parseTemplate(s string) (t Template, named bool, err error) {
	var names []string
	if len(s) > 65535 {
		return Template{}, false, fmt.Errorf("topic template has %d bytes; MQTT allows 65535", len(s))
	}
	if strings.HasPrefix(s, "$share/") {
		return Template{}, false, fmt.Errorf("topic template %q must not start with $share/; set the shared subscription's name in the bridge's 'group' setting", s)
	}
	if strings.ContainsRune(s, 0) {
		return Template{}, false, fmt.Errorf("topic template %q has a NUL character", s)
	}
	levels := strings.Split(s, "/")
	for i, text := range levels {
		switch {
		case text == "#":
			if i != len(levels)-1 {
				return Template{}, false, fmt.Errorf("topic template %q: # is allowed as the last level only", s)
			}
			t.rest = true
		case text == "+":
			t.levels = append(t.levels, level{kind: wildcard})
		case len(text) > 1 && text[0] == '{' && text[len(text)-1] == '}':
			name, kind := text[1:len(text)-1], placeholder
			if text == deviceIDLevels {
				name, kind = deviceIDName, span
			}
			if !placeholderName.MatchString(name) {
				return Template{}, false, fmt.Errorf("topic template %q: invalid placeholder %s; a name must start with a letter and contain only letters, digits, - and _", s, text)
			}
			if slices.Contains(names, name) {
				return Template{}, false, fmt.Errorf("topic template %q contains %s twice; replace one with +", s, text)
			}
			names = append(names, name)
			t.levels = append(t.levels, level{kind, name, name == deviceIDName})
		case strings.ContainsAny(text, "+#{}"):
			return Template{}, false, fmt.Errorf("topic template %q: level %q mixes text with + # { or }; a wildcard or placeholder must be a whole level", s, text)
		default:
			t.levels = append(t.levels, level{kind: literal, text: text})
		}
	}
	if t.rest && slices.Contains(levels, deviceIDLevels) {
		return Template{}, false, fmt.Errorf("topic template %q contains both %s and #, so the end of the device's name is ambiguous; remove one of them", s, deviceIDLevels)
	}
	return t, slices.Contains(names, deviceIDName), nil
}

var placeholderName = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_-]*$`)

// addToName makes a placeholder a part of the name. It reports false if the template has no such placeholder.
func (t Template) addToName(name string) bool {
	i := slices.IndexFunc(t.levels, func(l level) bool { return l.text == name && (l.kind == placeholder || l.kind == span) })
	if i >= 0 {
		t.levels[i].inName = true
	}
	return i >= 0
}

// Filter is the topic filter that admits all topics of the template.
func (t Template) Filter() string {
	parts := make([]string, 0, len(t.levels)+1)
	for _, l := range t.levels {
		switch l.kind {
		case literal:
			parts = append(parts, l.text)
		case span:
			return strings.Join(append(parts, "+", "#"), "/")
		default:
			parts = append(parts, "+")
		}
	}
	if t.rest {
		parts = append(parts, "#")
	}
	return strings.Join(parts, "/")
}

// Match is what a template finds in a topic.
type Match struct {
	Name       string            // of the device; it may not be a valid device ID
	Properties []ingest.Property // the other placeholders, in the order of the template

	// The offsets in the topic of the last placeholder that is a part of the name, or zeros.
	nameStart, nameEnd int
}

// Match takes a topic apart. It reports false if the topic does not fit the template.
func (t Template) Match(topic string) (Match, bool) {
	if strings.HasPrefix(topic, "$") && (len(t.levels) == 0 || t.levels[0].kind != literal) {
		return Match{}, false // MQTT-4.7.2-1: a wildcard doesn't match topics such as $SYS
	}
	var m Match
	more, length := true, len(topic)
	for i, l := range t.levels {
		if !more {
			return Match{}, false
		}
		text, start := "", length-len(topic)
		if l.kind == span {
			text, topic, more = cutBeforeLast(topic, len(t.levels)-1-i)
		} else {
			text, topic, more = strings.Cut(topic, "/")
		}
		named := l.kind == placeholder || l.kind == span
		switch {
		case l.kind == literal && text != l.text, named && text == "":
			return Match{}, false
		case named && l.text == deviceIDName:
			m.Name = text
		case named:
			m.Properties = append(m.Properties, ingest.Property{Key: l.text, Value: text})
		}
		if l.inName {
			m.nameStart, m.nameEnd = start, start+len(text)
		}
	}
	if more && !t.rest {
		return Match{}, false
	}
	return m, true
}

// cutBeforeLast splits a topic before its last n levels. If n is 0 or the topic has no more than n
// levels, it returns the whole topic and false.
func cutBeforeLast(topic string, n int) (before, after string, found bool) {
	at := len(topic)
	for range n {
		if at = strings.LastIndexByte(topic[:at], '/'); at < 0 {
			return topic, "", false
		}
	}
	if n == 0 {
		return topic, "", false
	}
	return topic[:at], topic[at+1:], true
}
