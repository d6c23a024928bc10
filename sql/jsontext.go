package sql

import (
	"math/bits"
	"strconv"
	"unicode/utf8"
	"unsafe"

	"github.com/gemello/gemello/internal/jsonscan"
	"github.com/gemello/gemello/windows"
)

// MaxDepth is the deepest nesting of objects and arrays in a payload.
const MaxDepth = 64

// jsonText reads one JSON text. Its methods take the place to read at and return
// the place after what they read, or -1 with the fault noted.
type jsonText struct {
	data  []byte
	fault DataError
	// arena holds the strings that had escapes.
	arena []byte
	// bigints counts integers outside bigint that became floats, overflows
	// numbers outside float that became NULL (semantics 6.2, 6.6).
	bigints, overflows int
}

func (t *jsonText) fail(at int, reason string) int {
	t.fault = DataError{Reason: reason, Offset: min(at, len(t.data))}
	return -1
}

func (t *jsonText) unexpected(at int, expected string) int {
	if at >= len(t.data) {
		return t.fail(at, "the JSON is incomplete; expected "+expected)
	}
	return t.fail(at, "unexpected character in the JSON; expected "+expected)
}

func (t *jsonText) space(i int) int { return jsonscan.Space(t.data, i) }

// stringEnd returns the place of the quote that ends the string whose content
// begins at i, and whether it has escapes.
func (t *jsonText) stringEnd(i int) (end int, escaped bool) {
	data := t.data
	begin := i
	wide := false
	for {
		// Most strings end within two words, for which vector instructions do not pay.
		if m := notPlain(wordAt(data, i)); m != 0 {
			i += bits.TrailingZeros64(m) >> 3
		} else if m := notPlain(wordAt(data, i+8)); m != 0 {
			i += 8 + bits.TrailingZeros64(m)>>3
		} else {
			i += 16 + plainPrefix(data[i+16:])
		}
		if i >= len(data) {
			return t.fail(i, "the JSON ends inside a string"), false
		}
		switch c := data[i]; {
		case c == '"':
			if wide && !utf8.Valid(data[begin:i]) {
				return t.fail(begin, "a string is not valid UTF-8"), false
			}
			return i, escaped
		case c < ' ':
			return t.fail(i, "a string contains an unescaped control character"), false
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
func (t *jsonText) badEscape(i int) int {
	switch {
	case i+1 >= len(t.data):
		return t.fail(i, "the JSON ends inside a string")
	case t.data[i+1] == 'u':
		return t.fail(i, `\u in a string must be followed by four hexadecimal digits`)
	}
	return t.fail(i, "a string contains an invalid escape sequence")
}

// content returns the string between two quotes; without escapes it aliases
// the text, with escapes the arena.
func (t *jsonText) content(begin, end int, escaped bool) string {
	if begin == end {
		return ""
	}
	if !escaped {
		return unsafe.String(&t.data[begin], end-begin)
	}
	from := len(t.arena)
	t.arena = jsonscan.AppendUnescaped(t.arena, t.data[begin:end])
	if len(t.arena) == from {
		return ""
	}
	return unsafe.String(&t.arena[from], len(t.arena)-from)
}

// word checks that the text has the literal at i.
func (t *jsonText) word(i int, w string) int {
	if len(t.data)-i < len(w) || string(t.data[i:i+len(w)]) != w {
		return t.unexpected(i, "a value")
	}
	return i + len(w)
}

// skip checks the value at i; depth is the number of objects and arrays
// around it.
func (t *jsonText) skip(i, depth int) int {
	if i >= len(t.data) {
		return t.unexpected(i, "a value")
	}
	switch c := t.data[i]; {
	case c == '"':
		end, _ := t.stringEnd(i + 1)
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
	return t.unexpected(i, "a value")
}

func (t *jsonText) tooDeep(i, depth int) bool {
	if depth <= MaxDepth {
		return false
	}
	t.fail(i, "the JSON is nested more than "+strconv.Itoa(MaxDepth)+" levels deep")
	return true
}

// colon reads the colon after a name.
func (t *jsonText) colon(i int) int {
	i = t.space(i)
	if i >= len(t.data) || t.data[i] != ':' {
		return t.unexpected(i, "':'")
	}
	return i + 1
}

// next reads what follows a member or element: a comma (more is true) or the
// closing bracket.
func (t *jsonText) next(i int, closing byte) (at int, more bool) {
	i = t.space(i)
	if i < len(t.data) {
		switch t.data[i] {
		case ',':
			return t.space(i + 1), true
		case closing:
			return i + 1, false
		}
	}
	return t.unexpected(i, "',' or the closing bracket"), false
}

func (t *jsonText) skipObject(i, depth int) int {
	if t.tooDeep(i, depth) {
		return -1
	}
	i = t.space(i + 1)
	if i < len(t.data) && t.data[i] == '}' {
		return i + 1
	}
	for more := true; more; {
		if i >= len(t.data) || t.data[i] != '"' {
			return t.unexpected(i, "a field name in double quotes")
		}
		end, _ := t.stringEnd(i + 1)
		if end < 0 {
			return end
		}
		if i = t.colon(end + 1); i < 0 {
			return i
		}
		if i = t.skip(t.space(i), depth); i < 0 {
			return i
		}
		if i, more = t.next(i, '}'); i < 0 {
			return i
		}
	}
	return i
}

func (t *jsonText) skipArray(i, depth int) int {
	if t.tooDeep(i, depth) {
		return -1
	}
	i = t.space(i + 1)
	if i < len(t.data) && t.data[i] == ']' {
		return i + 1
	}
	for more := true; more; {
		if i = t.skip(i, depth); i < 0 {
			return i
		}
		if i, more = t.next(i, ']'); i < 0 {
			return i
		}
	}
	return i
}

// value reads the value at i whole.
func (t *jsonText) value(i, depth int, v *windows.Value) int {
	if i >= len(t.data) {
		return t.unexpected(i, "a value")
	}
	switch c := t.data[i]; {
	case c == '"':
		end, escaped := t.stringEnd(i + 1)
		if end < 0 {
			return end
		}
		*v = windows.StringOf(t.content(i+1, end, escaped))
		return end + 1
	case c == '-' || c-'0' <= 9:
		return t.number(i, v)
	case c == '{':
		return t.record(i, depth+1, v)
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
	return t.unexpected(i, "a value")
}

// record reads an object; of members of one name the last wins.
func (t *jsonText) record(i, depth int, v *windows.Value) int {
	if t.tooDeep(i, depth) {
		return -1
	}
	o := &windows.Object{}
	*v = windows.RecordOf(o)
	i = t.space(i + 1)
	if i < len(t.data) && t.data[i] == '}' {
		return i + 1
	}
	var places map[string]int // of names, once there are many
	for more := true; more; {
		if i >= len(t.data) || t.data[i] != '"' {
			return t.unexpected(i, "a field name in double quotes")
		}
		end, escaped := t.stringEnd(i + 1)
		if end < 0 {
			return end
		}
		name := t.content(i+1, end, escaped)
		if i = t.colon(end + 1); i < 0 {
			return i
		}
		var member windows.Value
		if i = t.value(t.space(i), depth, &member); i < 0 {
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
		if i, more = t.next(i, '}'); i < 0 {
			return i
		}
	}
	return i
}

func (t *jsonText) array(i, depth int, v *windows.Value) int {
	if t.tooDeep(i, depth) {
		return -1
	}
	elements := []windows.Value{}
	i = t.space(i + 1)
	if i < len(t.data) && t.data[i] == ']' {
		*v = windows.ArrayOf(elements)
		return i + 1
	}
	for more := true; more; {
		var e windows.Value
		if i = t.value(i, depth, &e); i < 0 {
			return i
		}
		elements = append(elements, e)
		if i, more = t.next(i, ']'); i < 0 {
			return i
		}
	}
	*v = windows.ArrayOf(elements)
	return i
}

// aliasString makes a string of bytes that nobody changes.
func aliasString(b []byte) string {
	if len(b) == 0 {
		return ""
	}
	return unsafe.String(&b[0], len(b))
}
