package syntax

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

func (p *parser) exprs() ([]Expr, error) {
	var list []Expr
	for {
		x, err := p.expr()
		if err != nil {
			return nil, err
		}
		list = append(list, x)
		if !p.symbol(",") {
			return list, nil
		}
	}
}

// node counts a node against the limit of a text, where reading ends.
func (p *parser) node(pos Pos) error {
	if p.nodes++; p.nodes > maxNodes {
		p.at = len(p.tokens) - 1
		return ErrorAt(pos, "", "the script has more than %d operators and operands; split it into smaller scripts", maxNodes)
	}
	return nil
}

func (p *parser) enter() error {
	if p.depth == maxNesting {
		return ErrorAt(p.peek().Pos, "", "the query is nested more than %d levels deep; move a part of it into a WITH step", maxNesting)
	}
	p.depth++
	return nil
}

func (p *parser) expr() (Expr, error) {
	if err := p.enter(); err != nil {
		return nil, err
	}
	defer func() { p.depth-- }()
	return p.or()
}

func (p *parser) or() (Expr, error) {
	return p.chain(p.and, func(t *Token) string {
		if t.Upper() == "OR" {
			return "OR"
		}
		return ""
	})
}

func (p *parser) and() (Expr, error) {
	return p.chain(p.not, func(t *Token) string {
		if t.Upper() == "AND" {
			return "AND"
		}
		return ""
	})
}

// chain reads operand {op operand}, grouping to the left.
func (p *parser) chain(operand func() (Expr, error), op func(*Token) string) (Expr, error) {
	x, err := operand()
	if err != nil {
		return nil, err
	}
	for {
		t := p.peek()
		o := op(t)
		if o == "" {
			return x, nil
		}
		p.at++
		if err := p.node(t.Pos); err != nil {
			return nil, err
		}
		y, err := operand()
		if err != nil {
			return nil, err
		}
		x = &BinaryExpr{t.Pos, o, x, y}
	}
}

func (p *parser) not() (Expr, error) {
	t := p.peek()
	if !p.word("NOT") {
		return p.nullTests()
	}
	if err := p.enter(); err != nil {
		return nil, err
	}
	defer func() { p.depth-- }()
	if err := p.node(t.Pos); err != nil {
		return nil, err
	}
	x, err := p.not()
	return &UnaryExpr{t.Pos, "NOT", x}, err
}

// predicate reads one comparison; a second one needs parentheses.
func (p *parser) predicate() (Expr, error) {
	if all := p.peek(); all.isAll() && p.ahead(1).Is("=") {
		p.at += 2
		_, err := p.sum()
		return AlwaysTrue(all.Pos), err
	}
	x, err := p.concatenation()
	if err != nil {
		return nil, err
	}
	t := p.peek()
	if err := p.node(t.Pos); err != nil {
		return nil, err
	}
	if t.Is("=") && p.ahead(1).isAll() {
		p.at += 2
		return AlwaysTrue(t.Pos), nil
	}
	if y, ok, err := p.everydayPredicate(x); ok {
		return y, err
	}
	if isComparison(t) {
		p.at++
		y, err := p.value(p.concatenation)
		if err == nil && isComparison(p.peek()) {
			err = ErrorAt(p.peek().Pos, "", "comparisons cannot be chained; join them with AND, or put the first comparison in parentheses")
		}
		return &BinaryExpr{t.Pos, t.Text, x, p.comparedWith(x, y)}, err
	}
	if p.word("IS") {
		return p.isTest(t.Pos, x)
	}
	not := false
	if next := p.ahead(1).Upper(); p.is("NOT") && (next == "BETWEEN" || next == "IN" || next == "LIKE") {
		p.at++
		not = true
	}
	switch {
	case p.word("BETWEEN"):
		lo, err := p.value(p.concatenation)
		if err != nil {
			return nil, err
		}
		if err := p.need("AND"); err != nil {
			return nil, err
		}
		hi, err := p.value(p.concatenation)
		return &Between{t.Pos, x, lo, hi, not}, err
	case p.word("IN"):
		if p.isSubquery() {
			return p.inSubquery(t.Pos, x, not)
		}
		list, err := p.inList()
		return &InList{t.Pos, x, list, not}, err
	case p.word("LIKE"):
		return p.like(x, func(pattern Expr) Expr { return &Like{t.Pos, x, pattern, not} })
	}
	return x, nil
}

func isComparison(t *Token) bool {
	return t.Kind == TokenSymbol && slices.Contains([]string{"=", "<>", "<", "<=", ">", ">="}, t.Text)
}

func (p *parser) inList() ([]Expr, error) {
	if err := p.needSymbol("("); err != nil {
		return nil, err
	}
	var list []Expr
	for {
		x, err := p.value(p.expr)
		if err != nil {
			return nil, err
		}
		list = append(list, x)
		if !p.symbol(",") {
			return list, p.needSymbol(")")
		}
	}
}

// value reads an operand where hardly a column can be meant. There a name in
// double quotes is refused: it would be NULL for every record without a word.
func (p *parser) value(operand func() (Expr, error)) (Expr, error) {
	t := p.peek()
	next := p.at + 1
	x, err := operand()
	if t.Kind == TokenQuoted && p.at == next && !p.postgres {
		p.report(textInDoubleQuotes(t))
	}
	return x, err
}

func textInDoubleQuotes(t *Token) *Error {
	return ErrorAt(t.Pos, QuoteString(Clip(t.Text))+", or ["+Clip(t.Text)+"] if you mean a column", "strings take single quotes, not double quotes")
}

func (p *parser) sum() (Expr, error) {
	return p.chain(p.product, func(t *Token) string {
		if t.Kind == TokenSymbol && len(t.Text) == 1 && strings.Contains("+-&|^", t.Text) {
			return t.Text
		}
		return ""
	})
}

func (p *parser) product() (Expr, error) {
	return p.chain(p.power, func(t *Token) string {
		if t.Kind == TokenSymbol && len(t.Text) == 1 && strings.Contains("*/%", t.Text) {
			return t.Text
		}
		return ""
	})
}

func (p *parser) prefix() (Expr, error) {
	t := p.peek()
	if t.Kind != TokenSymbol || t.Text != "-" && t.Text != "+" && t.Text != "~" {
		return p.zoned()
	}
	p.at++
	if t.Text == "-" && p.peek().Kind == TokenNumber && !p.ahead(1).Is("::") {
		return p.numeral(t.Pos, "-")
	}
	if err := p.enter(); err != nil {
		return nil, err
	}
	defer func() { p.depth-- }()
	if err := p.node(t.Pos); err != nil {
		return nil, err
	}
	x, err := p.prefix()
	return &UnaryExpr{t.Pos, t.Text, x}, err
}

// numeral reads a number: bigint if it is written without fraction and
// exponent and fits, else float.
func (p *parser) numeral(pos Pos, sign string) (Expr, error) {
	t := p.take()
	if i, err := strconv.ParseInt(sign+t.Text, 10, 64); err == nil {
		return &Literal{Pos: pos, Value: windows.BigintOf(i)}, nil
	}
	f, err := strconv.ParseFloat(sign+t.Text, 64)
	if err != nil || math.IsInf(f, 0) {
		return nil, ErrorOf(errkind.NumberOutOfRange, pos, "a number from -1.8e308 to 1.8e308", "the number %s is out of range", Clip(t.Text))
	}
	return &Literal{Pos: pos, Value: windows.FloatOf(f)}, nil
}

// zoned reads an operand and the AT TIME ZONE operators that follow it.
func (p *parser) zoned() (Expr, error) {
	x, err := p.suffixed()
	for err == nil && p.is("AT") && p.ahead(1).Upper() == "TIME" && p.ahead(2).Upper() == "ZONE" {
		pos := p.peek().Pos
		p.at += 3
		if err := p.node(pos); err != nil {
			return nil, err
		}
		var zone Expr
		zone, err = p.value(p.suffixed)
		if first, ok := x.(*Call); ok && first.Name == AtTimeZone && !p.postgres { // there, the type of x decides
			x = &Call{Pos: first.Pos, Name: AtTimeZone, Args: []Expr{first.Args[0], first.Args[1], zone}}
		} else {
			x = &Call{Pos: pos, Name: AtTimeZone, Args: []Expr{x, zone}}
		}
		if p.postgres {
			p.labels[x] = "timezone"
		}
	}
	return x, err
}
