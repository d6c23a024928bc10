package sql

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/gemello/gemello/windows"
)

// texts3 reads three string arguments.
func (e *Env) texts3(expr fmt.Stringer, a []windows.Value) (x, y, z string, ok bool) {
	if x, ok = e.text(expr, &a[0]); !ok {
		return
	}
	if y, ok = e.text(expr, &a[1]); !ok {
		return
	}
	z, ok = e.text(expr, &a[2])
	return
}

func replace(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
	s, old, to, ok := e.texts3(expr, a)
	if !ok {
		return windows.Value{}
	}
	if old == "" {
		return windows.StringOf(s)
	}
	if grown := len(to) - len(old); grown > 0 && len(s)+strings.Count(s, old)*grown > maxString {
		return e.tooLong(expr)
	}
	return windows.StringOf(strings.ReplaceAll(s, old, to))
}

// translate replaces each character of a list by the one in the same place of
// another list, all at once: TRANSLATE('ab', 'ab', 'ba') is 'ba'. Of a
// character that the list has twice, the first place counts.
func translate(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
	s, from, to, ok := e.texts3(expr, a)
	if !ok {
		return windows.Value{}
	}
	if utf8.RuneCountInString(from) != utf8.RuneCountInString(to) {
		return e.fail(expr, a[2], "the second and third arguments must have the same number of characters")
	}
	places := map[rune]rune{}
	for _, r := range from {
		t, n := utf8.DecodeRuneInString(to)
		to = to[n:]
		if _, ok := places[r]; !ok {
			places[r] = t
		}
	}
	return e.made(expr, strings.Map(func(r rune) rune {
		if t, ok := places[r]; ok {
			return t
		}
		return r
	}, s))
}

// stuff deletes a number of characters from a place on and inserts a text
// there. A place before the first character is the first; beyond the last one
// the result is empty.
func stuff(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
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
	insert, ok := e.text(expr, &a[3])
	if !ok {
		return windows.Value{}
	}
	from := runeIndex(s, max(start, 1)-1)
	if from == len(s) {
		return windows.StringOf("")
	}
	return e.made(expr, s[:from]+insert+s[from+runeIndex(s[from:], n):])
}
