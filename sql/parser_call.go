package sql

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"github.com/gemello/gemello/windows"
)

// call reads the arguments after a function's name.
func (p *parser) call(pos Pos, name string) (expr, error) {
	if err := p.needSymbol("("); err != nil {
		return nil, err
	}
	c := &call{Pos: pos, name: name}
	switch {
	case p.countedVariable(c):
	case p.symbol(")"):
		c.star = equalNames(name, "COUNT")
	case p.isSymbol("*") && p.ahead(1).text == ")":
		p.at += 2
		c.star = true
	case p.isSymbol("*") && p.ahead(1).is(",") && (equalNames(name, "LAG") || equalNames(name, "LAST")):
		p.at += 2
		c.star = true
		if err := p.arguments(c); err != nil {
			return nil, err
		}
	default:
		if next := p.ahead(1); p.is("DISTINCT") && (next.kind != tokSymbol || !strings.Contains("),.", next.text)) {
			p.at++
			c.distinct = true
		} else if p.is("ALL") && aggregates(c) && (isName(next) || next.kind == tokNumber || next.is("(") || next.upper() == "CASE") {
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

// callClauses reads WITHIN GROUP, FILTER and OVER after a call, and returns the condition of FILTER.
func (p *parser) callClauses(c *call) (filter expr, err error) {
	if at := p.peek().pos; p.is("WITHIN") && p.ahead(1).upper() == "GROUP" && p.ahead(2).is("(") {
		p.at += 3
		p.noteEveryday(at, "WITHIN GROUP")
		if err := cmp.Or(p.valueOrder(c), p.needSymbol(")")); err != nil {
			return nil, err
		}
	}
	if at := p.peek().pos; p.is("FILTER") && p.ahead(1).is("(") && p.ahead(2).upper() == "WHERE" {
		p.at += 3
		p.noteEveryday(at, "FILTER")
		if filter, err = p.expr(); err != nil {
			return nil, err
		}
		if err := p.needSymbol(")"); err != nil {
			return nil, err
		}
	}
	if !p.is("OVER") || !p.ahead(1).is("(") && !(p.finite && p.isWindowName()) {
		return filter, nil
	}
	if c.over != nil {
		return nil, errorAt(p.peek().pos, "", "%s cannot have both a sort order and OVER; compute it with GROUP BY in a WITH step, and join that step", clip(c.name))
	}
	before := p.nullOrders
	if c.over, err = p.overClause(); err != nil {
		return nil, err
	}
	o := c.over
	if !p.finite || p.inMatch || slices.Contains(orderedAggregates, strings.ToUpper(c.name)) && len(o.partition) == 0 {
		o.window = nil
	}
	if o.window == nil && p.nullOrders > before {
		return nil, errorAt(o.pos, "", "%s does not take NULLS FIRST or NULLS LAST; sort by x IS NULL first", clip(c.name))
	}
	return filter, nil
}

// isWindowName reports whether OVER is followed by the name of a window that the script defines. Otherwise
// the word can also be that of TIMESTAMP BY f(x) OVER key.
func (p *parser) isWindowName() bool {
	for i := p.at + 2; i+2 < len(p.tokens); i++ {
		if t := p.tokens[i:]; t[2].is("(") && equalNames(t[0].text, p.ahead(1).text) && t[1].upper() == "AS" {
			return isName(p.ahead(1))
		}
	}
	return false
}

// valueOrder reads the ORDER BY of an aggregate's values.
func (p *parser) valueOrder(c *call) error {
	c.over = &overClause{pos: p.peek().pos, within: true}
	if !p.words("ORDER", "BY") {
		return p.unexpected("ORDER BY")
	}
	keys, nullsFirst, err := p.sortKeys()
	if strings.HasPrefix(strings.ToUpper(c.name), "PERCENTILE") || err != nil { // percentiles skip NULL
		c.over.order = keys
		return err
	}
	for i, k := range keys {
		c.over.order = append(c.over.order, placingNulls(k, nullsFirst[i])...)
		if err := p.again(k.x); err != nil {
			return err
		}
	}
	return nil
}

// placingNulls returns the keys that sort the values of a list by k, with NULL first or last. On its own, a
// key puts NULL first with ASC and last with DESC.
func placingNulls(k order, nullsFirst bool) []order {
	if _, placed := k.x.(*isNull); placed || nullsFirst != k.desc {
		return []order{k}
	}
	return []order{{&isNull{k.x.position(), k.x, false}, nullsFirst}, k}
}

// sortKeys reads the keys after the ORDER BY of a call.
func (p *parser) sortKeys() (keys []order, nullsFirst []bool, err error) {
	for more := true; more; more = p.symbol(",") {
		k, err := p.orderKey()
		if err != nil {
			return nil, nil, err
		}
		keys, nullsFirst = append(keys, order{k.x, k.desc}), append(nullsFirst, k.nullsFirst)
	}
	return keys, nullsFirst, nil
}

// arguments reads the arguments of a call and the closing bracket.
func (p *parser) arguments(c *call) error {
	for {
		t := p.peek()
		next := p.at + 1
		x, err := p.expr()
		if err != nil {
			return err
		}
		switch lone := t.kind == tokQuoted && p.at == next && !p.postgres; {
		case lone && len(c.args) == 1 && equalNames(c.name, "GetRecordPropertyValue"):
			x = &literal{t.pos, windows.StringOf(t.text)} // the name of a property is one, too
		case lone && isText(c.name, len(c.args), t.text):
			p.report(textInDoubleQuotes(t))
		}
		c.args = append(c.args, x)
		if p.is("ORDER") && p.ahead(1).upper() == "BY" {
			p.noteEveryday(p.peek().pos, "ORDER BY in a call")
			return cmp.Or(p.valueOrder(c), p.needSymbol(")"))
		}
		if !p.symbol(",") && !(equalNames(c.name, "SUBSTRING") && (p.word("FROM") || p.word("FOR"))) {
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
func (p *parser) overClause() (*overClause, error) {
	at := p.take().pos
	if !p.isSymbol("(") {
		return &overClause{pos: at, window: &windowClause{base: nameRef{p.peek().pos, p.take().text}}}, nil
	}
	return p.overBrackets(at)
}

// overBrackets reads the clauses of OVER in their brackets.
func (p *parser) overBrackets(at Pos) (o *overClause, err error) {
	o, w := &overClause{pos: at}, &windowClause{}
	if err := p.needSymbol("("); err != nil {
		return nil, err
	}
	if t := p.peek(); p.finite && isName(t) && !slices.Contains([]string{"PARTITION", "ORDER", "LIMIT", "ROWS", "RANGE", "GROUPS"}, t.upper()) {
		w.base = nameRef{t.pos, p.take().text}
	}
	if p.words("PARTITION", "BY") {
		if o.partition, err = p.exprs(); err != nil {
			return nil, err
		}
	}
	if p.words("ORDER", "BY") {
		if o.order, w.nullsFirst, err = p.sortKeys(); err != nil {
			return nil, err
		}
	}
	if err := p.frame(w); err != nil {
		return nil, err
	}
	if w.frame == nil && p.word("LIMIT") {
		if !p.is("DURATION") {
			return nil, p.unexpected("DURATION")
		}
		d, err := p.duration()
		if err != nil {
			return nil, err
		}
		o.limit = &d
	}
	if w.frame == nil && p.word("WHEN") {
		if o.when, err = p.expr(); err != nil {
			return nil, err
		}
	}
	if !p.symbol(")") {
		return o, p.unexpected("')'; the clauses of OVER must be in the order PARTITION BY, ORDER BY, LIMIT DURATION, WHEN")
	}
	if o.limit == nil && o.when == nil {
		o.window = w
	}
	return o, nil
}
