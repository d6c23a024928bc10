package jsonscan

import (
	"bytes"
	"unicode/utf8"
)

const (
	// Invalid is returned in place of an offset if the text is not JSON.
	Invalid = -1
	// MaxDepth bounds the recursion. A value that is nested more deeply counts as invalid.
	MaxDepth = 64
)

// Peek returns the byte at an offset, or 0 if there is none.
func Peek(b []byte, i int) byte {
	if uint(i) < uint(len(b)) {
		return b[i]
	}
	return 0
}

// Space passes any white space.
func Space[T string | []byte](b T, i int) int {
	for uint(i) < uint(len(b)) && b[i] <= ' ' && (b[i] == ' ' || b[i] == '\n' || b[i] == '\r' || b[i] == '\t') {
		i++
	}
	return i
}

// Enter passes the opening bracket of an array or object, and reports whether an element follows.
func Enter(b []byte, i int, closing byte) (next int, more bool) {
	if i = Space(b, i+1); Peek(b, i) == closing {
		return i + 1, false
	}
	return i, true
}

// Proceed passes what follows an element, and reports whether another element follows.
func Proceed(b []byte, i int, closing byte) (next int, more bool) {
	switch i = Space(b, i); Peek(b, i) {
	case ',':
		return Space(b, i+1), true
	case closing:
		return i + 1, false
	}
	return Invalid, false
}

// Colon passes the colon after a name, and the white space around the colon.
func Colon(b []byte, i int) int {
	if i = Space(b, i); Peek(b, i) != ':' {
		return Invalid
	}
	return Space(b, i+1)
}

// String passes a string, and reports whether the string is valid and consists of ASCII without escapes.
func String(b []byte, i int) (end int, plain bool) {
	if Peek(b, i) != '"' {
		return Invalid, false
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
			return Invalid, false
		case c == '\\':
			_, n := Unescape(b[i:])
			if n == 0 {
				return Invalid, false
			}
			i, plain = i+n-1, false
		case c >= utf8.RuneSelf:
			plain = false
		}
	}
	return Invalid, false
}

// Value passes any value. depth is the number of arrays and objects around the value.
func Value(b []byte, i, depth int) int {
	switch c := Peek(b, i); c {
	case '"':
		i, _ = String(b, i)
		return i
	case 't':
		return skipWord(b, i, "true")
	case 'f':
		return skipWord(b, i, "false")
	case 'n':
		return skipWord(b, i, "null")
	case '[', '{':
		if depth >= MaxDepth {
			return Invalid
		}
		closing := c + 2 // in ASCII, for both kinds of brackets
		i, more := Enter(b, i, closing)
		for more {
			if c == '{' {
				i, _ = String(b, i)
				i = Colon(b, i)
			}
			i, more = Proceed(b, Value(b, i, depth+1), closing)
		}
		return i
	}
	return skipNumber(b, i)
}

func skipWord(b []byte, i int, word string) int {
	if !bytes.HasPrefix(b[i:], []byte(word)) {
		return Invalid
	}
	return i + len(word)
}

func skipNumber(b []byte, i int) int {
	if Peek(b, i) == '-' {
		i++
	}
	if Peek(b, i) == '0' {
		i++
	} else {
		i = skipDigits(b, i)
	}
	if Peek(b, i) == '.' {
		i = skipDigits(b, i+1)
	}
	if Peek(b, i)|0x20 == 'e' {
		if i++; Peek(b, i) == '+' || Peek(b, i) == '-' {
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
		return Invalid
	}
	return i
}
