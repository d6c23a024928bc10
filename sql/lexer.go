package sql

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// A lexer cuts a text into tokens.
type lexer struct {
	text   string
	at     int
	line   int
	column int
	o      *parseOptions
}

// newLexer returns a lexer at the start of a text.
func newLexer(text string, o *parseOptions) *lexer {
	return &lexer{text: text, line: 1, column: 1, o: o}
}

// pos returns the place after the last token.
func (l *lexer) pos() Pos { return Pos{l.line, l.column} }

// advance moves over n bytes of valid UTF-8.
func (l *lexer) advance(n int) {
	for _, r := range l.text[l.at : l.at+n] {
		if r == '\n' {
			l.line++
			l.column = 1
		} else {
			l.column++
		}
	}
	l.at += n
}

// space skips blanks and comments; block comments nest, as in T-SQL.
func (l *lexer) space() *Error {
	for l.at < len(l.text) {
		rest := l.text[l.at:]
		switch {
		case strings.HasPrefix(rest, "--"):
			n := strings.IndexByte(rest, '\n')
			if n < 0 {
				n = len(rest)
			}
			l.advance(n)
		case strings.HasPrefix(rest, "/*"):
			begin := l.pos()
			depth, n := 0, 0
			for {
				switch {
				case n >= len(rest):
					return errorAt(begin, "*/", "the comment is not closed")
				case strings.HasPrefix(rest[n:], "/*"):
					depth++
					n += 2
				case strings.HasPrefix(rest[n:], "*/"):
					depth--
					n += 2
				default:
					n++
				}
				if depth == 0 {
					break
				}
			}
			l.advance(n)
		default:
			r, n := utf8.DecodeRuneInString(rest)
			if !unicode.IsSpace(r) && !isInvisible(r) {
				return nil
			}
			l.advance(n)
		}
	}
	return nil
}

// next returns the next token. The text must be valid UTF-8. What is no token
// is skipped and comes as tokInvalid.
func (l *lexer) next() token {
	if err := l.space(); err != nil {
		l.advance(len(l.text) - l.at)
		return invalid(err)
	}
	t := token{pos: l.pos()}
	rest := l.text[l.at:]
	if rest == "" {
		return t
	}
	if t, ok := l.postgresToken(rest); ok {
		return t
	}
	r, size := utf8.DecodeRuneInString(rest)
	switch {
	case r == '\'':
		return l.quoted(tokString, 1, '\'', "string")
	case (r == 'N' || r == 'n') && len(rest) > 1 && rest[1] == '\'':
		return l.quoted(tokString, 2, '\'', "string")
	case r == '[':
		t := l.quoted(tokBracket, 1, ']', "name in brackets")
		if t.kind == tokBracket && t.text == "" {
			return invalid(errorAt(t.pos, "a name between [ and ]", "the brackets are empty"))
		}
		return t
	case r == '"':
		t := l.quoted(tokQuoted, 1, '"', "name in double quotes")
		if t.kind == tokQuoted && t.text == "" {
			return invalid(errorAt(t.pos, "''", "strings take single quotes, not double quotes"))
		}
		return t
	case isDigit(byte(r)) && r < utf8.RuneSelf || r == '.' && len(rest) > 1 && isDigit(rest[1]):
		return l.number(rest)
	case r == '@' && l.o.Variables != nil && nameLength(rest[1:]) > 0:
		return l.variable(rest)
	case r == '$':
		if name, ok := l.dollarName(rest); ok {
			return name
		}
	case isNameStart(r):
		n := nameLength(rest)
		t.kind, t.text = tokName, rest[:n]
		l.advance(n)
		return t
	}
	n := 1
	if len(rest) > 1 {
		switch rest[:2] {
		case "<>", "<=", ">=", "!=", "!>", "!<", "::", "||", "->":
			n = 2
		}
	}
	if strings.HasPrefix(rest, "->>") {
		n = 3
	}
	if n == 1 && !strings.ContainsRune("()+-*/%&|^~=<>,.;", r) {
		l.advance(size)
		expected := "square brackets around a name that contains this character"
		if l.o.Postgres {
			expected = "straight single quotes around a string, or straight double quotes around a name that contains this character"
		} else if strings.ContainsRune("‘’“”´`", r) {
			expected = "straight quotes around a string ('text'), or square brackets around a name ([name])"
		} else if strings.ContainsRune("°℃℉‰€£²³", r) {
			expected = "a number without its unit, or square brackets if the character is part of a name"
		}
		t = invalid(errorAt(t.pos, expected, "unexpected character %q", r))
		t.text = rest[:size] // for parser.patternSymbol
		return t
	}
	t.kind, t.text = tokSymbol, rest[:n]
	switch t.text {
	case "!=":
		t.text = "<>"
	case "!>":
		t.text = "<="
	case "!<":
		t.text = ">="
	}
	l.advance(n)
	return t
}

func invalid(err *Error) token {
	return token{kind: tokInvalid, pos: Pos{err.Line, err.Column}, err: err}
}

// nameLength returns the length of the name that s begins with.
func nameLength(s string) int {
	for i, r := range s {
		if !isNameStart(r) && !unicode.IsDigit(r) {
			return i
		}
	}
	return len(s)
}

// isInvisible reports whether a character is none that people see: web pages put them into texts
// that are copied from them.
func isInvisible(r rune) bool {
	return r == '\ufeff' || '\u200b' <= r && r <= '\u200f' || r == '\u2060'
}

func isNameStart(r rune) bool { return r == '_' || unicode.IsLetter(r) }

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// quoted reads up to the closing quote; a doubled one stands for itself.
func (l *lexer) quoted(kind tokenKind, open int, quote byte, what string) token {
	t := token{kind: kind, pos: l.pos()}
	rest := l.text[l.at:]
	var b strings.Builder
	i := open
	for {
		n := strings.IndexByte(rest[i:], quote)
		if n < 0 {
			l.advance(len(rest))
			return invalid(errorAt(t.pos, "a closing "+string(quote), "the %s is not closed", what))
		}
		b.WriteString(rest[i : i+n])
		i += n + 1
		if i == len(rest) || rest[i] != quote {
			break
		}
		b.WriteByte(quote)
		i++
	}
	t.text = b.String()
	l.advance(i)
	return t
}

func (l *lexer) number(rest string) token {
	t := token{kind: tokNumber, pos: l.pos()}
	n := 0
	digits := func() {
		for n < len(rest) && isDigit(rest[n]) {
			n++
		}
	}
	digits()
	if n < len(rest) && rest[n] == '.' {
		n++
		digits()
	}
	if n < len(rest) && (rest[n] == 'e' || rest[n] == 'E') {
		m := n
		n++
		if n < len(rest) && (rest[n] == '+' || rest[n] == '-') {
			n++
		}
		if n == len(rest) || !isDigit(rest[n]) {
			n = m
		} else {
			digits()
		}
	}
	if name := nameLength(rest[n:]); name > 0 {
		l.advance(n + name)
		return invalid(errorAt(t.pos, "a number, or ["+clip(rest[:n+name])+"] if this is a name", "%s is not a number, and a name cannot start with a digit", clip(rest[:n+name])))
	}
	t.text = rest[:n]
	l.advance(n)
	return t
}

// tokenize reads the whole text; its last token is tokEnd. An error says that
// the text can't be read at all.
func tokenize(text string, o *parseOptions) ([]token, *Error) {
	if len(text) > MaxText {
		return nil, errorAt(Pos{1, 1}, "", "the script has %d bytes, and the limit is %d; split it into several pipelines", len(text), MaxText)
	}
	l := newLexer(text, o)
	if !utf8.ValidString(text) {
		for i, r := range text {
			if r == utf8.RuneError && !strings.HasPrefix(text[i:], "\uFFFD") {
				l.advance(i)
				break
			}
		}
		return nil, errorAt(l.pos(), "", "the script is not valid UTF-8; save the file as UTF-8")
	}
	var tokens []token
	for {
		t := l.next()
		tokens = append(tokens, t)
		if t.kind == tokEnd {
			return tokens, nil
		}
		if t.kind == tokInvalid && t.err.Expected == "a closing '" {
			tokens = cutAtUnclosed(tokens)
		}
	}
}

// cutAtUnclosed places the error of a string without an end. A missing quote
// turns all strings after it inside out, so the first one that runs over the
// end of a line is taken for the culprit, and nothing after it is read.
func cutAtUnclosed(tokens []token) []token {
	last := tokens[len(tokens)-1]
	for i, t := range tokens {
		if t.kind == tokString && strings.Contains(t.text, "\n") {
			return append(tokens[:i], invalid(errorAt(t.pos, last.err.Expected, "%s", last.err.Msg)))
		}
	}
	return tokens
}
