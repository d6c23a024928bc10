package sql

import (
	"bytes"
	"strconv"
)

// MaxEvents bounds the events of one payload.
const MaxEvents = 10_000

// EventOffset combines the offset of a record and the number of one of its events into a number that
// orders all events of the partition. A driver can make more than MaxEvents readings of a message. Those
// share the last number, and so keep the order of their arrival.
func EventOffset(offset int64, event int) int64 {
	return offset*(MaxEvents+1) + int64(min(event, MaxEvents))
}

// Events divides a payload that Scan can't read as one object into the texts of
// several events: the elements of an array, or lines of which the first or the last
// is an object of its own. Each is for Scan to read, which may refuse one and take
// the others; a text cut off in the middle of a message costs one event alone. It
// reports false for a payload that is neither. An error is a *jsontext.DataError: the array
// is no JSON text or has no object in it, or there are more than MaxEvents. What it
// returns aliases the payload and is valid until the next call.
func (s *Scanner) Events(payload []byte) (events [][]byte, several bool, err error) {
	s.json.Data = payload
	s.events = s.events[:0]
	i, ok := s.json.Space(0), false
	switch {
	case i < len(payload) && payload[i] == '[':
		ok = s.elements(i)
	case s.areLines(payload):
		ok = s.lines(payload)
	default:
		return nil, false, nil
	}
	if !ok {
		fault := s.json.Fault
		return nil, false, &fault
	}
	return s.events, true, nil
}

// elements notes the elements of the array at i.
func (s *Scanner) elements(i int) bool {
	i = s.json.Space(i + 1)
	if more := i >= len(s.json.Data) || s.json.Data[i] != ']'; more {
		objects := false
		for more {
			from := i
			if i = s.json.Skip(i, 1); i < 0 || !s.event(s.json.Data[from:i], from) {
				return false
			}
			objects = objects || s.json.Data[from] == '{'
			if i, more = s.json.Next(i, ']'); i < 0 {
				return false
			}
		}
		if !objects {
			s.json.Fail(0, "the payload is an array that contains no JSON object")
			return false
		}
	} else {
		i++
	}
	if i = s.json.Space(i); i < len(s.json.Data) {
		s.json.Fail(i, "unexpected text after the JSON array")
		return false
	}
	return true
}

// areLines reports whether a text has several lines with an object of its own in
// the first or the last. An object written over several lines has it in neither.
func (s *Scanner) areLines(text []byte) bool {
	first, rest, several := bytes.Cut(bytes.TrimSpace(text), []byte("\n"))
	return several && (s.isObject(first) || s.isObject(rest[bytes.LastIndexByte(rest, '\n')+1:]))
}

// lines notes the lines that are not blank.
func (s *Scanner) lines(text []byte) bool {
	s.json.Data = text
	at := 0
	for line := range bytes.Lines(text) {
		if trimmed := bytes.TrimSpace(line); len(trimmed) > 0 && !s.event(trimmed, at) {
			return false
		}
		at += len(line)
	}
	return true
}

// isObject reports whether a text is one JSON object.
func (s *Scanner) isObject(text []byte) bool {
	s.json.Data = text
	i := s.json.Space(0)
	if i == len(text) || text[i] != '{' {
		return false
	}
	i = s.json.Skip(i, 0)
	return i >= 0 && s.json.Space(i) == len(text)
}

func (s *Scanner) event(text []byte, at int) bool {
	if len(s.events) == MaxEvents {
		s.json.Fail(at, "the payload has more than "+strconv.Itoa(MaxEvents)+" events; send them in several messages")
		return false
	}
	s.events = append(s.events, text)
	return true
}
