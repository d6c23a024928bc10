package device

import (
	"bytes"
	"encoding/json"
	"slices"

	"github.com/gemello/gemello/internal/jsonscan"
)

// MaxExpandedReadings limits the bytes of a message's readings when each of them has the shared members.
const MaxExpandedReadings = 32 << 20

const sharedPrefix = `{"shared":`

// Shared finds the members that all readings of a batch have in common, so that they can be stored once:
//
//	{"shared":{"serial":"A1"},"fields":{"tariff":2},"type":"meter"}
//	[1767348000000,{"q":3,"wh":1.0},[],3]
//
// [Readings.All] yields the object {"serial":"A1","q":3,"wh":1.0,"tariff":2}, to which the place 3 refers.
//
// Call Add for all readings, then AppendLine, and then Strip for each reading. The zero value is ready for use.
type Shared struct {
	// common has the texts of the members, and says whether each is a field. It is nil before the first reading.
	common   map[string]bool
	order    []string
	typeName string
}

// sharedLine is the stored form of [Shared].
type sharedLine struct {
	Shared json.RawMessage `json:"shared"`
	Fields json.RawMessage `json:"fields"`
	Type   string          `json:"type"`
}

// Add keeps the members that a reading has too. It ignores an error.
func (s *Shared) Add(r Reading) {
	if r.Error != nil {
		return
	}

	isFirst, kept := s.common == nil, map[string]bool{}
	for i, member := range memberTexts(r.JSON) {
		isField := r.FirstField > 0 && i+1 >= r.FirstField
		if wasField, ok := s.common[string(member)]; isFirst || (ok && wasField == isField) {
			kept[string(member)] = isField
		}
		if isFirst {
			s.order, s.typeName = append(s.order, string(member)), string(r.Type)
		}
	}
	s.common = kept
}

// AppendLine appends the line with the shared members, which must be the first line of the readings.
func (s *Shared) AppendLine(dst Readings) Readings {
	var others, fields [][]byte
	for _, member := range s.order {
		if isField, ok := s.common[member]; isField {
			fields = append(fields, []byte(member))
		} else if ok {
			others = append(others, []byte(member))
		}
	}

	dst = append(append(dst, sharedPrefix...), objectOf(others...)...)
	dst = append(append(dst, `,"fields":`...), objectOf(fields...)...)
	return append(appendString(append(dst, `,"type":`...), s.typeName), '}', '\n')
}

// Strip returns a reading without the shared members and the type.
func (s *Shared) Strip(r Reading) Reading {
	if r.Error != nil {
		return r
	}

	own := slices.DeleteFunc(memberTexts(r.JSON), func(member []byte) bool {
		_, isShared := s.common[string(member)]
		return isShared
	})
	r.JSON, r.Type = objectOf(own...), nil
	return r
}

// HasShared reports whether the readings begin with a line of shared members.
func (r Readings) HasShared() bool { return bytes.HasPrefix(r, []byte(sharedPrefix)) }

// Share returns some complete readings with their shared members stored once.
func (r Readings) Share() Readings {
	var s Shared
	for one := range r.All() {
		s.Add(one)
	}

	out := s.AppendLine(nil)
	for one := range r.All() {
		out = out.AppendReading(s.Strip(one))
	}
	return out
}

// allWithShared is [Readings.All] for readings with a line of shared members. Each object is a new slice.
func (r Readings) allWithShared(yield func(Reading) bool) {
	first, rest, _ := bytes.Cut(r, []byte("\n"))

	var line sharedLine
	isValid := json.Unmarshal(first, &line) == nil && jsonscan.Peek(line.Shared, 0) == '{' && jsonscan.Peek(line.Fields, 0) == '{'
	if !isValid {
		yield(malformedReading())
		return
	}

	typeName := []byte(line.Type)
	for text := range bytes.Lines(rest) {
		if text[0] == '{' {
			continue
		}

		one := parseReading(text)
		if one.Error == nil {
			one.JSON, one.Type = objectOf(inside(line.Shared), inside(one.JSON), inside(line.Fields)), typeName
		}
		if !yield(one) {
			return
		}
	}
}

// inside returns the text between the braces of an object.
func inside(object []byte) []byte {
	return bytes.TrimSuffix(bytes.TrimPrefix(object, []byte("{")), []byte("}"))
}

// objectOf joins the texts of members, any of which may be empty.
func objectOf(members ...[]byte) []byte {
	size := len("{}")
	for _, m := range members {
		size += len(m) + len(",")
	}

	out := append(make([]byte, 0, size), '{')
	for _, m := range members {
		if len(m) > 0 {
			out = append(append(out, m...), ',')
		}
	}
	return append(bytes.TrimSuffix(out, []byte(",")), '}')
}

// memberTexts returns the name and the value of each member of an object. If the object is not valid, its whole
// content counts as one member, so nothing is lost.
func memberTexts(object []byte) (list [][]byte) {
	for i, more := jsonscan.Enter(object, 0, '}'); more; {
		nameEnd, _ := jsonscan.String(object, i)
		end := jsonscan.Value(object, jsonscan.Colon(object, nameEnd), 0)
		if end == jsonscan.Invalid {
			return [][]byte{inside(object)}
		}

		list = append(list, object[i:end])
		i, more = jsonscan.Proceed(object, end, '}')
	}
	return list
}
