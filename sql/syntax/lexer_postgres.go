package syntax

import (
	"strconv"
	"strings"
)

// maxParameters bounds the n of $n.
const maxParameters = maxNodes

// postgresToken reads a token that only PostgreSQL's dialect has, and reports whether the text starts with one.
func (l *Lexer) postgresToken(rest string) (t Token, ok bool) {
	if !l.o.Postgres {
		return t, false
	}
	t = Token{Kind: TokenSymbol, Pos: l.Pos()}
	for _, symbol := range [...]string{"[", "]", "!~*", "!~", "~*"} {
		if strings.HasPrefix(rest, symbol) {
			t.Text = symbol
			l.advance(len(symbol))
			return t, true
		}
	}
	switch {
	case len(rest) > 1 && rest[0] == '$' && isDigit(rest[1]):
		return l.parameter(rest), true
	case strings.HasPrefix(rest, "E'") || strings.HasPrefix(rest, "e'"):
		return l.escapedString(rest), true
	}
	return t, false
}

// parameter reads $n. A parameter without a value is NULL.
func (l *Lexer) parameter(rest string) Token {
	t := Token{Kind: TokenString, Pos: l.Pos(), Text: rest[:len(rest)-len(strings.TrimLeft(rest[1:], "0123456789"))], variable: &Variable{}}
	l.advance(len(t.Text))
	if t.parameter, _ = strconv.Atoi(t.Text[1:]); t.parameter < 1 || t.parameter > maxParameters {
		return invalid(ErrorAt(t.Pos, "$1 to $"+strconv.Itoa(maxParameters), "there is no parameter %s", Clip(t.Text)))
	}
	if t.parameter <= len(l.o.Parameters) {
		t.variable.Value = l.o.Parameters[t.parameter-1]
	}
	return t
}

// escapedString reads E'…', which clients write for a text with backslashes.
func (l *Lexer) escapedString(rest string) Token {
	t := Token{Kind: TokenString, Pos: l.Pos()}
	var text []byte
	for i := 2; i < len(rest); i++ {
		c := rest[i]
		switch {
		case c == '\'' && !strings.HasPrefix(rest[i+1:], "'"):
			l.advance(i + 1)
			t.Text = string(text)
			return t
		case c == '\'':
			i++
		case c == '\\' && i+1 < len(rest):
			i++
			if c = rest[i]; strings.IndexByte("nrtbf", c) >= 0 {
				c = "\n\r\t\b\f"[strings.IndexByte("nrtbf", c)]
			} else if isDigit(c) || c == 'x' || c == 'u' || c == 'U' {
				l.advance(len(rest))
				return invalid(ErrorAt(t.Pos, "the character itself", `the escape \%c is not supported`, c))
			}
		}
		text = append(text, c)
	}
	l.advance(len(rest))
	return invalid(ErrorAt(t.Pos, "a closing quote", "the string is not closed"))
}
