package syntax

import (
	"cmp"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/windows"
)

// This file reads the operators and operands that analysts know from PostgreSQL and DuckDB. None of their
// words is reserved: each counts only where the same word as a name would be a syntax error. Most become
// constructs that the dialect has anyway, and the others become calls.

func CallOf(at Pos, name string, args ...Expr) *Call { return &Call{Pos: at, Name: name, Args: args} }

func TextAt(at Pos, s string) *Literal { return &Literal{Pos: at, Value: windows.StringOf(s)} }

func IntegerAt(at Pos, n int64) *Literal { return &Literal{Pos: at, Value: windows.BigintOf(n)} }

// labelOf returns the name that an expression gives to a column without an alias, or "".
func (p *parser) labelOf(x Expr) string {
	if label, ok := p.labels[x]; ok {
		return label
	}
	if name := DefaultName(x, -1); name != "col0" {
		return name
	}
	return ""
}

// again counts the nodes of an expression that a rewrite uses once more. Nested rewrites could otherwise
// double the size of a script at each level.
func (p *parser) again(x Expr) (err error) {
	FindExpr(x, func(Expr) bool {
		err = p.node(x.Position())
		return err != nil
	})
	return err
}

// concatenation reads a || b, and PostgreSQL's other operators of that precedence.
func (p *parser) concatenation() (Expr, error) {
	x, err := p.sum()
	for err == nil && slices.ContainsFunc([]string{ConcatOperator, "@>", "<@", "?"}, p.isSymbol) {
		t := p.take()
		at, name := t.Pos, t.Text
		p.Borrows = true
		if name != ConcatOperator {
			name = OperatorPrefix + name
		}
		var y Expr
		if y, err = p.sum(); err == nil {
			x, err = CallOf(at, name, x, y), p.node(at)
		}
	}
	return x, err
}

// startsOperand reports whether the n-th token ahead can begin an operand, and cannot follow an alias.
func (p *parser) startsOperand(n int) bool {
	t := p.ahead(n)
	return t.Kind == TokenString || t.Is("(") || isName(t) || t.Upper() == "CASE"
}

// everydayPredicate reads the rest of a condition on x, and reports whether the condition is one that it knows.
func (p *parser) everydayPredicate(x Expr) (y Expr, ok bool, err error) {
	t, not := p.peek(), 0
	if p.is("NOT") {
		not = 1
	}
	switch quantifier := p.ahead(1).Upper(); {
	case p.ahead(not).Upper() == "ILIKE" && p.startsOperand(not+1):
		p.at += not + 1
		p.Borrows = true
		y, err = p.like(x, func(pattern Expr) Expr {
			return &Like{t.Pos, CallOf(t.Pos, "LOWER", x), CallOf(t.Pos, "LOWER", pattern), not == 1}
		})
		return y, true, err
	case p.finite && isComparison(t) && (quantifier == "ANY" || quantifier == "SOME" || quantifier == "ALL") && p.ahead(2).Is("("):
		p.at += 2
		y, err = p.quantified(t, quantifier == "ALL", x)
		return y, true, err
	case p.postgres && t.Kind == TokenSymbol && strings.Contains(t.Text, "~"):
		y, err = p.regexTest(x)
		return y, true, err
	}
	return nil, false, nil
}

// isTest reads what follows IS.
func (p *parser) isTest(at Pos, x Expr) (Expr, error) {
	not := p.word("NOT")
	switch t := p.peek(); {
	case p.words("DISTINCT", "FROM"):
		p.Borrows = true
		y, err := p.concatenation()
		return negatedIf(not, CallOf(at, DistinctOperator, x, y)), err
	case p.word("TRUE"), p.word("FALSE"):
		p.Borrows = true
		return negatedIf(!not, CallOf(at, DistinctOperator, x, &Literal{Pos: t.Pos, Value: windows.BitOf(t.Upper() == "TRUE")})), nil
	}
	return &IsNull{at, x, not}, p.need("NULL")
}

// everydayOperand reads an operand that begins with a word, and reports whether it is one that it knows.
func (p *parser) everydayOperand() (x Expr, ok bool, err error) {
	if x, err = p.postgresInterval(); x != nil || err != nil {
		return x, true, err
	}
	t, next := p.peek(), p.ahead(1)
	word := t.Upper()
	isTime := CastTypes[word].IsTime() || word == "TIME"
	switch {
	case word == "INTERVAL" && (next.Kind == TokenString || next.Kind == TokenNumber):
		x, err = p.intervalLiteral()
	case isTime && (next.Kind == TokenString || p.ahead(2).Upper() == "TIME" && p.ahead(3).Upper() == "ZONE" && next.Upper() != "AT"):
		x, err = p.typedLiteral()
	case word == "EXTRACT" && next.Is("("):
		x, err = p.extract()
	case word == "POSITION" && next.Is("("):
		x, err = p.position()
	case word == "ARRAY" && p.postgres && (next.Is("[") || (next.Is("(") && p.startsQueryAt(1))):
		x, err = p.array()
	case word == "EXISTS" && p.startsQueryAt(1):
		p.at++
		x, err = p.subquery(t.Pos, ExistsSubquery)
	case p.postgres && !next.Is("(") && !next.Is("."):
		x = p.postgresWord()
	}
	if x != nil && err == nil {
		p.Borrows = true
		p.labels[x] = strings.ToLower(word)
	}
	return x, x != nil || err != nil, err
}

// intervalLiteral reads INTERVAL '1 hour', INTERVAL '1' HOUR or INTERVAL 1 HOUR.
func (p *parser) intervalLiteral() (Expr, error) {
	at := p.take().Pos
	t := p.peek()
	if t.parameter > 0 {
		value, err := p.variable()
		return CallOf(at, IntervalFunction, value), err
	}
	text := p.take().Text
	if _, isCount := windows.ParseNumber(text); isCount {
		if _, isUnit := civil.Unit(p.peek().Upper()); isUnit {
			text += " " + strings.ToLower(p.take().Text)
		} else if t.Kind == TokenNumber {
			return nil, p.unexpected("a unit such as minute, hour or day")
		}
	} else if word := p.peek().Upper(); len(word) > 2 && strings.Contains(strings.ToUpper(text), word) && (p.ahead(1).Is(")") || p.ahead(1).Upper() == "AS") {
		p.at++ // as in INTERVAL '1 day' DAY
	}
	return CallOf(at, IntervalFunction, TextAt(t.Pos, text)), nil
}

// typedLiteral reads a type and a string, as in DATE '2026-01-01'.
func (p *parser) typedLiteral() (Expr, error) {
	at := p.peek().Pos
	to, err := p.castType()
	if err != nil {
		return nil, err
	}
	if p.peek().Kind != TokenString {
		return nil, p.unexpected("a time in single quotes")
	}
	x, err := p.operand()
	return p.converted(at, x, to), err
}

// extract reads EXTRACT(field FROM x).
func (p *parser) extract() (Expr, error) {
	at := p.take().Pos
	p.at++
	field := p.peek()
	if field.Kind != TokenName && field.Kind != TokenString {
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
	part := CallOf(at, "DATE_PART", TextAt(field.Pos, strings.ToLower(field.Text)), x)
	if p.postgres { // unlike date_part, which gives a double precision
		part = CallOf(at, Conversion(TypeNumeric), part)
	}
	return part, p.needSymbol(")")
}

// position reads POSITION(part IN text).
func (p *parser) position() (Expr, error) {
	at := p.take().Pos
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
	return CallOf(at, "CHARINDEX", part, text), cmp.Or(err, p.needSymbol(")"))
}

// quantified reads the brackets after ANY or ALL. Where it can, it makes IN of = ANY, and NOT IN of <> ALL.
func (p *parser) quantified(operator *Token, all bool, x Expr) (Expr, error) {
	at, isIn := operator.Pos, operator.Text == map[bool]string{false: "=", true: "<>"}[all]
	switch {
	case !isIn && (p.isSubquery() || !p.postgres):
		return nil, ErrorAt(at, "= ANY or <> ALL, or a comparison with the MIN or MAX of the subquery", "%s cannot be used with this quantifier", operator.Text)
	case p.isSubquery():
		return p.inSubquery(at, x, all)
	}
	p.at++
	if !p.postgres {
		return nil, p.unexpected("a subquery; for a list of values, write IN (…)")
	}
	array, err := p.expr()
	if err := cmp.Or(err, p.needSymbol(")")); err != nil {
		return nil, err
	}
	if isIn {
		if list, err := p.writtenElements(array); len(list) > 0 || err != nil {
			return &InList{at, x, list, all}, err
		}
	}
	return CallOf(at, Quantified, x, array, TextAt(at, operator.Text), &Literal{Pos: at, Value: windows.BitOf(all)}), nil
}
