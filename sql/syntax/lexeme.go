package syntax

import (
	"iter"
	"strconv"
	"strings"
	"unicode/utf8"
)

// A Lexeme is a token with its spelling, for code that reads statements which the parser does not know.
type Lexeme struct {
	Token
	// Written is the token as the text has it, with any quotes. Start is its offset in bytes.
	Written string
	Start   int
}

// PostgresLexemes returns the tokens of a text in PostgreSQL's dialect, however long the text is. An open quote
// or comment becomes an invalid token that extends to the end.
func PostgresLexemes(text string) iter.Seq[Lexeme] {
	return func(yield func(Lexeme) bool) {
		l := NewLexer(text, &Options{Postgres: true})
		for t := l.Next(); t.Kind != TokenEnd; t = l.Next() {
			if !yield(Lexeme{t, text[l.start:l.at], l.start}) {
				return
			}
		}
	}
}

// End returns the offset after the lexeme.
func (x Lexeme) End() int { return x.Start + len(x.Written) }

// Spells reports whether the lexeme is a certain symbol, or a certain word in any case and without quotes.
func (x Lexeme) Spells(word string) bool { return EqualNames(x.Written, word) }

// IsString reports whether the lexeme is a string in any kind of quotes. A parameter is not.
func (x Lexeme) IsString() bool { return x.Kind == TokenString && x.parameter == 0 }

// IsBare reports whether the lexeme is a name without quotes, a number, or a part of a word that a query
// cannot have, such as 5s or $user.
func (x Lexeme) IsBare() bool {
	if x.Kind != TokenInvalid {
		return x.Kind == TokenName || x.Kind == TokenNumber
	}
	first := x.Written[0]
	return isDigit(first) || first == '.' || first >= utf8.RuneSelf || x.Written == "$"
}

// Parameter returns the n of $n, even if a query cannot have that many parameters, and 0 for any other lexeme.
func (x Lexeme) Parameter() int {
	digits, ok := strings.CutPrefix(x.Written, "$")
	if !ok {
		return 0
	}
	n, _ := strconv.ParseUint(digits, 10, 31)
	return int(n)
}
