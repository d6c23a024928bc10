package jsontext

import (
	"math/bits"
	"slices"
	"strconv"
	"unicode/utf8"
	"unsafe"

	"github.com/gemello/gemello/internal/jsonscan"
	"github.com/gemello/gemello/windows"
)

// MaxPayload is the longest payload that is read, in bytes.
const MaxPayload = 1 << 20

// MaxDepth is the deepest nesting of objects and arrays in a payload.
const MaxDepth = 64

// Reader reads one JSON text. Its methods take the place to read at and return
// the place after what they read, or -1 with the fault noted.
type Reader struct {
	Data  []byte
	Fault DataError
	// Arena holds the strings that had escapes.
	Arena []byte
	// Bigints counts integers outside bigint that became floats, Overflows
	// numbers outside float that became NULL (semantics 6.2, 6.6).
	Bigints, Overflows int
	// Objects, unless it is nil, has the memory for the records that Value and Record return.
	Objects *windows.ObjectPool
}

// Fail notes a fault, and returns -1.
func (t *Reader) Fail(at int, reason string) int {
	t.Fault = DataError{Reason: reason, Offset: min(at, len(t.Data))}
	return -1
}

// Unexpected is Fail for a character that cannot stand at its place.
func (t *Reader) Unexpected(at int, expected string) int {
	if at >= len(t.Data) {
		return t.Fail(at, "the JSON is incomplete; expected "+expected)
	}
	return t.Fail(at, "unexpected character in the JSON; expected "+expected)
}

// Space skips white space.
func (t *Reader) Space(i int) int { return jsonscan.Space(t.Data, i) }

// StringEnd returns the place of the quote that ends the string whose content
// begins at i, and whether it has escapes.
func (t *Reader) StringEnd(i int) (end int, escaped bool) {
	data := t.Data
	begin := i
	wide := false
	for {
		// Most strings end within two words, for which vector instructions do not pay.
		if m := NotPlain(wordAt(data, i)); m != 0 {
			i += bits.TrailingZeros64(m) >> 3
		} else if m := NotPlain(wordAt(data, i+8)); m != 0 {
			i += 8 + bits.TrailingZeros64(m)>>3
		} else {
			i += 16 + PlainPrefix(data[i+16:])
		}
		if i >= len(data) {
			return t.Fail(i, "the JSON ends inside a string"), false
		}
		switch c := data[i]; {
		case c == '"':
			if wide && !utf8.Valid(data[begin:i]) {
				return t.Fail(begin, "a string is not valid UTF-8"), false
			}
			return i, escaped
		case c < ' ':
			return t.Fail(i, "a string contains an unescaped control character"), false
		case c == '\\':
			_, n := jsonscan.Unescape(data[i:])
			if n == 0 {
				return t.badEscape(i), false
			}
			i, escaped = i+n, true
		default:
			for wide = true; i < len(data) && data[i] >= utf8.RuneSelf; {
				i++
			}
		}
	}
}

// badEscape notes what is wrong with the escape at i.
func (t *Reader) badEscape(i int) int {
	switch {
	case i+1 >= len(t.Data):
		return t.Fail(i, "the JSON ends inside a string")
	case t.Data[i+1] == 'u':
		return t.Fail(i, `\u in a string must be followed by four hexadecimal digits`)
	}
	return t.Fail(i, "a string contains an invalid escape sequence")
}

// Content returns the string between two quotes; without escapes it aliases
// the text, with escapes the arena.
func (t *Reader) Content(begin, end int, escaped bool) string {
	if begin == end {
		return ""
	}
	if !escaped {
		return unsafe.String(&t.Data[begin], end-begin)
	}
	from := len(t.Arena)
	t.Arena = jsonscan.AppendUnescaped(t.Arena, t.Data[begin:end])
	if len(t.Arena) == from {
		return ""
	}
	return unsafe.String(&t.Arena[from], len(t.Arena)-from)
}

// word checks that the text has the literal at i.
func (t *Reader) word(i int, w string) int {
	if len(t.Data)-i < len(w) || string(t.Data[i:i+len(w)]) != w {
		return t.Unexpected(i, "a value")
	}
	return i + len(w)
}

// Skip checks the value at i; depth is the number of objects and arrays
// around it.
func (t *Reader) Skip(i, depth int) int {
	if i >= len(t.Data) {
		return t.Unexpected(i, "a value")
	}
	switch c := t.Data[i]; {
	case c == '"':
		end, _ := t.StringEnd(i + 1)
		if end < 0 {
			return end
		}
		return end + 1
	case c == '-' || c-'0' <= 9:
		return t.skipNumber(i)
	case c == '{':
		return t.skipObject(i, depth+1)
	case c == '[':
		return t.skipArray(i, depth+1)
	case c == 't':
		return t.word(i, "true")
	case c == 'f':
		return t.word(i, "false")
	case c == 'n':
		return t.word(i, "null")
	}
	return t.Unexpected(i, "a value")
}

// TooDeep reports whether depth exceeds MaxDepth, and notes the fault if so.
func (t *Reader) TooDeep(i, depth int) bool {
	if depth <= MaxDepth {
		return false
	}
	t.Fail(i, "the JSON is nested more than "+strconv.Itoa(MaxDepth)+" levels deep")
	return true
}

// Colon reads the colon after a name.
func (t *Reader) Colon(i int) int {
	i = t.Space(i)
	if i >= len(t.Data) || t.Data[i] != ':' {
		return t.Unexpected(i, "':'")
	}
	return i + 1
}

// Next reads what follows a member or element: a comma (more is true) or the
// closing bracket.
func (t *Reader) Next(i int, closing byte) (at int, more bool) {
	i = t.Space(i)
	if i < len(t.Data) {
		switch t.Data[i] {
		case ',':
			return t.Space(i + 1), true
		case closing:
			return i + 1, false
		}
	}
	return t.Unexpected(i, "',' or the closing bracket"), false
}

func (t *Reader) skipObject(i, depth int) int {
	if t.TooDeep(i, depth) {
		return -1
	}
	i = t.Space(i + 1)
	if i < len(t.Data) && t.Data[i] == '}' {
		return i + 1
	}
	for more := true; more; {
		if i >= len(t.Data) || t.Data[i] != '"' {
			return t.Unexpected(i, "a field name in double quotes")
		}
		end, _ := t.StringEnd(i + 1)
		if end < 0 {
			return end
		}
		if i = t.Colon(end + 1); i < 0 {
			return i
		}
		if i = t.Skip(t.Space(i), depth); i < 0 {
			return i
		}
		if i, more = t.Next(i, '}'); i < 0 {
			return i
		}
	}
	return i
}

func (t *Reader) skipArray(i, depth int) int {
	if t.TooDeep(i, depth) {
		return -1
	}
	i = t.Space(i + 1)
	if i < len(t.Data) && t.Data[i] == ']' {
		return i + 1
	}
	for more := true; more; {
		if i = t.Skip(i, depth); i < 0 {
			return i
		}
		if i, more = t.Next(i, ']'); i < 0 {
			return i
		}
	}
	return i
}

// Value reads the value at i whole.
func (t *Reader) Value(i, depth int, v *windows.Value) int {
	if i >= len(t.Data) {
		return t.Unexpected(i, "a value")
	}
	switch c := t.Data[i]; {
	case c == '"':
		end, escaped := t.StringEnd(i + 1)
		if end < 0 {
			return end
		}
		*v = windows.StringOf(t.Content(i+1, end, escaped))
		return end + 1
	case c == '-' || c-'0' <= 9:
		return t.number(i, v)
	case c == '{':
		return t.Record(i, depth+1, v)
	case c == '[':
		return t.array(i, depth+1, v)
	case c == 't':
		*v = windows.BitOf(true)
		return t.word(i, "true")
	case c == 'f':
		*v = windows.BitOf(false)
		return t.word(i, "false")
	case c == 'n':
		*v = windows.Value{}
		return t.word(i, "null")
	}
	return t.Unexpected(i, "a value")
}

// Record reads an object; of members of one name the last wins.
func (t *Reader) Record(i, depth int, v *windows.Value) int {
	if t.TooDeep(i, depth) {
		return -1
	}
	o := t.Objects.New(0)
	*v = windows.RecordOf(o)
	i = t.Space(i + 1)
	if i < len(t.Data) && t.Data[i] == '}' {
		return i + 1
	}
	if depth == 1 { // most payloads have several fields, whereas a payload can have thousands of tiny objects
		o.Fields = slices.Grow(o.Fields, 8)
	}
	var places map[string]int // of names, once there are many
	for more := true; more; {
		if i >= len(t.Data) || t.Data[i] != '"' {
			return t.Unexpected(i, "a field name in double quotes")
		}
		end, escaped := t.StringEnd(i + 1)
		if end < 0 {
			return end
		}
		name := t.Content(i+1, end, escaped)
		if i = t.Colon(end + 1); i < 0 {
			return i
		}
		var member windows.Value
		if i = t.Value(t.Space(i), depth, &member); i < 0 {
			return i
		}
		at := -1
		if places != nil {
			if p, ok := places[name]; ok {
				at = p
			}
		} else {
			for k := range o.Fields {
				if o.Fields[k].Name == name {
					at = k
				}
			}
		}
		if at >= 0 {
			o.Fields[at].Value = member
		} else {
			o.Fields = append(o.Fields, windows.Field{Name: name, Value: member})
			const many = 16
			if places != nil {
				places[name] = len(o.Fields) - 1
			} else if len(o.Fields) == many {
				places = make(map[string]int, 4*many)
				for k := range o.Fields {
					places[o.Fields[k].Name] = k
				}
			}
		}
		if i, more = t.Next(i, '}'); i < 0 {
			return i
		}
	}
	return i
}

func (t *Reader) array(i, depth int, v *windows.Value) int {
	if t.TooDeep(i, depth) {
		return -1
	}
	elements := []windows.Value{}
	i = t.Space(i + 1)
	if i < len(t.Data) && t.Data[i] == ']' {
		*v = windows.ArrayOf(elements)
		return i + 1
	}
	for more := true; more; {
		var e windows.Value
		if i = t.Value(i, depth, &e); i < 0 {
			return i
		}
		elements = append(elements, e)
		if i, more = t.Next(i, ']'); i < 0 {
			return i
		}
	}
	*v = windows.ArrayOf(elements)
	return i
}

// Parse reads a JSON text as a payload is read, and reports whether the text is valid. The
// value refers to the text, which the caller must not change afterwards.
func Parse(text []byte) (v windows.Value, ok bool) {
	t := Reader{Data: text}
	i := t.Value(t.Space(0), 0, &v)
	return v, i >= 0 && t.Space(i) == len(text)
}
