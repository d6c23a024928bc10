package sql

import (
	"fmt"
	"math"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// Lengths and places count characters (code points), from 1. LEN leaves blanks
// at the end out, and TRIM takes all white space, not blanks alone.
var textFunctions = []function{
	{name: "LEN", min: 1, max: 1, eval: text1(func(_ *Env, s string) windows.Value {
		return windows.BigintOf(int64(utf8.RuneCountInString(strings.TrimRight(s, " "))))
	})},
	{name: "UPPER", min: 1, max: 1, eval: mapText(strings.ToUpper)},
	{name: "LOWER", min: 1, max: 1, eval: mapText(strings.ToLower)},
	{name: "TRIM", min: 1, max: 1, eval: mapText(strings.TrimSpace)},
	{name: "LTRIM", min: 1, max: 1, eval: mapText(func(s string) string { return strings.TrimLeftFunc(s, unicode.IsSpace) })},
	{name: "RTRIM", min: 1, max: 1, eval: mapText(func(s string) string { return strings.TrimRightFunc(s, unicode.IsSpace) })},
	{name: "REVERSE", min: 1, max: 1, eval: mapText(reverse)},
	{name: "UNICODE", min: 1, max: 1, eval: text1(func(_ *Env, s string) windows.Value {
		if s == "" {
			return windows.Value{}
		}
		r, _ := utf8.DecodeRuneInString(s)
		return windows.BigintOf(int64(r))
	})},
	{name: "NCHAR", min: 1, max: 1, eval: func(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
		n, ok := e.whole(expr, &a[0])
		if !ok || n < 0 || n > utf8.MaxRune || !utf8.ValidRune(rune(n)) {
			return windows.Value{}
		}
		return windows.StringOf(string(rune(n)))
	}},
	{name: "CONCAT", min: 2, max: -1, nulls: true, eval: func(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
		return e.concat(expr, "", a)
	}},
	{name: "CONCAT_WS", min: 3, max: -1, nulls: true, eval: func(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
		separator := ""
		if !a[0].IsNull() {
			var ok bool
			if separator, ok = e.text(expr, &a[0]); !ok {
				return windows.Value{}
			}
		}
		return e.concat(expr, separator, a[1:])
	}},
	{name: "LEFT", min: 2, max: 2, eval: func(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
		s, n, ok := e.textAndCount(expr, a)
		if !ok {
			return windows.Value{}
		}
		return windows.StringOf(s[:runeIndex(s, n)])
	}},
	{name: "RIGHT", min: 2, max: 2, eval: func(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
		s, n, ok := e.textAndCount(expr, a)
		if !ok {
			return windows.Value{}
		}
		if n >= int64(len(s)) {
			return windows.StringOf(s)
		}
		return windows.StringOf(s[max(lastRunes(s, int(n)), 0):])
	}},
	{name: "SUBSTRING", min: 3, max: 3, eval: substring},
	{name: "REPLACE", min: 3, max: 3, eval: replace},
	{name: "TRANSLATE", min: 3, max: 3, eval: translate},
	{name: "STUFF", min: 4, max: 4, eval: stuff},
	{name: "REPLICATE", min: 2, max: 2, eval: func(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
		s, ok := e.text(expr, &a[0])
		if !ok {
			return windows.Value{}
		}
		n, ok := e.whole(expr, &a[1])
		if !ok || n < 0 {
			return windows.Value{} // CONCAT(REPLICATE('0', 4 - LEN(x)), x) relies on it
		}
		return e.repeat(expr, s, n)
	}},
	{name: "SPACE", min: 1, max: 1, eval: func(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
		n, ok := e.whole(expr, &a[0])
		if !ok || n < 0 {
			return windows.Value{}
		}
		return e.repeat(expr, " ", n)
	}},
	{name: "CHARINDEX", min: 2, max: 3, eval: charindex},
	{name: "SPLIT", min: 2, max: 2, eval: splitText},
}

func text1(f func(e *Env, s string) windows.Value) func(*Env, fmt.Stringer, []windows.Value) windows.Value {
	return func(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
		s, ok := e.text(expr, &a[0])
		if !ok {
			return windows.Value{}
		}
		return f(e, s)
	}
}

func mapText(f func(string) string) func(*Env, fmt.Stringer, []windows.Value) windows.Value {
	return func(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
		s, ok := e.text(expr, &a[0])
		if !ok {
			return windows.Value{}
		}
		return e.made(expr, f(s))
	}
}

// made returns a text that a function has made, unless it is too long.
func (e *Env) made(expr fmt.Stringer, s string) windows.Value {
	if len(s) > maxString {
		return e.tooLong(expr)
	}
	return windows.StringOf(s)
}

func reverse(s string) string {
	b := make([]byte, 0, len(s))
	for len(s) > 0 {
		_, n := utf8.DecodeLastRuneInString(s)
		b = append(b, s[len(s)-n:]...)
		s = s[:len(s)-n]
	}
	return string(b)
}

// concat joins the arguments that are not NULL.
func (e *Env) concat(expr fmt.Stringer, separator string, a []windows.Value) windows.Value {
	var b []byte
	first := true
	for i := range a {
		switch a[i].Kind() {
		case windows.Null:
			continue
		case windows.Record, windows.Array:
			return e.fail(expr, a[i], "expected a string, but the value has the type "+a[i].Kind().String())
		}
		if !first {
			b = append(b, separator...)
		}
		first = false
		if b = jsontext.AppendText(b, &a[i]); len(b) > maxString {
			return e.tooLong(expr)
		}
	}
	return windows.StringOf(string(b))
}

func (e *Env) textAndCount(expr fmt.Stringer, a []windows.Value) (string, int64, bool) {
	s, ok := e.text(expr, &a[0])
	if !ok {
		return "", 0, false
	}
	n, ok := e.whole(expr, &a[1])
	if ok && n < 0 {
		e.fail(expr, a[1], "the count must not be negative")
		ok = false
	}
	return s, n, ok
}

// runeIndex returns the byte at which the n-th character, from 0, begins.
func runeIndex(s string, n int64) int {
	if n >= int64(len(s)) {
		return len(s)
	}
	for i := range s {
		if n == 0 {
			return i
		}
		n--
	}
	return len(s)
}

// substring counts places before the first character, too: SUBSTRING('abc',
// 0, 2) is 'a'.
func substring(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
	s, ok := e.text(expr, &a[0])
	if !ok {
		return windows.Value{}
	}
	start, ok := e.whole(expr, &a[1])
	if !ok {
		return windows.Value{}
	}
	n, ok := e.whole(expr, &a[2])
	if !ok {
		return windows.Value{}
	}
	if n < 0 {
		return e.fail(expr, a[2], "the length must not be negative")
	}
	from := 0
	if start > 0 {
		from = runeIndex(s, start-1)
	} else if n += max(start, -math.MaxInt64) - 1; n < 0 {
		n = 0
	}
	return windows.StringOf(s[from : from+runeIndex(s[from:], n)])
}

func (e *Env) repeat(expr fmt.Stringer, s string, n int64) windows.Value {
	if s == "" || n == 0 {
		return windows.StringOf("")
	}
	if n > int64(maxString/len(s)) {
		return e.tooLong(expr)
	}
	if !e.spend(len(s) * int(n)) {
		return windows.Value{}
	}
	return windows.StringOf(strings.Repeat(s, int(n)))
}

func charindex(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
	what, ok := e.text(expr, &a[0])
	if !ok {
		return windows.Value{}
	}
	s, ok := e.text(expr, &a[1])
	if !ok {
		return windows.Value{}
	}
	from := 0
	if len(a) > 2 {
		start, ok := e.whole(expr, &a[2])
		if !ok {
			return windows.Value{}
		}
		from = runeIndex(s, max(start-1, 0))
	}
	at := strings.Index(s[from:], what)
	if at < 0 || what == "" {
		return windows.BigintOf(0)
	}
	return windows.BigintOf(int64(utf8.RuneCountInString(s[:from+at])) + 1)
}

// splitText returns the parts between the separators, or the characters if the separator is empty.
func splitText(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
	s, ok := e.text(expr, &a[0])
	if !ok {
		return windows.Value{}
	}
	separator, ok := e.text(expr, &a[1])
	n := strings.Count(s, separator) + 1
	if !ok || !e.spend(n*elementWork) {
		return windows.Value{}
	}
	parts := make([]windows.Value, 0, n)
	for part := range strings.SplitSeq(s, separator) {
		parts = append(parts, windows.StringOf(part))
	}
	return windows.ArrayOf(parts)
}
