package syntax

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"github.com/gemello/gemello/windows"
)

// call reads the arguments after a function's name.
func (p *parser) call(pos Pos, name string) (Expr, error) {
	if err := p.needSymbol("("); err != nil {
		return nil, err
	}
	c := &Call{Pos: pos, Name: name}
	switch {
	case p.countedVariable(c):
	case p.symbol(")"):
		c.Star = EqualNames(name, "COUNT")
	case p.isSymbol("*") && p.ahead(1).Text == ")":
		p.at += 2
		c.Star = true
	case p.isSymbol("*") && p.ahead(1).Is(",") && (EqualNames(name, "LAG") || EqualNames(name, "LAST")):
		p.at += 2
		c.Star = true
		if err := p.arguments(c); err != nil {
			return nil, err
		}
	case p.postgres && EqualNames(name, "TRIM"):
		if err := p.trimArguments(c); err != nil {
			return nil, err
		}
	default:
		if next := p.ahead(1); p.is("DISTINCT") && (next.Kind != TokenSymbol || !strings.Contains("),.", next.Text)) {
			p.at++
			c.Distinct = true
		} else if p.isAllValues(c) {
			p.at++ // the opposite of DISTINCT, and the default
		}
		if err := p.arguments(c); err != nil {
			return nil, err
		}
	}
	filter, err := p.callClauses(c)
	if err != nil {
		return nil, err
	}
	return p.everydayCall(c, filter)
}

// isAllValues reports whether the arguments of a call begin with the keyword ALL, and not with a field of that name.
func (p *parser) isAllValues(c *Call) bool {
	if !p.is("ALL") {
		return false
	}

	next := p.ahead(1)
	if p.postgres { // it reserves the word, so ALL -v is no difference
		return next.Kind != TokenSymbol || slices.Contains([]string{"(", "-", "+", "~"}, next.Text)
	}

	beginsOperand := isName(next) || next.Kind == TokenNumber || next.Is("(")
	return IsAggregate(c) && (beginsOperand || next.Upper() == "CASE")
}

// callClauses reads WITHIN GROUP, FILTER and OVER after a call, and returns the condition of FILTER.
func (p *parser) callClauses(c *Call) (filter Expr, err error) {
	if p.is("WITHIN") && p.ahead(1).Upper() == "GROUP" && p.ahead(2).Is("(") {
		p.at += 3
		p.Borrows = true
		if err := cmp.Or(p.valueOrder(c), p.needSymbol(")")); err != nil {
			return nil, err
		}
	}
	if p.is("FILTER") && p.ahead(1).Is("(") && p.ahead(2).Upper() == "WHERE" {
		p.at += 3
		p.Borrows = true
		if filter, err = p.expr(); err != nil {
			return nil, err
		}
		if err := p.needSymbol(")"); err != nil {
			return nil, err
		}
	}
	if !p.is("OVER") || !p.ahead(1).Is("(") && !(p.finite && p.isWindowName()) {
		return filter, nil
	}
	if c.Over != nil {
		return nil, ErrorAt(p.peek().Pos, "", "%s cannot have both a sort order and OVER; compute it with GROUP BY in a WITH step, and join that step", Clip(c.Name))
	}
	before := p.nullOrders
	if c.Over, err = p.overClause(); err != nil {
		return nil, err
	}
	o := c.Over
	if !p.finite || p.inMatch || slices.Contains(orderedAggregates, strings.ToUpper(c.Name)) && len(o.Partition) == 0 {
		o.Window = nil
	}
	if o.Window == nil && p.nullOrders > before {
		return nil, ErrorAt(o.Pos, "", "%s does not take NULLS FIRST or NULLS LAST; sort by x IS NULL first", Clip(c.Name))
	}
	return filter, nil
}

// isWindowName reports whether OVER is followed by the name of a window that the script defines. Otherwise
// the word can also be that of TIMESTAMP BY f(x) OVER key.
func (p *parser) isWindowName() bool {
	for i := p.at + 2; i+2 < len(p.tokens); i++ {
		if t := p.tokens[i:]; t[2].Is("(") && EqualNames(t[0].Text, p.ahead(1).Text) && t[1].Upper() == "AS" {
			return isName(p.ahead(1))
		}
	}
	return false
}

// valueOrder reads the ORDER BY of an aggregate's values.
func (p *parser) valueOrder(c *Call) error {
	c.Over = &OverClause{Pos: p.peek().Pos, Within: true}
	if !p.words("ORDER", "BY") {
		return p.unexpected("ORDER BY")
	}
	keys, nullsFirst, err := p.sortKeys()
	if strings.HasPrefix(strings.ToUpper(c.Name), "PERCENTILE") || EqualNames(c.Name, Mode) || err != nil { // these skip NULL
		c.Over.Order = keys
		return err
	}
	for i, k := range keys {
		if c.Distinct && !slices.ContainsFunc(c.Args, func(x Expr) bool { return EqualNames(PrintExpr(x), PrintExpr(k.X)) }) {
			return ErrorAt(k.X.Position(), "", "an aggregate with DISTINCT can be sorted only by its argument")
		}
		c.Over.Order = append(c.Over.Order, PlacingNulls(k, nullsFirst[i])...)
		if err := p.again(k.X); err != nil {
			return err
		}
	}
	return nil
}

// PlacingNulls returns the keys that sort the values of a list by k, with NULL first or last. On its own, a
// key puts NULL first with ASC and last with DESC.
func PlacingNulls(k Order, nullsFirst bool) []Order {
	if _, placed := k.X.(*IsNull); placed || nullsFirst != k.Desc {
		return []Order{k}
	}
	return []Order{{&IsNull{k.X.Position(), k.X, false}, nullsFirst}, k}
}

// sortKeys reads the keys after the ORDER BY of a call.
func (p *parser) sortKeys() (keys []Order, nullsFirst []bool, err error) {
	for more := true; more; more = p.symbol(",") {
		k, err := p.orderKey()
		if err != nil {
			return nil, nil, err
		}
		keys, nullsFirst = append(keys, Order{k.X, k.Desc}), append(nullsFirst, k.NullsFirst)
	}
	return keys, nullsFirst, nil
}

// arguments reads the arguments of a call and the closing bracket.
func (p *parser) arguments(c *Call) error {
	for {
		if p.isNamedArgument(c) {
			return p.namedArguments(c)
		}
		t := p.peek()
		next := p.at + 1
		x, err := p.expr()
		if err != nil {
			return err
		}
		switch lone := t.Kind == TokenQuoted && p.at == next && !p.postgres; {
		case lone && len(c.Args) == 1 && EqualNames(c.Name, "GetRecordPropertyValue"):
			x = &Literal{Pos: t.Pos, Value: windows.StringOf(t.Text)} // the name of a property is one, too
		case lone && isText(c.Name, len(c.Args), t.Text):
			p.report(textInDoubleQuotes(t))
		}
		c.Args = append(c.Args, x)
		if p.is("ORDER") && p.ahead(1).Upper() == "BY" {
			p.Borrows = true
			return cmp.Or(p.valueOrder(c), p.needSymbol(")"))
		}
		if p.postgres && len(c.Args) == 1 && p.is("FOR") {
			c.Args = append(c.Args, IntegerAt(c.Pos, 1))
		}
		if !p.symbol(",") && !(EqualNames(c.Name, "SUBSTRING") && (p.word("FROM") || p.word("FOR"))) {
			return p.needSymbol(")")
		}
	}
}

// textArguments are the arguments, from 0, that are hardly ever a column.
var textArguments = map[string][]int{
	"CHARINDEX": {0}, "CONCAT_WS": {0}, "GETMETADATAPROPERTYVALUE": {1},
	"PATINDEX": {0}, "REGEXMATCH": {1}, "REPLACE": {1, 2}, "STUFF": {3}, "TRANSLATE": {1, 2},
}

// isText reports whether an argument in double quotes is meant as a text: by
// its place, or because no column has such a name.
func isText(function string, place int, text string) bool {
	return slices.Contains(textArguments[strings.ToUpper(function)], place) ||
		strings.TrimSpace(text) != text ||
		!strings.ContainsFunc(text, func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) })
}

// overClause reads OVER with its clauses, or with the name of a window.
func (p *parser) overClause() (*OverClause, error) {
	at := p.take().Pos
	if !p.isSymbol("(") {
		return &OverClause{Pos: at, Window: &WindowClause{base: NameRef{p.peek().Pos, p.take().Text}}}, nil
	}
	return p.overBrackets(at)
}

// overBrackets reads the clauses of OVER in their brackets.
func (p *parser) overBrackets(at Pos) (o *OverClause, err error) {
	o, w := &OverClause{Pos: at}, &WindowClause{}
	if err := p.needSymbol("("); err != nil {
		return nil, err
	}
	if t := p.peek(); p.finite && isName(t) && !slices.Contains([]string{"PARTITION", "ORDER", "LIMIT", "ROWS", "RANGE", "GROUPS"}, t.Upper()) {
		w.base = NameRef{t.Pos, p.take().Text}
	}
	if p.words("PARTITION", "BY") {
		if o.Partition, err = p.exprs(); err != nil {
			return nil, err
		}
	}
	if p.words("ORDER", "BY") {
		if o.Order, w.NullsFirst, err = p.sortKeys(); err != nil {
			return nil, err
		}
	}
	if err := p.frame(w); err != nil {
		return nil, err
	}
	if w.Frame == nil && p.word("LIMIT") {
		if !p.is("DURATION") {
			return nil, p.unexpected("DURATION")
		}
		d, err := p.duration()
		if err != nil {
			return nil, err
		}
		o.Limit = &d
	}
	if w.Frame == nil && p.word("WHEN") {
		if o.When, err = p.expr(); err != nil {
			return nil, err
		}
	}
	if !p.symbol(")") {
		return o, p.unexpected("')'; the clauses of OVER must be in the order PARTITION BY, ORDER BY, LIMIT DURATION, WHEN")
	}
	if o.Limit == nil && o.When == nil {
		o.Window = w
	}
	return o, nil
}
