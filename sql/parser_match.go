package sql

import (
	"slices"
	"strings"
)

// matchClause is MATCH_RECOGNIZE before it is lowered. The parser turns "source MATCH_RECOGNIZE (…)" into
// a step without a name, whose only query has this clause. Matches can then be read wherever a step can.
type matchClause struct {
	limit     span
	partition []expr
	measures  []selectItem
	pattern   *patternNode
	defines   []selectItem // the alias is the variable
	// showsKeys makes the columns of PARTITION BY columns of the step.
	showsKeys bool
}

// patternNode is a variable, a sequence or a choice, with its quantifier.
type patternNode struct {
	pos         Pos
	variable    string // empty if the node has parts
	parts       []*patternNode
	choice      bool
	least, most int
}

const (
	// noMaximum is patternNode.most for *, + and {n,}.
	noMaximum = -1
	// wildcard is the variable that matches every row.
	wildcard = "."
	// wholeRow is the column in COUNT(A.*).
	wholeRow = "*"
)

// match returns the MATCH_RECOGNIZE clause whose matches a source stands for, or nil.
func (s *sourceItem) match() *matchClause {
	if len(s.sub) != 1 {
		return nil
	}
	return s.sub[0].match
}

// showMatchKeys lets a query without * name the PARTITION BY columns of its patterns. With *, a
// query gets only the measures, so that a script for Azure gains no columns.
func (s *selectStmt) showMatchKeys() {
	sources := []*sourceItem{s.from}
	for _, j := range s.joins {
		sources = append(sources, j.item)
	}
	for _, source := range sources {
		if m := source.match(); m != nil {
			m.showsKeys = !slices.ContainsFunc(s.items, func(i selectItem) bool { return i.star })
		}
	}
}

// matchRecognize reads MATCH_RECOGNIZE (…) and its alias, and returns the source of the matches. The
// clauses may come in any order, because Azure has documented several orders.
func (p *parser) matchRecognize(input *sourceItem) (*sourceItem, error) {
	at, m := p.take().pos, &matchClause{}
	err := p.needSymbol("(")
	seen := map[string]bool{}
	for err == nil && !p.symbol(")") {
		word := p.peek().upper()
		if seen[word] {
			return nil, errorAt(p.peek().pos, "", "MATCH_RECOGNIZE has two %s clauses; remove one of them", word)
		}
		seen[word], err = true, p.matchPart(m)
	}
	switch {
	case err != nil:
		return nil, err
	case !seen["LIMIT"]:
		return nil, errorAt(at, "a clause such as LIMIT DURATION(minute, 5)", "MATCH_RECOGNIZE needs LIMIT DURATION, which says how long a match can be")
	case m.measures == nil:
		return nil, errorAt(at, "a clause such as MEASURES LAST(A.temp) AS temp", "MATCH_RECOGNIZE needs MEASURES, which lists the columns of a match")
	case m.pattern == nil:
		return nil, errorAt(at, "a clause such as PATTERN (A B+)", "MATCH_RECOGNIZE needs PATTERN")
	}
	matches := &sourceItem{pos: at, sub: []*selectStmt{{pos: at, from: input, items: m.measures, match: m}}}
	matches.alias, err = p.alias()
	return matches, err
}

// matchPart reads one clause inside MATCH_RECOGNIZE.
func (p *parser) matchPart(m *matchClause) (err error) {
	switch at := p.peek().pos; {
	case p.word("LIMIT"):
		if !p.is("DURATION") {
			return p.unexpected("DURATION")
		}
		m.limit, err = p.duration()
	case p.words("PARTITION", "BY"):
		m.partition, err = p.exprs()
	case p.word("MEASURES"):
		for more := true; more && err == nil; more = p.symbol(",") {
			err = p.measure(m)
		}
	case p.word("DEFINE"):
		for more := true; more && err == nil; more = p.symbol(",") {
			err = p.definition(m)
		}
	case p.word("PATTERN"):
		m.pattern, err = p.patternGroup()
	case p.words("AFTER", "MATCH"):
		if !p.words("SKIP", "TO") || !p.words("NEXT", "ROW") {
			return errorAt(at, "", "only AFTER MATCH SKIP TO NEXT ROW is supported; to avoid overlapping matches, begin the pattern with the row before the run, as in PATTERN (Low High+)")
		}
	case p.words("ONE", "ROW"):
		if !p.words("PER", "MATCH") {
			return p.unexpected("PER MATCH")
		}
	case p.words("ALL", "ROWS"):
		return errorAt(at, "", "ALL ROWS PER MATCH is not supported; remove it, and summarize the rows of a match in MEASURES")
	case p.words("ORDER", "BY"):
		return errorAt(at, "", "MATCH_RECOGNIZE takes rows in the order of their times; remove ORDER BY, and write TIMESTAMP BY after the source")
	default:
		return p.unexpected("LIMIT DURATION, PARTITION BY, MEASURES, AFTER MATCH, PATTERN, DEFINE or ')'")
	}
	return err
}

// measure reads expression AS name.
func (p *parser) measure(m *matchClause) error {
	at := p.peek().pos
	x, err := p.matchExpr()
	if err != nil {
		return err
	}
	if !p.word("AS") {
		return p.unexpected("AS and a name for the measure")
	}
	name, err := p.name("a name for the measure")
	m.measures = append(m.measures, selectItem{pos: at, expr: x, alias: name.name})
	return err
}

// definition reads variable AS condition.
func (p *parser) definition(m *matchClause) error {
	name, err := p.name("a pattern variable")
	if err != nil {
		return err
	}
	if err := p.need("AS"); err != nil {
		return err
	}
	x, err := p.matchExpr()
	m.defines = append(m.defines, selectItem{pos: name.pos, expr: x, alias: name.name})
	return err
}

// matchExpr reads an expression that may contain COUNT(A.*).
func (p *parser) matchExpr() (expr, error) {
	p.inMatch = true
	defer func() { p.inMatch = false }()
	return p.expr()
}

// countedVariable reads the rest of COUNT(A.*) if that is what follows, and reports whether it did.
func (p *parser) countedVariable(c *call) bool {
	t := p.peek()
	if !p.inMatch || !equalNames(c.name, "COUNT") || !isName(t) || !p.ahead(1).is(".") || !p.ahead(2).is("*") || !p.ahead(3).is(")") {
		return false
	}
	p.at += 4
	c.args = []expr{&columnRef{Pos: t.pos, path: []string{t.text, wholeRow}}}
	return true
}

// patternGroup reads a choice of sequences in parentheses.
func (p *parser) patternGroup() (*patternNode, error) {
	group := &patternNode{pos: p.peek().pos, choice: true, least: 1, most: 1}
	if err := p.needSymbol("("); err != nil {
		return nil, err
	}
	if err := p.enter(); err != nil {
		return nil, err
	}
	defer func() { p.depth-- }()
	for more := true; more; more = p.symbol("|") {
		sequence := &patternNode{pos: p.peek().pos, least: 1, most: 1}
		for len(sequence.parts) == 0 || !p.isSymbol("|") && !p.isSymbol(")") {
			term, err := p.patternTerm()
			if err != nil {
				return nil, err
			}
			sequence.parts = append(sequence.parts, term)
		}
		group.parts = append(group.parts, sequence)
	}
	return group, p.needSymbol(")")
}

// patternTerm reads a variable, the wildcard or a group, and its quantifier.
func (p *parser) patternTerm() (n *patternNode, err error) {
	t := p.peek()
	if err := p.node(t.pos); err != nil {
		return nil, err
	}
	switch {
	case t.upper() == "PERMUTE" && p.ahead(1).is("("):
		return nil, errorAt(t.pos, "", "PERMUTE is not supported; list the orders, as in (A B | B A)")
	case t.is("("):
		if n, err = p.patternGroup(); err != nil {
			return nil, err
		}
	case t.is(wildcard), isName(t):
		n = &patternNode{pos: t.pos, variable: p.take().text, least: 1, most: 1}
	default:
		return nil, p.noName("a pattern variable, '.' or '('")
	}
	switch {
	case p.symbol("*"):
		n.least, n.most = 0, noMaximum
	case p.symbol("+"):
		n.most = noMaximum
	case p.patternSymbol("?"):
		n.least = 0
	case p.patternSymbol("{"):
		err = p.repetitions(n)
	}
	if at := p.peek().pos; err == nil && p.patternSymbol("?") {
		err = errorAt(at, "", "reluctant quantifiers are not supported; remove the ?, and make the variable's condition false for the row that should end the repetition")
	}
	return n, err
}

// patternSymbol takes the next token if it is a character that is valid only in a pattern.
func (p *parser) patternSymbol(s string) bool {
	if t := p.peek(); t.kind != tokInvalid || t.text != s {
		return false
	}
	p.at++
	return true
}

// repetitions reads the rest of {n}, {n,}, {,m} or {n,m}.
func (p *parser) repetitions(n *patternNode) (err error) {
	at := p.peek().pos
	count := func(otherwise int) int {
		if p.peek().kind != tokNumber || err != nil {
			return otherwise
		}
		var c intLit
		c, err = p.integer("a whole number", false)
		return int(min(c.n, maxPlaces+1))
	}
	n.least = count(0)
	if n.most = n.least; p.symbol(",") {
		n.most = count(noMaximum)
	}
	if err == nil && (!p.patternSymbol("}") || n.most != noMaximum && n.most < max(n.least, 1)) {
		err = errorAt(at, "{n}, {n,}, {,m} or {n,m}, with a maximum that is at least 1 and at least n", "the quantifier is not valid")
	}
	return err
}

// String writes the pattern as it can be parsed.
func (n *patternNode) String() string {
	var parts []string
	for _, part := range n.parts {
		parts = append(parts, part.String())
	}
	text := strings.Join(parts, " ")
	switch {
	case n.choice:
		text = "(" + strings.Join(parts, " | ") + ")"
	case n.variable == wildcard:
		text = wildcard
	case equalNames(n.variable, "PERMUTE"):
		text = "[" + n.variable + "]"
	case n.variable != "":
		text = quoteName(n.variable)
	}
	switch [2]int{n.least, n.most} {
	case [2]int{1, 1}:
		return text
	case [2]int{0, 1}:
		return text + "?"
	case [2]int{0, noMaximum}:
		return text + "*"
	case [2]int{1, noMaximum}:
		return text + "+"
	case [2]int{n.least, noMaximum}:
		return text + "{" + decimal(n.least) + ",}"
	case [2]int{n.least, n.least}:
		return text + "{" + decimal(n.least) + "}"
	}
	return text + "{" + decimal(n.least) + "," + decimal(n.most) + "}"
}

// matchRecognize writes the source and the clause of the query that parser.matchRecognize has made.
func (p *printer) matchRecognize(q *selectStmt) {
	m := q.match
	p.source(q.from)
	p.put(" MATCH_RECOGNIZE (LIMIT ", m.limit.text("DURATION"))
	if m.partition != nil {
		p.put(" PARTITION BY ")
		p.list(m.partition)
	}
	p.put(" MEASURES ")
	for i, item := range m.measures {
		p.comma(i)
		p.expr(item.expr, levelOr)
		p.put(" AS ", quoteName(item.alias))
	}
	p.put(" PATTERN ", m.pattern.String())
	if m.defines != nil {
		p.put(" DEFINE ")
	}
	for i, item := range m.defines {
		p.comma(i)
		p.put(quoteName(item.alias), " AS ")
		p.expr(item.expr, levelOr)
	}
	p.put(")")
}
