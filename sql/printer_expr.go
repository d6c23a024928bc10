package sql

import (
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/windows"
)

// Levels of precedence, loosest first.
const (
	levelOr = iota
	levelAnd
	levelNot
	levelPredicate
	levelSum
	levelProduct
	levelPrefix
	levelZone
	levelPrimary
)

func level(x expr) int {
	switch x := x.(type) {
	case *unaryExpr:
		if x.op == "NOT" {
			return levelNot
		}
		return levelPrefix
	case *binaryExpr:
		switch x.op {
		case "OR":
			return levelOr
		case "AND":
			return levelAnd
		case "+", "-", "&", "|", "^":
			return levelSum
		case "*", "/", "%":
			return levelProduct
		}
		return levelPredicate
	case *isNull, *between, *inList, *like:
		return levelPredicate
	case *call:
		if x.name == atTimeZone {
			return levelZone
		}
	case *literal:
		if negative(x) {
			return levelPrefix
		}
	}
	return levelPrimary
}

func isNumber(v *windows.Value) bool { return v.Kind() == windows.Bigint || v.Kind() == windows.Float }

func negative(x *literal) bool {
	return isNumber(&x.value) && strings.HasPrefix(numberText(&x.value), "-")
}

func numberText(v *windows.Value) string {
	if v.Kind() == windows.Bigint {
		return strconv.FormatInt(v.Bigint(), 10)
	}
	s := strconv.FormatFloat(v.Float(), 'g', -1, 64)
	if !strings.ContainsAny(s, ".e") {
		s += ".0"
	}
	return s
}

// expr writes x, in parentheses if it binds more loosely than least.
func (p *printer) expr(x expr, least int) {
	if p.full() {
		return
	}
	x = p.reading(x)
	if g, ok := x.(*groupRef); ok && p.column == nil {
		p.expr(g.of, least)
		return
	}
	switch {
	case level(x) < least:
		p.put("(")
		p.expr(x, levelOr)
		p.put(")")
	case p.operand != nil && !isLeaf(x):
		p.operand(p, x)
	default:
		p.node(x)
	}
}

// reading returns the side of a corrected expression that the printer writes, and any other
// expression unchanged.
func (p *printer) reading(x expr) expr {
	c, ok := x.(*corrected)
	if !ok {
		return x
	}
	if p.side == bothSides {
		if p.differ(c) {
			return x
		}
	} else if _, isLiteral := c.now.(*literal); isLiteral && p.side == asTyped {
		return c.now
	}
	return p.reading(c.old)
}

// like returns an empty printer with the settings of p.
func (p *printer) like() *printer {
	return &printer{column: p.column, tables: p.tables, function: p.function, operand: p.operand, side: p.side, differ: p.differ}
}

// isLeaf reports whether an expression has no operands.
func isLeaf(x expr) bool {
	switch x.(type) {
	case *columnRef, *literal, *groupRef:
		return true
	}
	return false
}

// columnPath returns the path of a column, nil for any other expression.
func columnPath(x expr) []string {
	if c, ok := x.(*columnRef); ok {
		return c.path
	}
	return nil
}

// PathText writes the path of a field as a query has to, with brackets where a name needs them.
func PathText(path []string) string {
	names := make([]string, len(path))
	for i, name := range path {
		names[i] = quoteName(name)
	}
	return strings.Join(names, ".")
}

// node writes x itself, without parentheses around it.
func (p *printer) node(x expr) {
	own := level(x)
	switch x := x.(type) {
	case *corrected:
		p.put("either(")
		p.list([]expr{x.old, x.now})
		p.put(")")
	case *columnRef:
		switch {
		case p.column != nil:
			p.put(p.column(x))
		case p.tables[x.apply] != "":
			p.put(PathText(append([]string{p.tables[x.apply]}, x.path...)))
		case len(x.path) == 1 && isTruthName(x.path[0]):
			p.put("[", x.path[0], "]")
		default:
			p.put(PathText(x.path))
		}
	case *groupRef:
		p.put("group ", strconv.Itoa(x.at+1))
	case *memberExpr:
		p.member(x)
	case *recordExpr:
		p.record(x)
	case *literal:
		p.literal(x)
	case *unaryExpr:
		p.unary(x)
	case *binaryExpr:
		left := own
		if own == levelPredicate {
			left = levelSum
		}
		p.expr(x.x, left)
		p.put(" ", x.op, " ")
		p.expr(x.y, own+1)
	case *isNull:
		p.expr(x.x, levelSum)
		p.put(" IS")
		p.not(x.not)
		p.put(" NULL")
	case *between:
		p.expr(x.x, levelSum)
		p.not(x.not)
		p.put(" BETWEEN ")
		p.expr(x.lo, levelSum)
		p.put(" AND ")
		p.expr(x.hi, levelSum)
	case *inList:
		p.expr(x.x, levelSum)
		p.not(x.not)
		p.put(" IN (")
		p.list(x.list)
		p.put(")")
	case *like:
		p.expr(x.x, levelSum)
		p.not(x.not)
		p.put(" LIKE ")
		p.expr(x.pattern, levelSum)
	case *caseExpr:
		p.caseExpr(x)
	case *castExpr:
		if x.try {
			p.put("TRY_")
		}
		p.put("CAST(")
		p.expr(x.x, levelOr)
		p.put(" AS ", typeText(x.typ), ")")
	case *call:
		p.call(x)
	}
}

func (p *printer) member(x *memberExpr) {
	if f, ok := p.reading(x.x).(*call); ok && !isOperator(f.name) {
		p.expr(x.x, levelPrimary)
	} else {
		p.expr(x.x, levelPrimary+1)
	}
	for _, name := range x.path {
		p.put(".", quoteName(name))
	}
}

// record writes the record of a step in a form that no text has.
func (p *printer) record(x *recordExpr) {
	p.put("(SELECT ")
	for i, item := range x.items {
		if item.added && p.side != bothSides {
			continue
		}
		p.comma(i)
		if item.expr != nil {
			p.expr(item.expr, levelOr)
		}
		if item.star {
			p.put("*")
			continue
		}
		p.put(" AS ", quoteName(item.alias))
	}
	p.put(")")
}

func (p *printer) not(not bool) {
	if not {
		p.put(" NOT")
	}
}

func (p *printer) literal(x *literal) {
	switch v := &x.value; v.Kind() {
	case windows.Bigint, windows.Float:
		p.put(numberText(v))
	case windows.String:
		p.put(quoteString(v.Str()))
	case windows.Datetime:
		p.put("CAST('", string(civil.AppendDatetime(nil, v.Datetime())), "' AS datetime)")
	case windows.Bit:
		if p.column != nil {
			p.put("bit ") // in a plan, a column can be called true
		}
		p.put(strconv.FormatBool(v.Bit()))
	default:
		p.put("NULL")
	}
}

func (p *printer) unary(x *unaryExpr) {
	if x.op == "NOT" {
		p.put("NOT ")
		p.expr(x.x, levelNot)
		return
	}
	p.put(x.op)
	// Two minus signs open a comment, and a sign before a number is part of it.
	least := levelPrefix
	if l, ok := p.reading(x.x).(*literal); ok && isNumber(&l.value) {
		least = levelPrimary + 1
	}
	if u, ok := p.reading(x.x).(*unaryExpr); ok && u.op == x.op {
		least = levelPrimary
	}
	p.expr(x.x, least)
}

func (p *printer) caseExpr(x *caseExpr) {
	p.put("CASE")
	if x.operand != nil {
		p.put(" ")
		p.expr(x.operand, levelOr)
	}
	for _, w := range x.whens {
		p.put(" WHEN ")
		p.expr(w.cond, levelOr)
		p.put(" THEN ")
		p.expr(w.then, levelOr)
	}
	if x.other != nil {
		p.put(" ELSE ")
		p.expr(x.other, levelOr)
	}
	p.put(" END")
}

func (p *printer) call(x *call) {
	if x.name == atTimeZone {
		p.atTimeZone(x)
		return
	}
	if p.operator(x) {
		return
	}
	name := x.name
	if p.function != nil {
		name = p.function(name)
	}
	if name == "System.Window" {
		p.put(windowIDText)
		return
	}
	p.put(name, "(")
	if x.star {
		p.put("*")
		p.comma(len(x.args)) // as in LAG(*, 2)
	}
	if x.distinct {
		p.put("DISTINCT ")
	}
	args := x.args
	if n := len(args); n > 0 && isRecord(p.reading(args[n-1])) && impliesRecord(&call{name: x.name, args: args[:n-1]}) {
		args = args[:n-1]
	}
	p.list(args)
	o, gap := x.over, ""
	switch {
	case o == nil:
		p.put(")")
		return
	case o.within && !slices.Contains(orderedAggregates, strings.ToUpper(x.name)):
		gap = " "
	default:
		p.put(") OVER (")
	}
	section := func(word string) {
		p.put(gap, word, " ")
		gap = " "
	}
	if len(o.partition) > 0 {
		section("PARTITION BY")
		p.list(o.partition)
	}
	for i, x := range o.order {
		if i == 0 {
			section("ORDER BY")
		}
		p.comma(i)
		p.expr(x.x, levelOr)
		if x.desc {
			p.put(" DESC")
		}
	}
	if o.limit != nil {
		section("LIMIT")
		p.put(o.limit.text("Duration"))
	}
	if o.when != nil {
		section("WHEN")
		p.expr(o.when, levelOr)
	}
	p.put(")")
}

// operator writes a call that the text has as an operator, and reports whether the call is one.
func (p *printer) operator(x *call) bool {
	switch {
	case x.name == concatOperator || x.name == distinctOperator:
		p.put("(")
		p.expr(x.args[0], levelSum)
		p.put(" ", x.name, " ")
		p.expr(x.args[1], levelSum)
		p.put(")")
	case strings.HasPrefix(x.name, "::"):
		p.expr(x.args[0], levelPrimary)
		p.put(x.name)
	default:
		return false
	}
	return true
}
