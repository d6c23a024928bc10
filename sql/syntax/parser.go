package syntax

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// Limits of a text, so that no text overflows a stack or holds a core up.
const (
	// MaxText is the longest text that is read, in bytes.
	MaxText = 64 << 10
	// maxNesting bounds parentheses, CASE, calls and prefix operators inside
	// one another.
	maxNesting = 128
	// maxNodes bounds the expression nodes of a text, and with them the depth
	// of chains such as a + b + c + ….
	maxNodes = 4096
	// maxErrors is the most errors that are reported of one text.
	maxErrors = 20
)

// Options select the dialect, and give the values that stand in the tree as literals. The zero value
// is for a pipeline.
type Options struct {
	// Finite allows what needs a range of records with an end, such as ORDER BY and subqueries.
	Finite bool
	// Postgres selects PostgreSQL's dialect for a finite script.
	Postgres bool
	// HasReferences says that a join may be one with reference data.
	HasReferences bool
	// Variables gives the values of @name. If it is nil, the script cannot have variables.
	Variables Variables
	// Parameters are the values of $1, $2 and so on. Those that are missing are NULL.
	Parameters []windows.Value
	// Now is the value of now().
	Now windows.Tick
	// Zone, unless it is empty, is the time zone of the windows and buckets that name none. It needs Interval.
	Zone string
	// Interval returns the value of the x in RANGE x PRECEDING, or false unless x is a constant interval.
	// If Interval is nil, x must be a number.
	Interval func(x Expr) (civil.Interval, bool)
}

// parser reads a text by recursive descent, one method a construct.
//
// A method that meets what it can't read returns an error, and the statement
// is given up: reading goes on where the next one must begin (next), so that
// one mistake gives one message. What is wrong but readable, such as a text in
// double quotes, is noted with report and reading goes on at once.
type parser struct {
	tokens []Token
	at     int
	depth  int
	nodes  int
	errors []*Error
	o      *Options
	// finite and postgres are those of the options.
	finite, postgres bool
	// loneExpr is set if the text is one expression and not a query.
	loneExpr bool
	// inMatch is set within MEASURES and DEFINE.
	inMatch bool
	// current has what is noted about the SELECT that is being read.
	current *FiniteClauses
	// labels are the names of the columns for expressions that the parser has rewritten; "" if they have none.
	labels map[Expr]string
	// assignments are the places of the select items that have the form name = expression.
	assignments map[Pos]bool
	// nullOrders counts NULLS FIRST and NULLS LAST.
	nullOrders int
	Notes
}

func newParser(tokens []Token, o *Options) *parser {
	return &parser{
		tokens: tokens, o: o, finite: o.Finite, postgres: o.Postgres, current: &FiniteClauses{},
		labels: map[Expr]string{}, assignments: map[Pos]bool{}, Notes: Notes{Parameters: map[*Literal]int{}, ExactNames: map[Pos]bool{}},
	}
}

// Parse reads a text of the whole dialect (semantics 13); what of it can run
// is decided by the compiler. It returns the script, or all errors that it finds in
// their order.
func Parse(text string, o *Options) (*Script, []*Error) {
	tokens, err := Tokenize(text, o)
	if err != nil {
		return nil, []*Error{err}
	}
	p, s := newParser(tokens, o), &Script{}
	if p.postgres {
		p.tokens = usualSpelling(tokens)
	} else {
		p.Warnings = powerWarnings(tokens)
	}
	for p.peek().Kind != TokenEnd && len(p.errors) < maxErrors {
		if p.symbol(";") {
			continue
		}
		begin := p.at
		if err := p.statement(s); err != nil {
			p.report(err)
			p.next(begin)
		}
	}
	if len(s.Statements) == 0 && len(p.errors) == 0 {
		p.report(ErrorAt(p.peek().Pos, "SELECT", "the script contains no query"))
	}
	if len(p.errors) > 0 {
		// Some mistakes are noted only when what follows them is read.
		slices.SortStableFunc(p.errors, func(a, b *Error) int {
			return cmp.Or(cmp.Compare(a.Line, b.Line), cmp.Compare(a.Column, b.Column))
		})
		return nil, p.errors
	}
	s.Notes = p.Notes
	return s, nil
}

// ParseExpr reads a text that must end after one expression. It returns the first error, and notes what it
// has found even if more text follows the expression.
func ParseExpr(text string) (Expr, Notes, *Error) {
	o := &Options{}
	tokens, fault := Tokenize(text, o)
	if fault != nil {
		return nil, Notes{}, fault
	}
	if t := &tokens[0]; len(tokens) == 2 && t.Kind == TokenQuoted && strings.ContainsAny(t.Text, "<=>") {
		return nil, Notes{}, ErrorAt(t.Pos, "", "the double quotes make the whole expression the name of a field; remove them")
	}

	p := newParser(tokens, o)
	p.loneExpr = true
	x, err := p.expr()
	p.report(err)
	if len(p.errors) > 0 {
		p.Notes = Notes{}
	} else if p.peek().Kind != TokenEnd {
		p.report(p.unexpected("an operator or the end of the expression"))
	}
	if len(p.errors) > 0 {
		return nil, p.Notes, p.errors[0]
	}
	p.Warnings = powerWarnings(tokens)
	return x, p.Notes, nil
}

// errReported ends a statement whose mistake is reported already.
var errReported = errors.New("reported")

// report notes an error.
func (p *parser) report(err error) {
	if e, ok := errors.AsType[*Error](err); ok && len(p.errors) < maxErrors {
		p.errors = append(p.errors, e)
	}
}

// next gives the statement up that began at a token, and moves to the next
// one: SELECT, WITH or CREATE after a semicolon, or at the beginning of a line
// outside of brackets.
func (p *parser) next(begin int) {
	depth := 0
	for i := begin; i < len(p.tokens)-1; i++ {
		t := &p.tokens[i]
		if i > begin && i >= p.at && opensStatement(t) {
			last := &p.tokens[i-1]
			if last.Is(";") || depth == 0 && t.Pos.Line > last.Pos.Line {
				p.at = i
				return
			}
		}
		switch {
		case t.Is("("):
			depth++
		case t.Is(")"):
			depth = max(depth-1, 0)
		}
	}
	p.at = len(p.tokens) - 1
}

func opensStatement(t *Token) bool {
	switch t.Upper() {
	case "SELECT", "WITH", "CREATE":
		return true
	}
	return false
}

func (p *parser) peek() *Token { return &p.tokens[p.at] }

func (p *parser) ahead(n int) *Token {
	return &p.tokens[min(p.at+n, len(p.tokens)-1)]
}

func (p *parser) take() Token {
	t := p.tokens[p.at]
	if t.Kind != TokenEnd {
		p.at++
	}
	return t
}

// is reports whether the next token is the word.
func (p *parser) is(word string) bool { return p.peek().Upper() == word }

// word takes the next token if it is the word.
func (p *parser) word(word string) bool {
	if p.is(word) {
		p.at++
		return true
	}
	return false
}

// words takes the next two tokens if they are the two words.
func (p *parser) words(first, second string) bool {
	if p.is(first) && p.ahead(1).Upper() == second {
		p.at += 2
		return true
	}
	return false
}

func (p *parser) isSymbol(s string) bool { return p.peek().Is(s) }

func (p *parser) symbol(s string) bool {
	if p.isSymbol(s) {
		p.at++
		return true
	}
	return false
}

// foreign are operators of other languages, with what to write instead.
var foreign = map[string]string{
	"==": "=", "&&": "AND", "//": "-- to start a comment",
}

// unexpected is the error of the next token, which is not what may stand there.
func (p *parser) unexpected(expected string) error {
	t := p.peek()
	for i := max(p.at-1, 0); i <= p.at && i+1 < len(p.tokens); i++ {
		a, b := &p.tokens[i], &p.tokens[i+1]
		if instead, ok := foreign[a.Text+b.Text]; ok && a.Is(b.Text) {
			return ErrorOf(errkind.NotSupported, a.Pos, instead, "the operator '%s' is not supported", a.Text+b.Text)
		}
		if instead, ok := foreignWords[a.Upper()]; ok && p.finite {
			return ErrorOf(errkind.NotSupported, a.Pos, instead, "%s is not supported", a.Upper())
		}
	}
	switch {
	case t.Kind == TokenInvalid:
		return t.Err
	case t.Kind == TokenEnd && p.loneExpr:
		return ErrorAt(t.Pos, expected, "unexpected end of the expression")
	case t.Kind == TokenEnd:
		return ErrorAt(t.Pos, expected, "unexpected end of the query")
	case t.Kind == TokenBracket && strings.Trim(t.Text, "0123456789") == "":
		expected = "GetArrayElement(array, " + Clip(t.Text) + ") to read an element of an array"
	}
	return ErrorAt(t.Pos, expected, "unexpected %s", t.describe())
}

// noName is the error of a token that is no name, though one may stand there.
func (p *parser) noName(expected string) error {
	if t := p.peek(); keywords[t.Upper()] {
		// What follows tells a column called group from a clause.
		next := p.ahead(1)
		if next.Is(",") || next.Is(".") || next.Is(")") || isComparison(next) || next.Upper() == "FROM" || next.Upper() == "AS" {
			expected = "[" + t.Text + "], because a name that is also a keyword needs square brackets"
			if p.postgres {
				expected = `"` + t.Text + `", because a name that is also a keyword needs double quotes`
			}
		}
	}
	return p.unexpected(expected)
}

func (p *parser) need(word string) error {
	if !p.word(word) {
		return p.unexpected(word)
	}
	return nil
}

func (p *parser) needSymbol(s string) error {
	if !p.symbol(s) {
		return p.unexpected("'" + s + "'")
	}
	return nil
}

func (p *parser) name(what string) (NameRef, error) {
	t := p.peek()
	if !isName(t) {
		return NameRef{}, p.noName(what)
	}
	p.at++
	return NameRef{t.Pos, t.Text}, nil
}

// handle reads the name of a source, an output or a step. Azure allows names
// there that need brackets in a query, such as my-output.
func (p *parser) handle(what string) (NameRef, error) {
	n, err := p.name(what)
	if err == nil && (p.isSymbol(".") || p.isSymbol("-")) {
		err = p.unexpected("square brackets around a name that contains this character, as in [" + n.Name + p.peek().Text + "…]")
	}
	return n, err
}

// alias reads [AS] name; what begins the next clause is no alias.
func (p *parser) alias() (string, error) {
	if p.word("AS") {
		n, err := p.name("an alias")
		return n.Name, err
	}
	if isName(p.peek()) && !p.startsClause() {
		return p.take().Text, nil
	}
	return "", nil
}

func (p *parser) integer(what string, signed bool) (IntLit, error) {
	t := p.peek()
	at := p.at
	text := ""
	if signed && p.symbol("-") {
		text = "-"
	}
	if p.peek().Kind != TokenNumber {
		p.at = at
		return IntLit{}, p.unexpected(what)
	}
	n, err := strconv.ParseInt(text+p.peek().Text, 10, 64)
	if err != nil {
		return IntLit{}, p.unexpected(what)
	}
	p.at++
	return IntLit{t.Pos, n}, nil
}
