package sql

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/windows"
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

// parseOptions select the dialect, and give the values that stand in the tree as literals. The zero value
// is for a pipeline.
type parseOptions struct {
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
	// Session returns the value of a function such as version(), or false for any other function. The name
	// is in lower case. Session may be nil.
	Session func(name string, args []string) (string, bool)
	// Interval returns the value of the x in RANGE x PRECEDING, or false unless x is a constant interval.
	// If Interval is nil, x must be a number.
	Interval func(x expr) (civil.Interval, bool)
}

// parser reads a text by recursive descent, one method a construct.
//
// A method that meets what it can't read returns an error, and the statement
// is given up: reading goes on where the next one must begin (next), so that
// one mistake gives one message. What is wrong but readable, such as a text in
// double quotes, is noted with report and reading goes on at once.
type parser struct {
	tokens []token
	at     int
	depth  int
	nodes  int
	errors []*Error
	o      *parseOptions
	// finite and postgres are those of the options.
	finite, postgres bool
	// inMatch is set within MEASURES and DEFINE.
	inMatch bool
	// current has what is noted about the SELECT that is being read.
	current *finiteClauses
	// labels are the names of the columns for expressions that the parser has rewritten; "" if they have none.
	labels map[expr]string
	// assignments are the places of the select items that have the form name = expression.
	assignments map[Pos]bool
	// nullOrders counts NULLS FIRST and NULLS LAST.
	nullOrders int
	notes
}

func newParser(tokens []token, o *parseOptions) *parser {
	return &parser{
		tokens: tokens, o: o, finite: o.Finite, postgres: o.Postgres, current: &finiteClauses{},
		labels: map[expr]string{}, assignments: map[Pos]bool{}, notes: notes{parameters: map[*literal]int{}, exactNames: map[Pos]bool{}},
	}
}

// parse reads a text of the whole dialect (semantics 13); what of it can run
// is decided by the compiler. It returns the script, or all errors that it finds in
// their order.
func parse(text string, o *parseOptions) (*script, []*Error) {
	tokens, err := tokenize(text, o)
	if err != nil {
		return nil, []*Error{err}
	}
	p, s := newParser(tokens, o), &script{}
	if !p.postgres {
		p.warnings = powerWarnings(tokens)
	}
	for p.peek().kind != tokEnd && len(p.errors) < maxErrors {
		if p.symbol(";") {
			continue
		}
		begin := p.at
		if err := p.statement(s); err != nil {
			p.report(err)
			p.next(begin)
		}
	}
	if len(s.statements) == 0 && len(p.errors) == 0 {
		p.report(errorAt(p.peek().pos, "SELECT", "the script contains no query"))
	}
	if len(p.errors) > 0 {
		// Some mistakes are noted only when what follows them is read.
		slices.SortStableFunc(p.errors, func(a, b *Error) int {
			return cmp.Or(cmp.Compare(a.Line, b.Line), cmp.Compare(a.Column, b.Column))
		})
		return nil, p.errors
	}
	s.notes = p.notes
	return s, nil
}

// parseLone reads a text that must end after one expression. It returns the first error, and notes what it
// has found even if more text follows the expression.
func parseLone(text string) (expr, notes, *Error) {
	o := &parseOptions{}
	tokens, fault := tokenize(text, o)
	if fault != nil {
		return nil, notes{}, fault
	}
	if t := &tokens[0]; len(tokens) == 2 && t.kind == tokQuoted && strings.ContainsAny(t.text, "<=>") {
		return nil, notes{}, errorAt(t.pos, "", "the double quotes make the whole expression the name of a field; remove them")
	}
	p := newParser(tokens, o)
	x, err := p.expr()
	p.report(err)
	if len(p.errors) > 0 {
		p.notes = notes{}
	} else if p.peek().kind != tokEnd {
		p.report(p.unexpected("an operator or the end of the expression"))
	}
	if len(p.errors) > 0 {
		p.errors[0].Msg = strings.Replace(p.errors[0].Msg, "end of the query", "end of the expression", 1)
		return nil, p.notes, p.errors[0]
	}
	p.warnings = powerWarnings(tokens)
	return x, p.notes, nil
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
			if last.is(";") || depth == 0 && t.pos.Line > last.pos.Line {
				p.at = i
				return
			}
		}
		switch {
		case t.is("("):
			depth++
		case t.is(")"):
			depth = max(depth-1, 0)
		}
	}
	p.at = len(p.tokens) - 1
}

func opensStatement(t *token) bool {
	switch t.upper() {
	case "SELECT", "WITH", "CREATE":
		return true
	}
	return false
}

func (p *parser) peek() *token { return &p.tokens[p.at] }

func (p *parser) ahead(n int) *token {
	return &p.tokens[min(p.at+n, len(p.tokens)-1)]
}

func (p *parser) take() token {
	t := p.tokens[p.at]
	if t.kind != tokEnd {
		p.at++
	}
	return t
}

// is reports whether the next token is the word.
func (p *parser) is(word string) bool { return p.peek().upper() == word }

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
	if p.is(first) && p.ahead(1).upper() == second {
		p.at += 2
		return true
	}
	return false
}

func (p *parser) isSymbol(s string) bool { return p.peek().is(s) }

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
		if instead, ok := foreign[a.text+b.text]; ok && a.is(b.text) {
			return errorAt(a.pos, instead, "the operator '%s' is not supported", a.text+b.text)
		}
		if instead, ok := foreignWords[a.upper()]; ok && p.finite {
			return errorAt(a.pos, instead, "%s is not supported", a.upper())
		}
	}
	switch {
	case t.kind == tokInvalid:
		return t.err
	case t.kind == tokBracket && strings.Trim(t.text, "0123456789") == "":
		expected = "GetArrayElement(array, " + clip(t.text) + ") to read an element of an array"
	}
	return errorAt(t.pos, expected, "unexpected %s", t.describe())
}

// noName is the error of a token that is no name, though one may stand there.
func (p *parser) noName(expected string) error {
	if t := p.peek(); keywords[t.upper()] {
		// What follows tells a column called group from a clause.
		next := p.ahead(1)
		if next.is(",") || next.is(".") || next.is(")") || isComparison(next) || next.upper() == "FROM" || next.upper() == "AS" {
			expected = "[" + t.text + "], because a name that is also a keyword needs square brackets"
			if p.postgres {
				expected = `"` + t.text + `", because a name that is also a keyword needs double quotes`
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

func (p *parser) name(what string) (nameRef, error) {
	t := p.peek()
	if !isName(t) {
		return nameRef{}, p.noName(what)
	}
	p.at++
	return nameRef{t.pos, t.text}, nil
}

// handle reads the name of a source, an output or a step. Azure allows names
// there that need brackets in a query, such as my-output.
func (p *parser) handle(what string) (nameRef, error) {
	n, err := p.name(what)
	if err == nil && (p.isSymbol(".") || p.isSymbol("-")) {
		err = p.unexpected("square brackets around a name that contains this character, as in [" + n.name + p.peek().text + "…]")
	}
	return n, err
}

// alias reads [AS] name; what begins the next clause is no alias.
func (p *parser) alias() (string, error) {
	if p.word("AS") {
		n, err := p.name("an alias")
		return n.name, err
	}
	if isName(p.peek()) && !p.startsClause() {
		return p.take().text, nil
	}
	return "", nil
}

func (p *parser) integer(what string, signed bool) (intLit, error) {
	t := p.peek()
	at := p.at
	text := ""
	if signed && p.symbol("-") {
		text = "-"
	}
	if p.peek().kind != tokNumber {
		p.at = at
		return intLit{}, p.unexpected(what)
	}
	n, err := strconv.ParseInt(text+p.peek().text, 10, 64)
	if err != nil {
		return intLit{}, p.unexpected(what)
	}
	p.at++
	return intLit{t.pos, n}, nil
}
