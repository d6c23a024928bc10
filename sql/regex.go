package sql

import (
	"errors"
	"fmt"
	"regexp"
	resyntax "regexp/syntax"
	"strconv"
	"strings"
	"sync"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/gemello/gemello/internal/regexcost"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// A regex is a pattern of REGEXMATCH, read as Stream Analytics reads it: case is ignored, and a
// dot matches a line break, too.
//
// Go's regular expressions take time in proportion to text times pattern, whatever a device
// sends. That rules out look-ahead and back-references, which are refused by name. A pattern that
// is simply malformed matches nothing, as in Stream Analytics.
type regex struct {
	re   func() *regexp.Regexp // nil: the pattern is malformed
	size int                   // about the number of its instructions
	// malformed says what is wrong with the pattern, and unsupported why it can't run here.
	malformed, unsupported string
}

const (
	maxRegexSize   = 100_000
	maxPatternWork = 100_000 // of all patterns of a request; see [regexcost.Parsing]
	regexWork      = 16      // a byte of text, for each instruction
	compileWork    = 1000    // an instruction that is compiled
)

// parseRegex reads a pattern. compile must follow, once its size is known to be affordable.
func parseRegex(pattern string) (r regex, source string) {
	source = "(?is)" + fromECMAScript(pattern)
	tree, err := resyntax.Parse(source, resyntax.Perl)
	if bad, ok := errors.AsType[*resyntax.Error](err); ok {
		r.classify(bad)
	} else if r.size = regexcost.Size(tree, maxRegexSize); r.size > maxRegexSize {
		r.size, r.unsupported = 0, "a pattern whose repetitions expand to more than "+decimal(maxRegexSize)+" characters"
	}
	return r, source
}

// compile leaves the work to the first match, because many scripts are compiled only to be checked.
func (r *regex) compile(source string) {
	if r.malformed == "" && r.unsupported == "" {
		r.re = sync.OnceValue(func() *regexp.Regexp {
			re, _ := regexp.Compile(source) // it has been parsed
			return re
		})
	}
}

// classify tells patterns that Stream Analytics can run from those that are malformed there, too.
func (r *regex) classify(err *resyntax.Error) {
	part := strings.TrimPrefix(err.Expr, "(?is)")
	switch {
	case strings.HasPrefix(part, "(?=") || strings.HasPrefix(part, "(?!"):
		r.unsupported = "look-ahead " + part[:3] + "…)"
	case strings.HasPrefix(part, "(?<=") || strings.HasPrefix(part, "(?<!"):
		r.unsupported = "look-behind " + part[:4] + "…)"
	case err.Code == resyntax.ErrInvalidEscape && len(part) >= 2 && (isDigit(part[1]) || part[1] == 'k'):
		r.unsupported = "the back-reference " + part
	default:
		text := string(err.Code) + " " + syntax.Clip(part)
		switch err.Code {
		case resyntax.ErrMissingBracket, resyntax.ErrMissingParen, resyntax.ErrUnexpectedParen, resyntax.ErrInvalidCharRange,
			resyntax.ErrMissingRepeatArgument, resyntax.ErrInvalidRepeatOp, resyntax.ErrTrailingBackslash:
			r.malformed = text
		default:
			r.unsupported = text
		}
	}
}

// fromECMAScript rewrites the escapes \uXXXX, which Go spells \x{XXXX}.
func fromECMAScript(pattern string) string {
	var b strings.Builder
	for i := 0; i < len(pattern); i++ {
		r, ok := unicodeEscape(pattern[i:])
		switch {
		case ok:
			i += 5
			if low, ok := unicodeEscape(pattern[i+1:]); ok && utf16.DecodeRune(r, low) != utf8.RuneError {
				r, i = utf16.DecodeRune(r, low), i+6
			}
			b.WriteString(`\x{` + strconv.FormatInt(int64(r), 16) + `}`)
		case pattern[i] == '\\' && i+1 < len(pattern):
			b.WriteString(pattern[i : i+2])
			i++
		default:
			b.WriteByte(pattern[i])
		}
	}
	return b.String()
}

func unicodeEscape(s string) (rune, bool) {
	if len(s) < 6 || s[:2] != `\u` {
		return 0, false
	}
	n, err := strconv.ParseUint(s[2:6], 16, 16)
	return rune(n), err == nil
}

// position returns the character, counted from 1, at which the first match begins, or 0.
func (r *regex) position(e *Env, s string) windows.Value {
	if r.re == nil {
		return windows.BigintOf(0)
	}
	if !e.spend(len(s) * r.size * regexWork) {
		return windows.Value{}
	}
	at := r.re().FindStringIndex(s)
	if at == nil {
		return windows.BigintOf(0)
	}
	return windows.BigintOf(int64(utf8.RuneCountInString(s[:at[0]])) + 1)
}

// recordRegex is a pattern that a record brought. Records mostly bring the same one.
type recordRegex struct {
	pattern string
	regex
	// postgres says that the pattern is in PostgreSQL's syntax, which has separate flags.
	postgres bool
	flags    string
}

// regexOf compiles a pattern that is no literal. It returns nil for NULL and after a row error.
func (e *Env) regexOf(x fmt.Stringer, v windows.Value) *regex {
	if v.IsNull() {
		return nil
	}
	pattern, ok := e.text(x, &v)
	if !ok {
		return nil
	}
	if len(pattern) > maxPattern {
		e.fail(x, v, "the pattern is longer than "+decimal(maxPattern)+" bytes")
		return nil
	}
	// The work is the same whether or not the pattern is known already, because a replay may
	// begin at another record.
	if !e.spend(len(pattern) * parseWork) {
		return nil
	}
	r, source := e.regex, ""
	if r == nil || r.postgres || r.pattern != pattern {
		r = &recordRegex{pattern: strings.Clone(pattern)}
		r.regex, source = parseRegex(pattern)
	}
	if !e.spend(r.size * compileWork) {
		return nil
	}
	if r != e.regex {
		r.compile(source)
		e.regex = r
	}
	if r.unsupported != "" {
		e.fail(x, v, "REGEXMATCH does not support "+r.unsupported)
		return nil
	}
	return &r.regex
}

// regexmatch compiles REGEXMATCH(text, pattern).
func (c *compiler) regexmatch(x *syntax.Call) (code, error) {
	args, err := c.exprs(x.Args)
	if err != nil {
		return code{}, err
	}
	text, given := args[0].eval, args[1].eval
	pattern := func(e *Env) *regex { return e.regexOf(x, given(e)) }
	if lit, ok := syntax.InPlan(x.Args[1]).(*syntax.Literal); ok && lit.Value.Kind() == windows.String {
		r, err := c.literalRegex(lit)
		if err != nil {
			return code{}, err
		}
		pattern = func(*Env) *regex { return r }
	} else if args[1].on == onNothing {
		if v := given(&Env{}); v.Kind() == windows.String && regexcost.Parsing(fromECMAScript(v.Str())) > 0 {
			args[1].on = onRow // Folding would parse the pattern, whose cost CheckPatterns has not seen.
		}
	}
	return fold(func(e *Env) windows.Value {
		v, r := text(e), pattern(e)
		if v.IsNull() || r == nil {
			return windows.Value{}
		}
		s, ok := e.text(x, &v)
		if !ok {
			return windows.Value{}
		}
		return r.position(e, s)
	}, args...), nil
}

// literalRegex compiles a pattern of the script.
func (c *compiler) literalRegex(lit *syntax.Literal) (*regex, error) {
	parsed := c.scriptRegex(lit.Value.Str())
	if parsed.unsupported != "" {
		return nil, syntax.ErrorAt(lit.Pos, "a pattern in RE2 syntax, or several REGEXMATCH calls joined by AND", "REGEXMATCH does not support %s", parsed.unsupported)
	}
	if parsed.malformed != "" {
		c.warn(lit.Pos, "the pattern of REGEXMATCH is malformed ("+parsed.malformed+"), so the call always returns 0")
	}
	if err := c.spend(lit.Pos, parsed.size/2); err != nil || c.checking {
		return &regex{size: parsed.size}, err
	}
	return parsed, nil
}

// scriptRegex parses each pattern once, however many queries read the step that has the pattern.
func (u *compilation) scriptRegex(pattern string) *regex {
	if known := u.patterns[pattern]; known != nil {
		return known
	}

	parsed, source := parseRegex(pattern)
	parsed.compile(source)
	u.patterns[pattern] = &parsed
	return &parsed
}

// CheckPatterns returns an error if the patterns in the scripts of one request would be slow to parse.
// Call it for the scripts that a caller submits. It is not part of [Compile], because a stored script
// must still open.
func CheckPatterns(scripts ...string) error {
	work := 0
	for _, text := range scripts {
		if strings.Contains(strings.ToUpper(text), "REGEXMATCH") {
			work += regexcost.Parsing(fromECMAScript(text)) // any string can become part of a pattern
		}
	}
	if work > maxPatternWork {
		return errors.New("the patterns of REGEXMATCH have too many Unicode classes and ranges; use fewer of them, or repeat a class with {n}")
	}
	return nil
}

// warnOfMatch warns if REGEXMATCH is compared with 1, as if it gave 1 for every match.
func (c *compiler) warnOfMatch(x, with syntax.Expr) {
	f, isCall := syntax.InPlan(x).(*syntax.Call)
	one, isLiteral := with.(*syntax.Literal)
	if with, ok := with.(*syntax.Spelled); ok {
		one, isLiteral = with.X.(*syntax.Literal)
	}
	if !isCall || !isLiteral || !syntax.EqualNames(f.Name, "REGEXMATCH") {
		return
	}
	first := windows.BigintOf(1)
	if order, ok := (&Env{}).order(&one.Value, &first); ok && order == 0 {
		c.warn(f.Pos, "REGEXMATCH(…) = 1 is true only for a match at the first character, because REGEXMATCH returns the position of the match; write REGEXMATCH(…) > 0 to find a match anywhere")
	}
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }
