package syntax

import (
	"strings"
	"unicode/utf8"
)

type TokenKind uint8

const (
	TokenEnd     TokenKind = iota
	TokenName              // unquoted, maybe a keyword
	TokenBracket           // [quoted name]
	TokenQuoted            // "quoted name"
	TokenString            // 'text'
	TokenNumber
	TokenSymbol
	TokenInvalid // no token: Err says why
)

type Token struct {
	Kind TokenKind
	// Text is the name or string without its quotes, the number as written,
	// or the symbol.
	Text string
	Pos  Pos
	Err  *Error
	// unclosed is the closing quote that an invalid token lacks, or 0.
	unclosed byte
	// variable is set for @name, which is a string or a number to the parser.
	variable *Variable
	// parameter is the n of $n, which is a variable, too.
	parameter int
}

// Upper returns a name in upper case for comparison with keywords, and ""
// for every other token.
func (t *Token) Upper() string {
	if t.Kind != TokenName {
		return ""
	}
	return strings.ToUpper(t.Text)
}

// Is reports whether the token is a symbol.
func (t *Token) Is(symbol string) bool { return t.Kind == TokenSymbol && t.Text == symbol }

// describe names any token but the end in an error message.
func (t *Token) describe() string {
	switch t.Kind {
	case TokenString:
		return "string '" + Clip(t.Text) + "'"
	case TokenBracket:
		return "[" + Clip(t.Text) + "]"
	case TokenQuoted:
		return `"` + Clip(t.Text) + `"`
	case TokenNumber:
		return "number " + Clip(t.Text)
	}
	return "'" + Clip(t.Text) + "'"
}

func Clip(s string) string { return ClipTo(s, 40) }

func ClipTo(s string, most int) string {
	if len(s) <= most {
		return s
	}
	cut := most
	for cut > 0 && !utf8.RuneStart(s[cut]) {
		cut--
	}
	return s[:cut] + "…"
}

// keywords can't be names unless in brackets or double quotes. Words that only mean something
// in one place (TIMESTAMP, EMIT, LIMIT, …) are not among them: devices send
// fields of those names.
var keywords = map[string]bool{
	"SELECT": true, "FROM": true, "WHERE": true, "GROUP": true, "BY": true, "HAVING": true,
	"INTO": true, "AS": true, "AND": true, "OR": true, "NOT": true, "IS": true, "NULL": true,
	"BETWEEN": true, "IN": true, "LIKE": true, "CASE": true, "WHEN": true, "THEN": true,
	"ELSE": true, "END": true, "JOIN": true, "ON": true, "UNION": true, "WITH": true, "OVER": true,
	"CREATE": true,
}

// isName reports whether a token can be a name.
func isName(t *Token) bool {
	switch t.Kind {
	case TokenBracket, TokenQuoted:
		return true
	}
	return t.Kind == TokenName && !keywords[t.Upper()]
}
