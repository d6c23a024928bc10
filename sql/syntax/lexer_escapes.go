package syntax

import (
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// decoded collects the value of a text with PostgreSQL's escapes.
type decoded struct {
	text []byte
	// half is the first half of a UTF-16 surrogate pair, until the second half follows.
	half rune
	// broken says that a Unicode escape was incomplete, or stood for no character.
	broken bool
}

func (d *decoded) addByte(c byte) {
	d.broken = d.broken || d.half != 0
	d.text = append(d.text, c)
}

// codePoint adds the character whose hexadecimal digits s starts with, and returns the rest of s.
func (d *decoded) codePoint(s string, digits int) string {
	n, rest := cutDigits(s, 16, digits)
	r := rune(n)
	switch {
	case len(s)-len(rest) < digits || n > utf8.MaxRune:
		d.broken = true
	case d.half != 0:
		r, d.half = utf16.DecodeRune(d.half, r), 0
		d.broken = d.broken || r == utf8.RuneError
	case utf16.IsSurrogate(r):
		d.half = r
		return rest
	}
	d.text = utf8.AppendRune(d.text, r)
	return rest
}

// escape adds the escape of E'…' that s starts with, after its backslash, and returns the rest of s.
func (d *decoded) escape(s string) string {
	c, rest := s[0], s[1:]
	switch c {
	case 'u':
		return d.codePoint(rest, 4)
	case 'U':
		return d.codePoint(rest, 8)
	case 'b', 'f', 'n', 'r', 't':
		c = "\b\f\n\r\t"[strings.IndexByte("bfnrt", c)]
	case '0', '1', '2', '3', '4', '5', '6', '7':
		n, after := cutDigits(s, 8, 3)
		c, rest = byte(n), after
	case 'x':
		if n, after := cutDigits(rest, 16, 2); len(after) < len(rest) {
			c, rest = byte(n), after
		}
	}
	d.addByte(c)
	return rest
}

// cutDigits returns the value of up to most digits at the start of s, and the rest of s.
func cutDigits(s string, base, most int) (n int64, rest string) {
	for ; most > 0 && s != ""; most-- {
		digit, err := strconv.ParseInt(s[:1], base, 64)
		if err != nil {
			break
		}
		n, s = n*int64(base)+digit, s[1:]
	}
	return n, s
}

// token returns t with the decoded text, or an invalid token. forms names the valid Unicode escapes.
func (d *decoded) token(t Token, forms string) Token {
	t.Text = string(d.text)
	switch {
	case d.broken || d.half != 0:
		return invalid(ErrorAt(t.Pos, forms+` with the code of a character, or \\ for a backslash`, "a Unicode escape is invalid"))
	case !utf8.ValidString(t.Text) || strings.Contains(t.Text, "\x00"):
		return invalid(ErrorAt(t.Pos, `the character itself, or \\ for a backslash`, "the escapes give a zero byte, or bytes that are not UTF-8"))
	case t.Kind == TokenQuoted && t.Text == "":
		return invalid(ErrorAt(t.Pos, "a name", "the double quotes are empty"))
	}
	return t
}

// withUnicodeEscapes decodes the text of U&'…' or U&"…".
func withUnicodeEscapes(t Token) Token {
	var text decoded
	for rest := t.Text; rest != ""; {
		switch {
		case strings.HasPrefix(rest, `\\`):
			text.addByte('\\')
			rest = rest[2:]
		case strings.HasPrefix(rest, `\+`):
			rest = text.codePoint(rest[2:], 6)
		case rest[0] == '\\':
			rest = text.codePoint(rest[1:], 4)
		default:
			text.addByte(rest[0])
			rest = rest[1:]
		}
	}
	return text.token(t, `\XXXX or \+XXXXXX`)
}
