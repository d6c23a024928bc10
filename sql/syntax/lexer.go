package syntax

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// A Lexer cuts a text into tokens.
type Lexer struct {
	text   string
	at     int
	start  int // of the last token
	line   int
	column int
	o      *Options
}

// NewLexer returns a lexer at the start of a text.
func NewLexer(text string, o *Options) *Lexer {
	return &Lexer{text: text, line: 1, column: 1, o: o}
}

// Pos returns the place after the last token.
func (l *Lexer) Pos() Pos { return Pos{l.line, l.column} }

// advance moves over n bytes of valid UTF-8.
func (l *Lexer) advance(n int) {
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
func (l *Lexer) space() *Error {
	for l.at < len(l.text) {
		rest := l.text[l.at:]
		switch {
		case strings.HasPrefix(rest, "--"):
			l.advance(l.lineLength(rest))
		case strings.HasPrefix(rest, "/*"):
			begin := l.Pos()
			depth, n := 0, 0
			for {
				switch {
				case n >= len(rest):
					return ErrorAt(begin, "*/", "the comment is not closed")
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

// lineLength returns the length of the first line of s, without its end. In the dialect of pipelines, a
// carriage return alone does not end a line.
func (l *Lexer) lineLength(s string) int {
	for i := range len(s) {
		if s[i] == '\n' || (s[i] == '\r' && l.o.Postgres) {
			return i
		}
	}
	return len(s)
}

// Next returns the next token. The text must be valid UTF-8. What is no token
// is skipped and comes as TokenInvalid.
func (l *Lexer) Next() Token {
	err := l.space()
	l.start = l.at
	if err != nil {
		l.advance(len(l.text) - l.at)
		return invalid(err)
	}
	t := Token{Pos: l.Pos()}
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
		return l.quoted(TokenString, 1, '\'', "string")
	case (r == 'N' || r == 'n') && len(rest) > 1 && rest[1] == '\'':
		return l.quoted(TokenString, 2, '\'', "string")
	case r == '[':
		t := l.quoted(TokenBracket, 1, ']', "name in brackets")
		if t.Kind == TokenBracket && t.Text == "" {
			return invalid(ErrorAt(t.Pos, "a name between [ and ]", "the brackets are empty"))
		}
		return t
	case r == '"':
		t := l.quoted(TokenQuoted, 1, '"', "name in double quotes")
		if t.Kind == TokenQuoted && t.Text == "" {
			return invalid(ErrorAt(t.Pos, "''", "strings take single quotes, not double quotes"))
		}
		return t
	case isDigit(byte(r)) && r < utf8.RuneSelf || r == '.' && len(rest) > 1 && isDigit(rest[1]):
		return l.number(rest)
	case r == '@' && l.o.Variables != nil && NameLength(rest[1:]) > 0:
		return l.variable(rest)
	case r == '$':
		if name, ok := l.dollarName(rest); ok {
			return name
		}
	case isNameStart(r):
		n := NameLength(rest)
		t.Kind, t.Text = TokenName, rest[:n]
		l.advance(n)
		return t
	}
	n := 1
	if len(rest) > 1 {
		switch rest[:2] {
		case "<>", "<=", ">=", "!=", "!>", "!<", "::", ":=", "||", "->":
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
		t = invalid(ErrorAt(t.Pos, expected, "unexpected character %q", r))
		t.Text = rest[:size] // for parser.patternSymbol
		return t
	}
	t.Kind, t.Text = TokenSymbol, rest[:n]
	switch t.Text {
	case "!=":
		t.Text = "<>"
	case "!>":
		t.Text = "<="
	case "!<":
		t.Text = ">="
	}
	l.advance(n)
	return t
}

func invalid(err *Error) Token {
	return Token{Kind: TokenInvalid, Pos: Pos{err.Line, err.Column}, Err: err}
}

// NameLength returns the length of the name that s begins with.
func NameLength(s string) int {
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

// quoted reads up to the closing quote; a doubled one stands for itself.
func (l *Lexer) quoted(kind TokenKind, open int, quote byte, what string) Token {
	t := Token{Kind: kind, Pos: l.Pos()}
	rest := l.text[l.at:]
	var b strings.Builder
	i := open
	for {
		n := strings.IndexByte(rest[i:], quote)
		if n < 0 {
			l.advance(len(rest))
			t = invalid(ErrorAt(t.Pos, "a closing "+string(quote), "the %s is not closed", what))
			t.unclosed = quote
			return t
		}
		b.WriteString(rest[i : i+n])
		i += n + 1
		if i == len(rest) || rest[i] != quote {
			break
		}
		b.WriteByte(quote)
		i++
	}
	t.Text = b.String()
	l.advance(i)
	return t
}

func (l *Lexer) number(rest string) Token {
	t := Token{Kind: TokenNumber, Pos: l.Pos()}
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
	if name := NameLength(rest[n:]); name > 0 {
		l.advance(n + name)
		return invalid(ErrorAt(t.Pos, "a number, or ["+Clip(rest[:n+name])+"] if this is a name", "%s is not a number, and a name cannot start with a digit", Clip(rest[:n+name])))
	}
	t.Text = rest[:n]
	l.advance(n)
	return t
}

// Tokenize reads the whole text; its last token is TokenEnd. An error says that
// the text can't be read at all.
func Tokenize(text string, o *Options) ([]Token, *Error) {
	if len(text) > MaxText {
		return nil, ErrorAt(Pos{1, 1}, "", "the script has %d bytes, and the limit is %d; split it into smaller scripts", len(text), MaxText)
	}
	l := NewLexer(text, o)
	if !utf8.ValidString(text) {
		for i, r := range text {
			if r == utf8.RuneError && !strings.HasPrefix(text[i:], "\uFFFD") {
				l.advance(i)
				break
			}
		}
		return nil, ErrorAt(l.Pos(), "", "the script is not valid UTF-8; save the file as UTF-8")
	}
	var tokens []Token
	for {
		t := l.Next()
		tokens = append(tokens, t)
		if t.Kind == TokenEnd {
			return tokens, nil
		}
		if t.unclosed == '\'' {
			tokens = cutAtUnclosed(tokens)
		}
	}
}

// cutAtUnclosed places the error of a string without an end. A missing quote
// turns all strings after it inside out, so the first one that runs over the
// end of a line is taken for the culprit, and nothing after it is read.
func cutAtUnclosed(tokens []Token) []Token {
	last := tokens[len(tokens)-1]
	for i, t := range tokens {
		if t.Kind == TokenString && strings.Contains(t.Text, "\n") {
			return append(tokens[:i], invalid(ErrorAt(t.Pos, last.Err.Expected, "%s", last.Err.Msg)))
		}
	}
	return tokens
}

// dollarName reads a built-in name such as $twin or $time, or a member such as $version after a dot. It reports false
// if the text starts with neither.
func (l *Lexer) dollarName(rest string) (Token, bool) {
	n := 1 + NameLength(rest[1:])
	t := Token{Kind: TokenName, Pos: l.Pos(), Text: rest[:n]}
	switch member := strings.HasSuffix(l.text[:l.at], "."); {
	case strings.EqualFold(t.Text, TwinText):
		t.Text = TwinColumn
	case !member && strings.EqualFold(t.Text, TagsText):
		t.Text = TagsColumn
	case !member && strings.EqualFold(t.Text, MeasuredText):
		t.Text = MeasuredColumn
	case !member && strings.EqualFold(t.Text, TwinsSource):
		t.Text = TwinsSource
	case !member && strings.EqualFold(t.Text, StateColumn):
		t.Text = StateColumn
	case !member && strings.EqualFold(t.Text, StartColumn):
		t.Text = StartColumn
	case !member && strings.EqualFold(t.Text, EndColumn):
		t.Text = EndColumn
	case n == 1 || !member:
		return Token{}, false
	}
	l.advance(n)
	return t, true
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }
