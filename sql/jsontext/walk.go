package jsontext

import "github.com/gemello/gemello/windows"

// A Visitor receives the members of an object from a [Walker], in the order of the text. A name may repeat.
// Names and strings are valid until the next walk.
type Visitor interface {
	// Member receives a member's value. A record or an array has no content. If Member returns true for a
	// record, the record's members follow, and then a call of Leave.
	Member(name string, v windows.Value) (enter bool)
	Leave()
}

// A Walker reads all members of payloads without allocating them. It accepts the same texts as a sql.Scanner,
// and gives the same values. The zero value is ready to use.
type Walker struct{ text Reader }

// Walk visits the members of a payload, and reports whether the payload is a JSON object. If it is not, the
// visitor may have received some members.
func (w *Walker) Walk(payload []byte, v Visitor) bool {
	t := &w.text
	t.Data, t.Arena = payload, t.Arena[:0]
	i := t.Space(0)
	if len(payload) > MaxPayload || i >= len(payload) || payload[i] != '{' {
		return false
	}
	i = t.walk(i, 1, v)
	return i >= 0 && t.Space(i) == len(payload)
}

// walk visits the members of the object at i.
func (t *Reader) walk(i, depth int, visitor Visitor) int {
	if t.TooDeep(i, depth) {
		return -1
	}
	if i = t.Space(i + 1); i < len(t.Data) && t.Data[i] == '}' {
		return i + 1
	}
	for more := true; more; {
		if i >= len(t.Data) || t.Data[i] != '"' {
			return -1
		}
		end, escaped := t.StringEnd(i + 1)
		if end < 0 {
			return end
		}
		name := t.Content(i+1, end, escaped)
		if i = t.Colon(end + 1); i < 0 {
			return i
		}
		if i = t.Space(i); i >= len(t.Data) {
			return -1
		}
		if i = t.walkValue(i, depth, name, visitor); i < 0 {
			return i
		}
		i, more = t.Next(i, '}')
	}
	return i
}

func (t *Reader) walkValue(i, depth int, name string, visitor Visitor) int {
	switch t.Data[i] {
	case '{':
		if !visitor.Member(name, windows.RecordOf(nil)) {
			return t.Skip(i, depth)
		}
		i = t.walk(i, depth+1, visitor)
		visitor.Leave()
		return i
	case '[':
		visitor.Member(name, windows.ArrayOf(nil))
		return t.Skip(i, depth)
	}
	var v windows.Value
	if i = t.Value(i, depth, &v); i >= 0 {
		visitor.Member(name, v)
	}
	return i
}
