package sql

import (
	"cmp"
	"strings"

	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/windows"
)

// This file reads the operators and operands that analysts know from PostgreSQL and DuckDB. None of their
// words is reserved: each counts only where the same word as a name would be a syntax error. Most become
// constructs that the dialect has anyway, and the others become calls.

// noteEveryday notes a construct that the rules before [windows.Rules5] lack.
func (p *parser) noteEveryday(at Pos, construct string) {
	if p.everyday == nil {
		p.everyday = &nameRef{at, construct}
	}
}

// checkRules returns an error if the script has a construct that its version of the rules lacks.
func checkRules(n *notes, o *Options) error {
	if n.everyday == nil {
		return nil
	}
	return (&compilation{o: o}).requires(windows.Rules5, n.everyday.pos, n.everyday.name)
}

func callOf(at Pos, name string, args ...expr) *call { return &call{Pos: at, name: name, args: args} }

func textAt(at Pos, s string) *literal { return &literal{at, windows.StringOf(s)} }

func integerAt(at Pos, n int64) *literal { return &literal{at, windows.BigintOf(n)} }

// labelOf returns the name that an expression gives to a column without an alias, or "".
func (p *parser) labelOf(x expr) string {
	if label, ok := p.labels[x]; ok {
		return label
	}
	if name := defaultName(x, -1); name != "col0" {
		return name
	}
	return ""
}

// again counts the nodes of an expression that a rewrite uses once more. Nested rewrites could otherwise
// double the size of a script at each level.
func (p *parser) again(x expr) (err error) {
	findExpr(x, func(expr) bool {
		err = p.node(x.position())
		return err != nil
	})
	return err
}

// concatenation reads a || b.
func (p *parser) concatenation() (expr, error) {
	x, err := p.sum()
	for err == nil && p.isSymbol("||") {
		at := p.take().pos
		p.noteEveryday(at, "the operator ||")
		var y expr
		if y, err = p.sum(); err == nil {
			x, err = callOf(at, concatOperator, x, y), p.node(at)
		}
	}
	return x, err
}

// startsOperand reports whether the n-th token ahead can begin an operand, and cannot follow an alias.
func (p *parser) startsOperand(n int) bool {
	t := p.ahead(n)
	return t.kind == tokString || t.is("(") || isName(t) || t.upper() == "CASE"
}

// everydayPredicate reads the rest of a condition on x, and reports whether the condition is one that it knows.
func (p *parser) everydayPredicate(x expr) (y expr, ok bool, err error) {
	t, not := p.peek(), 0
	if p.is("NOT") {
		not = 1
	}
	switch quantifier := p.ahead(1).upper(); {
	case p.ahead(not).upper() == "ILIKE" && p.startsOperand(not+1):
		p.at += not + 1
		p.noteEveryday(t.pos, "ILIKE")
		y, err = p.value(p.concatenation)
		return &like{t.pos, callOf(t.pos, "LOWER", x), callOf(t.pos, "LOWER", y), not == 1}, true, err
	case p.finite && isComparison(t) && (quantifier == "ANY" || quantifier == "SOME" || quantifier == "ALL") && p.ahead(2).is("("):
		p.at += 2
		y, err = p.quantified(t, quantifier == "ALL", x)
		return y, true, err
	case p.postgres && t.kind == tokSymbol && strings.Contains(t.text, "~"):
		y, err = p.regexTest(x)
		return y, true, err
	}
	return nil, false, nil
}

// isTest reads what follows IS.
func (p *parser) isTest(at Pos, x expr) (expr, error) {
	not := p.word("NOT")
	switch t := p.peek(); {
	case p.words("DISTINCT", "FROM"):
		p.noteEveryday(at, "IS DISTINCT FROM")
		y, err := p.concatenation()
		return negatedIf(not, callOf(at, distinctOperator, x, y)), err
	case p.word("TRUE"), p.word("FALSE"):
		p.noteEveryday(at, "IS "+t.upper())
		return negatedIf(!not, callOf(at, distinctOperator, x, &literal{t.pos, windows.BitOf(t.upper() == "TRUE")})), nil
	}
	return &isNull{at, x, not}, p.need("NULL")
}

// everydayOperand reads an operand that begins with a word, and reports whether it is one that it knows.
func (p *parser) everydayOperand() (x expr, ok bool, err error) {
	t, next := p.peek(), p.ahead(1)
	word := t.upper()
	isTime := castTypes[word].isTime() || word == "TIME"
	switch {
	case word == "INTERVAL" && (next.kind == tokString || next.kind == tokNumber):
		x, err = p.intervalLiteral()
	case isTime && (next.kind == tokString || p.ahead(2).upper() == "TIME" && p.ahead(3).upper() == "ZONE" && next.upper() != "AT"):
		x, err = p.typedLiteral()
	case word == "EXTRACT" && next.is("("):
		x, err = p.extract()
	case word == "POSITION" && next.is("("):
		x, err = p.position()
	case word == "EXISTS" && p.startsQueryAt(1):
		p.at++
		x, err = p.subquery(t.pos, existsSubquery)
	case p.postgres && !next.is("(") && !next.is("."):
		x = p.postgresWord()
	}
	if x != nil && err == nil {
		p.noteEveryday(t.pos, word)
		p.labels[x] = strings.ToLower(word)
	}
	return x, x != nil || err != nil, err
}

// intervalLiteral reads INTERVAL '1 hour', INTERVAL '1' HOUR or INTERVAL 1 HOUR.
func (p *parser) intervalLiteral() (expr, error) {
	at := p.take().pos
	t := p.peek()
	if t.parameter > 0 {
		value, err := p.variable()
		return callOf(at, intervalFunction, value), err
	}
	text := p.take().text
	if _, isCount := windows.ParseNumber(text); isCount {
		if _, isUnit := civil.Unit(p.peek().upper()); isUnit {
			text += " " + strings.ToLower(p.take().text)
		} else if t.kind == tokNumber {
			return nil, p.unexpected("a unit such as minute, hour or day")
		}
	} else if word := p.peek().upper(); len(word) > 2 && strings.Contains(strings.ToUpper(text), word) && (p.ahead(1).is(")") || p.ahead(1).upper() == "AS") {
		p.at++ // as in INTERVAL '1 day' DAY
	}
	return callOf(at, intervalFunction, textAt(t.pos, text)), nil
}

// typedLiteral reads a type and a string, as in DATE '2026-01-01'.
func (p *parser) typedLiteral() (expr, error) {
	at := p.peek().pos
	to, err := p.castType()
	if err != nil {
		return nil, err
	}
	if p.peek().kind != tokString {
		return nil, p.unexpected("a time in single quotes")
	}
	x, err := p.operand()
	return p.converted(at, x, to), err
}

// extract reads EXTRACT(field FROM x).
func (p *parser) extract() (expr, error) {
	at := p.take().pos
	p.at++
	field := p.peek()
	if field.kind != tokName && field.kind != tokString {
		return nil, p.unexpected(civil.FieldNames)
	}
	p.at++
	if err := p.need("FROM"); err != nil {
		return nil, err
	}
	x, err := p.expr()
	if err != nil {
		return nil, err
	}
	return callOf(at, "DATE_PART", textAt(field.pos, strings.ToLower(field.text)), x), p.needSymbol(")")
}

// position reads POSITION(part IN text).
func (p *parser) position() (expr, error) {
	at := p.take().pos
	p.at++
	if err := p.enter(); err != nil {
		return nil, err
	}
	defer func() { p.depth-- }()
	part, err := p.concatenation()
	if err := cmp.Or(err, p.need("IN")); err != nil {
		return nil, err
	}
	text, err := p.expr()
	return callOf(at, "CHARINDEX", part, text), cmp.Or(err, p.needSymbol(")"))
}

// quantified reads the brackets of x = ANY (…) or x <> ALL (…), which are IN and NOT IN.
func (p *parser) quantified(operator *token, all bool, x expr) (expr, error) {
	if operator.text != map[bool]string{false: "=", true: "<>"}[all] {
		return nil, errorAt(operator.pos, "= ANY or <> ALL, or a comparison with the MIN or MAX of the subquery", "%s cannot be used with this quantifier", operator.text)
	}
	if p.isSubquery() {
		return p.inSubquery(operator.pos, x, all)
	}
	p.at++
	list, err := p.arrayElements()
	if err != nil {
		return nil, err
	}
	if len(list) == 0 {
		return negatedIf(!all, alwaysTrue(operator.pos)), p.needSymbol(")")
	}
	return &inList{operator.pos, x, list, all}, p.needSymbol(")")
}
