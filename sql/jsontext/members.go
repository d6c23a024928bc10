package jsontext

import (
	"bytes"

	"github.com/gemello/gemello/internal/jsonscan"
)

// A MemberReader splits JSON objects, such as result rows, into their members without building
// values. The zero MemberReader is ready to use.
type MemberReader struct{ json Reader }

// Read validates a JSON object and calls visit for each member, with the member's name, its value
// as written, and its text. The text of a string has no quotes and escapes, and the text of any
// other value is the value as written. The arguments are valid until the next Read. If the object
// is invalid, Read returns a DataError, possibly after it has visited some members.
func (r *MemberReader) Read(data []byte, visit func(name, json, text []byte)) error {
	t := &r.json
	t.Data, t.Arena = bytes.TrimPrefix(data, []byte("\uFEFF")), t.Arena[:0]
	end := r.object(t.Space(0), visit)
	if end >= 0 && t.Space(end) < len(t.Data) {
		end = t.Unexpected(t.Space(end), "nothing after the object")
	}
	if end < 0 {
		fault := t.Fault
		return &fault
	}
	return nil
}

func (r *MemberReader) object(i int, visit func(name, json, text []byte)) int {
	t := &r.json
	if i >= len(t.Data) || t.Data[i] != '{' {
		return t.Unexpected(i, "'{'")
	}
	if i = t.Space(i + 1); i < len(t.Data) && t.Data[i] == '}' {
		return i + 1
	}
	for more := true; more; {
		if i >= len(t.Data) || t.Data[i] != '"' {
			return t.Unexpected(i, "a field name in double quotes")
		}
		var name, text []byte
		if name, i = r.text(i); i < 0 {
			return i
		}
		if i = t.Colon(i); i < 0 {
			return i
		}
		begin := t.Space(i)
		if begin < len(t.Data) && t.Data[begin] == '"' {
			text, i = r.text(begin)
		} else if i = t.Skip(begin, 0); i >= 0 { // a column may hold a payload of the full depth
			text = t.Data[begin:i]
		}
		if i < 0 {
			return i
		}
		visit(name, t.Data[begin:i], text)
		if i, more = t.Next(i, '}'); i < 0 {
			return i
		}
	}
	return i
}

// text reads the string whose opening quote is at i.
func (r *MemberReader) text(i int) (text []byte, next int) {
	t := &r.json
	end, escaped := t.StringEnd(i + 1)
	switch {
	case end < 0:
		return nil, end
	case !escaped:
		return t.Data[i+1 : end], end + 1
	}
	from := len(t.Arena)
	t.Arena = jsonscan.AppendUnescaped(t.Arena, t.Data[i+1:end])
	return t.Arena[from:], end + 1
}
