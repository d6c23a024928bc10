package sql

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/windows"
)

func (p *parser) exprs() ([]expr, error) {
	var list []expr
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
		return errorAt(pos, "", "the script has more than %d operators and operands; split it into several pipelines", maxNodes)
	}
	return nil
}

func (p *parser) enter() error {
	if p.depth == maxNesting {
		return errorAt(p.peek().pos, "", "the query is nested more than %d levels deep; move a part of it into a WITH step", maxNesting)
	}
	p.depth++
	return nil
}

func (p *parser) expr() (expr, error) {
	if err := p.enter(); err != nil {
		return nil, err
	}
	defer func() { p.depth-- }()
	return p.or()
}

func (p *parser) or() (expr, error) {
	return p.chain(p.and, func(t *token) string {
		if t.upper() == "OR" {
			return "OR"
		}
		return ""
	})
}

func (p *parser) and() (expr, error) {
	return p.chain(p.not, func(t *token) string {
		if t.upper() == "AND" {
			return "AND"
		}
		return ""
	})
}

// chain reads operand {op operand}, grouping to the left.
func (p *parser) chain(operand func() (expr, error), op func(*token) string) (expr, error) {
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
		if err := p.node(t.pos); err != nil {
			return nil, err
		}
		y, err := operand()
		if err != nil {
			return nil, err
		}
		x = &binaryExpr{t.pos, o, x, y}
	}
}

func (p *parser) not() (expr, error) {
	t := p.peek()
	if !p.word("NOT") {
		return p.predicate()
	}
	if err := p.enter(); err != nil {
		return nil, err
	}
	defer func() { p.depth-- }()
	if err := p.node(t.pos); err != nil {
		return nil, err
	}
	x, err := p.not()
	return &unaryExpr{t.pos, "NOT", x}, err
}

// predicate reads one comparison; a second one needs parentheses.
func (p *parser) predicate() (expr, error) {
	if all := p.peek(); all.isAll() && p.ahead(1).is("=") {
		p.at += 2
		_, err := p.sum()
		return alwaysTrue(all.pos), err
	}
	x, err := p.concatenation()
	if err != nil {
		return nil, err
	}
	t := p.peek()
	if err := p.node(t.pos); err != nil {
		return nil, err
	}
	if t.is("=") && p.ahead(1).isAll() {
		p.at += 2
		return alwaysTrue(t.pos), nil
	}
	if y, ok, err := p.everydayPredicate(x); ok {
		return y, err
	}
	if isComparison(t) {
		p.at++
		y, err := p.value(p.concatenation)
		if err == nil && isComparison(p.peek()) {
			err = errorAt(p.peek().pos, "", "comparisons cannot be chained; join them with AND, or put the first comparison in parentheses")
		}
		return &binaryExpr{t.pos, t.text, x, y}, err
	}
	if p.word("IS") {
		return p.isTest(t.pos, x)
	}
	not := false
	if next := p.ahead(1).upper(); p.is("NOT") && (next == "BETWEEN" || next == "IN" || next == "LIKE") {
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
		return &between{t.pos, x, lo, hi, not}, err
	case p.word("IN"):
		if p.isSubquery() {
			return p.inSubquery(t.pos, x, not)
		}
		list, err := p.inList()
		return &inList{t.pos, x, list, not}, err
	case p.word("LIKE"):
		y, err := p.value(p.concatenation)
		return &like{t.pos, x, y, not}, err
	}
	return x, nil
}

func isComparison(t *token) bool {
	return t.kind == tokSymbol && slices.Contains([]string{"=", "<>", "<", "<=", ">", ">="}, t.text)
}

func (p *parser) inList() ([]expr, error) {
	if err := p.needSymbol("("); err != nil {
		return nil, err
	}
	var list []expr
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
func (p *parser) value(operand func() (expr, error)) (expr, error) {
	t := p.peek()
	next := p.at + 1
	x, err := operand()
	if t.kind == tokQuoted && p.at == next && !p.postgres {
		p.report(textInDoubleQuotes(t))
	}
	return x, err
}

func textInDoubleQuotes(t *token) *Error {
	return errorAt(t.pos, quoteString(clip(t.text))+", or ["+clip(t.text)+"] if you mean a column", "strings take single quotes, not double quotes")
}

func (p *parser) sum() (expr, error) {
	return p.chain(p.product, func(t *token) string {
		if t.kind == tokSymbol && len(t.text) == 1 && strings.Contains("+-&|^", t.text) {
			return t.text
		}
		return ""
	})
}

func (p *parser) product() (expr, error) {
	return p.chain(p.power, func(t *token) string {
		if t.kind == tokSymbol && len(t.text) == 1 && strings.Contains("*/%", t.text) {
			return t.text
		}
		return ""
	})
}

func (p *parser) prefix() (expr, error) {
	t := p.peek()
	if t.kind != tokSymbol || t.text != "-" && t.text != "+" && t.text != "~" {
		return p.zoned()
	}
	p.at++
	if t.text == "-" && p.peek().kind == tokNumber && !p.ahead(1).is("::") {
		return p.numeral(t.pos, "-")
	}
	if err := p.enter(); err != nil {
		return nil, err
	}
	defer func() { p.depth-- }()
	if err := p.node(t.pos); err != nil {
		return nil, err
	}
	x, err := p.prefix()
	return &unaryExpr{t.pos, t.text, x}, err
}

// numeral reads a number: bigint if it is written without fraction and
// exponent and fits, else float.
func (p *parser) numeral(pos Pos, sign string) (expr, error) {
	t := p.take()
	if i, err := strconv.ParseInt(sign+t.text, 10, 64); err == nil {
		return &literal{pos, windows.BigintOf(i)}, nil
	}
	f, err := strconv.ParseFloat(sign+t.text, 64)
	if err != nil || math.IsInf(f, 0) {
		return nil, errorAt(pos, "a number from -1.8e308 to 1.8e308", "the number %s is out of range", clip(t.text))
	}
	return &literal{pos, windows.FloatOf(f)}, nil
}
