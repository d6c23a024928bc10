package redact

import (
	"encoding/hex"
	"html"
	"strconv"
	"strings"
)

// view is a text after some layers of escapes have been undone.
type view struct {
	text string
	// origin has, for each byte of text and for its end, the position in the original text.
	origin []int
}

func newView(text string) view {
	v := view{text, make([]int, len(text)+1)}
	for i := range v.origin {
		v.origin[i] = i
	}
	return v
}

// mark sets hidden for the bytes of the original text that spell one of the runs in this view.
func (v view) mark(runs map[string]bool, hidden []bool) {
	for start := range len(v.text) {
		for end := start + minLength; end <= min(start+runLength, len(v.text)); end++ {
			if runs[v.text[start:end]] {
				for i := v.origin[start]; i < v.origin[end]; i++ {
					hidden[i] = true
				}
			}
		}
	}
}

// unescaped returns the view with one more layer of escapes undone.
func (v view) unescaped() view {
	var text strings.Builder
	origin := make([]int, 0, len(v.origin))
	for i := 0; i < len(v.text); {
		plain, length := unescapeFirst(v.text[i:])
		text.WriteString(plain)
		for range len(plain) {
			origin = append(origin, v.origin[i])
		}
		i += length
	}
	return view{text.String(), append(origin, v.origin[len(v.text)])}
}

// unescapeFirst decodes the URL, JSON or HTML escape at the start of s. It returns the decoded text
// and the length of the escape, or the first byte and 1 if s does not start with an escape.
func unescapeFirst(s string) (plain string, length int) {
	const longestEntity = 12
	switch {
	case s[0] == '%' && len(s) >= 3:
		if b, err := hex.DecodeString(s[1:3]); err == nil {
			return string(b), 3
		}
	case s[0] == '\\' && len(s) >= 2:
		if r, _, rest, err := strconv.UnquoteChar(s, '"'); err == nil {
			return string(r), len(s) - len(rest)
		}
		return s[1:2], 2 // such as \/
	case s[0] == '&':
		entity := s[:strings.IndexByte(s[:min(len(s), longestEntity)], ';')+1]
		if plain := html.UnescapeString(entity); plain != entity {
			return plain, len(entity)
		}
	}
	return s[:1], 1
}
