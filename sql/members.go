package sql

import (
	"bytes"

	"github.com/gemello/gemello/internal/jsonscan"
)

// A MemberReader splits JSON objects, such as result rows, into their members without building
// values. The zero MemberReader is ready to use.
type MemberReader struct{ json jsonText }

// Read validates a JSON object and calls visit for each member, with the member's name, its value
// as written, and its text. The text of a string has no quotes and escapes, and the text of any
// other value is the value as written. The arguments are valid until the next Read. If the object
// is invalid, Read returns a DataError, possibly after it has visited some members.
func (r *MemberReader) Read(data []byte, visit func(name, json, text []byte)) error {
	t := &r.json
	t.data, t.arena = bytes.TrimPrefix(data, []byte("\uFEFF")), t.arena[:0]
	end := r.object(t.space(0), visit)
	if end >= 0 && t.space(end) < len(t.data) {
		end = t.unexpected(t.space(end), "nothing after the object")
	}
	if end < 0 {
		fault := t.fault
		return &fault
	}
	return nil
}

func (r *MemberReader) object(i int, visit func(name, json, text []byte)) int {
	t := &r.json
	if i >= len(t.data) || t.data[i] != '{' {
		return t.unexpected(i, "'{'")
	}
	if i = t.space(i + 1); i < len(t.data) && t.data[i] == '}' {
		return i + 1
	}
	for more := true; more; {
		if i >= len(t.data) || t.data[i] != '"' {
			return t.unexpected(i, "a field name in double quotes")
		}
		var name, text []byte
		if name, i = r.text(i); i < 0 {
			return i
		}
		if i = t.colon(i); i < 0 {
			return i
		}
		begin := t.space(i)
		if begin < len(t.data) && t.data[begin] == '"' {
			text, i = r.text(begin)
		} else if i = t.skip(begin, 0); i >= 0 { // a column may hold a payload of the full depth
			text = t.data[begin:i]
		}
		if i < 0 {
			return i
		}
		visit(name, t.data[begin:i], text)
		if i, more = t.next(i, '}'); i < 0 {
			return i
		}
	}
	return i
}

// text reads the string whose opening quote is at i.
func (r *MemberReader) text(i int) (text []byte, next int) {
	t := &r.json
	end, escaped := t.stringEnd(i + 1)
	switch {
	case end < 0:
		return nil, end
	case !escaped:
		return t.data[i+1 : end], end + 1
	}
	from := len(t.arena)
	t.arena = jsonscan.AppendUnescaped(t.arena, t.data[i+1:end])
	return t.arena[from:], end + 1
}

// AppendString appends text as a JSON string. Bytes that are not UTF-8 become U+FFFD.
func AppendString(dst, text []byte) []byte { return appendQuoted(dst, aliasString(text)) }
