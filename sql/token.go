package sql

import (
	"strings"
	"unicode/utf8"
)

type tokenKind uint8

const (
	tokEnd     tokenKind = iota
	tokName              // unquoted, maybe a keyword
	tokBracket           // [quoted name]
	tokQuoted            // "quoted name"
	tokString            // 'text'
	tokNumber
	tokSymbol
	tokInvalid // no token: err says why
)

type token struct {
	kind tokenKind
	// text is the name or string without its quotes, the number as written,
	// or the symbol.
	text string
	pos  Pos
	err  *Error
	// variable is set for @name, which is a string or a number to the parser.
	variable *Variable
	// parameter is the n of $n, which is a variable, too.
	parameter int
}

// upper returns a name in upper case for comparison with keywords, and ""
// for every other token.
func (t *token) upper() string {
	if t.kind != tokName {
		return ""
	}
	return strings.ToUpper(t.text)
}

// is reports whether the token is a symbol.
func (t *token) is(symbol string) bool { return t.kind == tokSymbol && t.text == symbol }

// describe names the token in an error message.
func (t *token) describe() string {
	switch t.kind {
	case tokEnd:
		return "end of the query"
	case tokString:
		return "string '" + clip(t.text) + "'"
	case tokBracket:
		return "[" + clip(t.text) + "]"
	case tokQuoted:
		return `"` + clip(t.text) + `"`
	case tokNumber:
		return "number " + clip(t.text)
	}
	return "'" + clip(t.text) + "'"
}

func clip(s string) string { return clipTo(s, 40) }

func clipTo(s string, most int) string {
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
func isName(t *token) bool {
	switch t.kind {
	case tokBracket, tokQuoted:
		return true
	}
	return t.kind == tokName && !keywords[t.upper()]
}
