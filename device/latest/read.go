package latest

import (
	"bytes"
	"unicode/utf8"

	"github.com/gemello/gemello/device"
)

// maxNesting bounds the recursion. A message that is nested more deeply counts as invalid.
const maxNesting = 64

// The functions in this file take the offset at which something begins in the message. They return
// the offset after it, or invalid.
const invalid = -1

// read passes each field of a message to set, and reports whether the message is valid.
func (m *Merger) read(b []byte, p pass) bool {
	m.pass, m.path = p, m.path[:0]
	i := skipSpace(b, 0)
	if peek(b, i) == '[' {
		return m.batch(b, i) == len(b)
	}
	for peek(b, i) == '{' {
		if i = m.object(b, i, 1); i == invalid {
			return false
		}
		i = skipSpace(b, i)
	}
	return i == len(b)
}

// batch reads an array of events, and skips the elements that are not objects.
func (m *Merger) batch(b []byte, i int) int {
	i, more := enter(b, i, ']')
	for more {
		if peek(b, i) == '{' {
			i = m.object(b, i, 1)
		} else {
			i = skipValue(b, i, 1)
		}
		i, more = proceed(b, i, ']')
	}
	return i
}

// object reads an object whose members have paths of depth names.
func (m *Merger) object(b []byte, i, depth int) int {
	parent := len(m.path)
	i, more := enter(b, i, '}')
	for more {
		end, plain := skipString(b, i)
		value := skipColon(b, end)
		if value == invalid {
			return invalid
		}
		m.addName(b[i+1:end-1], plain)
		switch c := peek(b, value); {
		case len(m.path) > MaxPath || depth > MaxDepth:
			i = skipValue(b, value, depth)
			m.drop(parent)
		case c == '{':
			i = m.object(b, value, depth+1)
		case c == '"':
			if i, plain = skipString(b, value); plain {
				m.set(b[value:i])
			} else if i != invalid {
				m.set(m.clean(b[value:i]))
			}
		default:
			if i = skipValue(b, value, depth); i != invalid && c == '[' {
				m.set(m.clean(b[value:i]))
			} else if i != invalid {
				m.set(b[value:i])
			}
		}
		m.path = m.path[:parent]
		i, more = proceed(b, i, '}')
	}
	return i
}

// addName appends a name to the path. It stops early if the path gets too long.
func (m *Merger) addName(name []byte, plain bool) {
	if plain {
		m.path = append(append(m.path, name[:min(len(name), MaxPath)]...), endOfName)
		return
	}
	for len(name) > 0 && len(m.path) < MaxPath {
		r, n := utf8.DecodeRune(name)
		if r == '\\' {
			r, n = device.Unescape(string(name[:min(len(name), len(`\ud83d\ude00`))]))
		}
		m.path, name = utf8.AppendRune(m.path, r), name[n:]
	}
	m.path = append(m.path, endOfName)
}

// clean removes the white space between the tokens of a valid value, and replaces the bytes that
// are not UTF-8 with U+FFFD. It stops early if the value gets too long.
func (m *Merger) clean(text []byte) []byte {
	out, quoted := m.value[:0], false
	for len(text) > 0 && len(out) <= MaxValue {
		r, n := utf8.DecodeRune(text)
		switch {
		case r == '\\':
			out, n = append(out, text[:2]...), 2
		case r == '"':
			out, quoted = append(out, '"'), !quoted
		case quoted || r > ' ':
			out = utf8.AppendRune(out, r)
		}
		text = text[n:]
	}
	m.value = out
	return out
}

// peek returns the byte at an offset, or 0 if there is none.
func peek(b []byte, i int) byte {
	if uint(i) < uint(len(b)) {
		return b[i]
	}
	return 0
}

func skipSpace(b []byte, i int) int {
	for uint(i) < uint(len(b)) && b[i] <= ' ' && (b[i] == ' ' || b[i] == '\n' || b[i] == '\r' || b[i] == '\t') {
		i++
	}
	return i
}

// enter passes the opening bracket of an array or object, and reports whether an element follows.
func enter(b []byte, i int, closing byte) (next int, more bool) {
	if i = skipSpace(b, i+1); peek(b, i) == closing {
		return i + 1, false
	}
	return i, true
}

// proceed passes what follows an element, and reports whether another element follows.
func proceed(b []byte, i int, closing byte) (next int, more bool) {
	switch i = skipSpace(b, i); peek(b, i) {
	case ',':
		return skipSpace(b, i+1), true
	case closing:
		return i + 1, false
	}
	return invalid, false
}

func skipColon(b []byte, i int) int {
	if i = skipSpace(b, i); peek(b, i) != ':' {
		return invalid
	}
	return skipSpace(b, i+1)
}

// skipString also reports whether the string is valid and consists of ASCII without escapes.
func skipString(b []byte, i int) (end int, plain bool) {
	if peek(b, i) != '"' {
		return invalid, false
	}
	plain = true
	for i++; i < len(b); i++ {
		c := b[i]
		if c-'#' < utf8.RuneSelf-'#' && c != '\\' {
			continue
		}
		switch {
		case c == '"':
			return i + 1, plain
		case c < ' ':
			return invalid, false
		case c == '\\':
			_, n := device.Unescape(string(b[i:min(len(b), i+len(`\u0000`))]))
			if n == 0 {
				return invalid, false
			}
			i, plain = i+n-1, false
		case c >= utf8.RuneSelf:
			plain = false
		}
	}
	return invalid, false
}

func skipValue(b []byte, i, depth int) int {
	switch c := peek(b, i); c {
	case '"':
		i, _ = skipString(b, i)
		return i
	case 't':
		return skipWord(b, i, "true")
	case 'f':
		return skipWord(b, i, "false")
	case 'n':
		return skipWord(b, i, "null")
	case '[', '{':
		if depth >= maxNesting {
			return invalid
		}
		closing := c + 2 // in ASCII, for both kinds of brackets
		i, more := enter(b, i, closing)
		for more {
			if c == '{' {
				i, _ = skipString(b, i)
				i = skipColon(b, i)
			}
			i, more = proceed(b, skipValue(b, i, depth+1), closing)
		}
		return i
	}
	return skipNumber(b, i)
}

func skipWord(b []byte, i int, word string) int {
	if !bytes.HasPrefix(b[i:], []byte(word)) {
		return invalid
	}
	return i + len(word)
}

func skipNumber(b []byte, i int) int {
	if peek(b, i) == '-' {
		i++
	}
	if peek(b, i) == '0' {
		i++
	} else {
		i = skipDigits(b, i)
	}
	if peek(b, i) == '.' {
		i = skipDigits(b, i+1)
	}
	if peek(b, i)|0x20 == 'e' {
		if i++; peek(b, i) == '+' || peek(b, i) == '-' {
			i++
		}
		i = skipDigits(b, i)
	}
	return i
}

// skipDigits passes one or more digits.
func skipDigits(b []byte, from int) int {
	i := from
	for uint(i) < uint(len(b)) && b[i]-'0' <= 9 {
		i++
	}
	if i == from {
		return invalid
	}
	return i
}
