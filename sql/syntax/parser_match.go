package syntax

import (
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/windows/errkind"
)

// MatchClause is MATCH_RECOGNIZE before it is lowered. The parser turns "source MATCH_RECOGNIZE (…)" into
// a step without a name, whose only query has this clause. Matches can then be read wherever a step can.
type MatchClause struct {
	Limit     Span
	Partition []Expr
	Measures  []SelectItem
	Pattern   *PatternNode
	Defines   []SelectItem // the alias is the variable
	// ShowsKeys makes the columns of PARTITION BY columns of the step.
	ShowsKeys bool
}

// PatternNode is a variable, a sequence or a choice, with its quantifier.
type PatternNode struct {
	Pos         Pos
	Variable    string // empty if the node has parts
	Parts       []*PatternNode
	Choice      bool
	Least, Most int
}

const (
	// NoMaximum is PatternNode.most for *, + and {n,}.
	NoMaximum = -1
	// Wildcard is the variable that matches every row.
	Wildcard = "."
	// WholeRow is the column in COUNT(A.*).
	WholeRow = "*"
)

// Match returns the MATCH_RECOGNIZE clause whose matches a source stands for, or nil.
func (s *SourceItem) Match() *MatchClause {
	if len(s.Sub) != 1 {
		return nil
	}
	return s.Sub[0].Match
}

// showMatchKeys lets a query without * name the PARTITION BY columns of its patterns. With *, a
// query gets only the measures, so that a script for Azure gains no columns.
func (s *Select) showMatchKeys() {
	sources := []*SourceItem{s.From}
	for _, j := range s.Joins {
		sources = append(sources, j.Item)
	}
	for _, source := range sources {
		if m := source.Match(); m != nil {
			m.ShowsKeys = !slices.ContainsFunc(s.Items, func(i SelectItem) bool { return i.Star })
		}
	}
}

// matchRecognize reads MATCH_RECOGNIZE (…) and its alias, and returns the source of the matches. The
// clauses may come in any order, because Azure has documented several orders.
func (p *parser) matchRecognize(input *SourceItem) (*SourceItem, error) {
	at, m := p.take().Pos, &MatchClause{}
	err := p.needSymbol("(")
	seen := map[string]bool{}
	for err == nil && !p.symbol(")") {
		word := p.peek().Upper()
		if seen[word] {
			return nil, ErrorAt(p.peek().Pos, "", "MATCH_RECOGNIZE has two %s clauses; remove one of them", word)
		}
		seen[word], err = true, p.matchPart(m)
	}
	switch {
	case err != nil:
		return nil, err
	case !seen["LIMIT"]:
		return nil, ErrorAt(at, "a clause such as LIMIT DURATION(minute, 5)", "MATCH_RECOGNIZE needs LIMIT DURATION, which says how long a match can be")
	case m.Measures == nil:
		return nil, ErrorAt(at, "a clause such as MEASURES LAST(A.temp) AS temp", "MATCH_RECOGNIZE needs MEASURES, which lists the columns of a match")
	case m.Pattern == nil:
		return nil, ErrorAt(at, "a clause such as PATTERN (A B+)", "MATCH_RECOGNIZE needs PATTERN")
	}
	matches := &SourceItem{Pos: at, Sub: []*Select{{Pos: at, From: input, Items: m.Measures, Match: m}}}
	matches.Alias, err = p.alias()
	return matches, err
}

// matchPart reads one clause inside MATCH_RECOGNIZE.
func (p *parser) matchPart(m *MatchClause) (err error) {
	switch at := p.peek().Pos; {
	case p.word("LIMIT"):
		if !p.is("DURATION") {
			return p.unexpected("DURATION")
		}
		m.Limit, err = p.duration()
	case p.words("PARTITION", "BY"):
		m.Partition, err = p.exprs()
	case p.word("MEASURES"):
		for more := true; more && err == nil; more = p.symbol(",") {
			err = p.measure(m)
		}
	case p.word("DEFINE"):
		for more := true; more && err == nil; more = p.symbol(",") {
			err = p.definition(m)
		}
	case p.word("PATTERN"):
		m.Pattern, err = p.patternGroup()
	case p.words("AFTER", "MATCH"):
		if !p.words("SKIP", "TO") || !p.words("NEXT", "ROW") {
			return ErrorAt(at, "", "only AFTER MATCH SKIP TO NEXT ROW is supported; to avoid overlapping matches, begin the pattern with the row before the run, as in PATTERN (Low High+)")
		}
	case p.words("ONE", "ROW"):
		if !p.words("PER", "MATCH") {
			return p.unexpected("PER MATCH")
		}
	case p.words("ALL", "ROWS"):
		return ErrorOf(errkind.NotSupported, at, "", "ALL ROWS PER MATCH is not supported; remove it, and summarize the rows of a match in MEASURES")
	case p.words("ORDER", "BY"):
		return ErrorAt(at, "", "MATCH_RECOGNIZE takes rows in the order of their times; remove ORDER BY, and write TIMESTAMP BY after the source")
	default:
		return p.unexpected("LIMIT DURATION, PARTITION BY, MEASURES, AFTER MATCH, PATTERN, DEFINE or ')'")
	}
	return err
}

// measure reads expression AS name.
func (p *parser) measure(m *MatchClause) error {
	at := p.peek().Pos
	x, err := p.matchExpr()
	if err != nil {
		return err
	}
	if !p.word("AS") {
		return p.unexpected("AS and a name for the measure")
	}
	name, err := p.name("a name for the measure")
	m.Measures = append(m.Measures, SelectItem{Pos: at, Expr: x, Alias: name.Name})
	return err
}

// definition reads variable AS condition.
func (p *parser) definition(m *MatchClause) error {
	name, err := p.name("a pattern variable")
	if err != nil {
		return err
	}
	if err := p.need("AS"); err != nil {
		return err
	}
	x, err := p.matchExpr()
	m.Defines = append(m.Defines, SelectItem{Pos: name.Pos, Expr: x, Alias: name.Name})
	return err
}

// matchExpr reads an expression that may contain COUNT(A.*).
func (p *parser) matchExpr() (Expr, error) {
	p.inMatch = true
	defer func() { p.inMatch = false }()
	return p.expr()
}

// countedVariable reads the rest of COUNT(A.*) if that is what follows, and reports whether it did.
func (p *parser) countedVariable(c *Call) bool {
	t := p.peek()
	if !p.inMatch || !EqualNames(c.Name, "COUNT") || !isName(t) || !p.ahead(1).Is(".") || !p.ahead(2).Is("*") || !p.ahead(3).Is(")") {
		return false
	}
	p.at += 4
	c.Args = []Expr{&ColumnRef{Pos: t.Pos, Path: []string{t.Text, WholeRow}}}
	return true
}

// patternGroup reads a choice of sequences in parentheses.
func (p *parser) patternGroup() (*PatternNode, error) {
	group := &PatternNode{Pos: p.peek().Pos, Choice: true, Least: 1, Most: 1}
	if err := p.needSymbol("("); err != nil {
		return nil, err
	}
	if err := p.enter(); err != nil {
		return nil, err
	}
	defer func() { p.depth-- }()
	for more := true; more; more = p.symbol("|") {
		sequence := &PatternNode{Pos: p.peek().Pos, Least: 1, Most: 1}
		for len(sequence.Parts) == 0 || !p.isSymbol("|") && !p.isSymbol(")") {
			term, err := p.patternTerm()
			if err != nil {
				return nil, err
			}
			sequence.Parts = append(sequence.Parts, term)
		}
		group.Parts = append(group.Parts, sequence)
	}
	return group, p.needSymbol(")")
}

// patternTerm reads a variable, the wildcard or a group, and its quantifier.
func (p *parser) patternTerm() (n *PatternNode, err error) {
	t := p.peek()
	if err := p.node(t.Pos); err != nil {
		return nil, err
	}
	switch {
	case t.Upper() == "PERMUTE" && p.ahead(1).Is("("):
		return nil, ErrorOf(errkind.NotSupported, t.Pos, "", "PERMUTE is not supported; list the orders, as in (A B | B A)")
	case t.Is("("):
		if n, err = p.patternGroup(); err != nil {
			return nil, err
		}
	case t.Is(Wildcard), isName(t):
		n = &PatternNode{Pos: t.Pos, Variable: p.take().Text, Least: 1, Most: 1}
	default:
		return nil, p.noName("a pattern variable, '.' or '('")
	}
	switch {
	case p.symbol("*"):
		n.Least, n.Most = 0, NoMaximum
	case p.symbol("+"):
		n.Most = NoMaximum
	case p.patternSymbol("?"):
		n.Least = 0
	case p.patternSymbol("{"):
		err = p.repetitions(n)
	}
	if at := p.peek().Pos; err == nil && p.patternSymbol("?") {
		err = ErrorOf(errkind.NotSupported, at, "",
			"reluctant quantifiers are not supported; remove the ?, and make the variable's condition false for the row that should end the repetition")
	}
	return n, err
}

// patternSymbol takes the next token if it is a character that is valid only in a pattern.
func (p *parser) patternSymbol(s string) bool {
	if t := p.peek(); t.Kind != TokenInvalid || t.Text != s {
		return false
	}
	p.at++
	return true
}

// repetitions reads the rest of {n}, {n,}, {,m} or {n,m}.
func (p *parser) repetitions(n *PatternNode) (err error) {
	at := p.peek().Pos
	count := func(otherwise int) int {
		if p.peek().Kind != TokenNumber || err != nil {
			return otherwise
		}
		var c IntLit
		c, err = p.integer("a whole number", false)
		return int(min(c.N, MaxPlaces+1))
	}
	n.Least = count(0)
	if n.Most = n.Least; p.symbol(",") {
		n.Most = count(NoMaximum)
	}
	if err == nil && (!p.patternSymbol("}") || n.Most != NoMaximum && n.Most < max(n.Least, 1)) {
		err = ErrorAt(at, "{n}, {n,}, {,m} or {n,m}, with a maximum that is at least 1 and at least n", "the quantifier is not valid")
	}
	return err
}

// String writes the pattern as it can be parsed.
func (n *PatternNode) String() string {
	var parts []string
	for _, part := range n.Parts {
		parts = append(parts, part.String())
	}
	text := strings.Join(parts, " ")
	switch {
	case n.Choice:
		text = "(" + strings.Join(parts, " | ") + ")"
	case n.Variable == Wildcard:
		text = Wildcard
	case EqualNames(n.Variable, "PERMUTE"):
		text = "[" + n.Variable + "]"
	case n.Variable != "":
		text = QuoteName(n.Variable)
	}
	switch [2]int{n.Least, n.Most} {
	case [2]int{1, 1}:
		return text
	case [2]int{0, 1}:
		return text + "?"
	case [2]int{0, NoMaximum}:
		return text + "*"
	case [2]int{1, NoMaximum}:
		return text + "+"
	case [2]int{n.Least, NoMaximum}:
		return text + "{" + strconv.Itoa(n.Least) + ",}"
	case [2]int{n.Least, n.Least}:
		return text + "{" + strconv.Itoa(n.Least) + "}"
	}
	return text + "{" + strconv.Itoa(n.Least) + "," + strconv.Itoa(n.Most) + "}"
}

// matchRecognize writes the source and the clause of the query that parser.matchRecognize has made.
func (p *Printer) matchRecognize(q *Select) {
	m := q.Match
	p.source(q.From)
	p.Put(" MATCH_RECOGNIZE (LIMIT ", m.Limit.Text("DURATION"))
	if m.Partition != nil {
		p.Put(" PARTITION BY ")
		p.list(m.Partition)
	}
	p.Put(" MEASURES ")
	for i, item := range m.Measures {
		p.comma(i)
		p.Expr(item.Expr, LevelOr)
		p.Put(" AS ", QuoteName(item.Alias))
	}
	p.Put(" PATTERN ", m.Pattern.String())
	if m.Defines != nil {
		p.Put(" DEFINE ")
	}
	for i, item := range m.Defines {
		p.comma(i)
		p.Put(QuoteName(item.Alias), " AS ")
		p.Expr(item.Expr, LevelOr)
	}
	p.Put(")")
}

// MaxPlaces bounds the variables of a pattern whose repetitions are written out.
const MaxPlaces = 1000

// CanOmit reports whether the node can match without giving a row to a variable.
func (n *PatternNode) CanOmit(variable string) bool {
	omitting := 0
	for _, part := range n.Parts {
		if part.CanOmit(variable) {
			omitting++
		}
	}
	return n.Least == 0 || n.Choice && omitting > 0 || omitting == len(n.Parts) && !EqualNames(n.Variable, variable)
}
