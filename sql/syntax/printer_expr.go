package syntax

import (
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// Levels of precedence, loosest first.
const (
	LevelOr = iota
	levelAnd
	levelNot
	levelPredicate
	levelSum
	levelProduct
	levelPrefix
	levelZone
	levelPrimary
)

func level(x Expr) int {
	switch x := x.(type) {
	case *UnaryExpr:
		if x.Op == "NOT" {
			return levelNot
		}
		return levelPrefix
	case *BinaryExpr:
		switch x.Op {
		case "OR":
			return LevelOr
		case "AND":
			return levelAnd
		case "+", "-", "&", "|", "^":
			return levelSum
		case "*", "/", "%":
			return levelProduct
		}
		return levelPredicate
	case *IsNull, *Between, *InList, *Like:
		return levelPredicate
	case *Call:
		if x.Name == AtTimeZone {
			return levelZone
		}
	case *Literal:
		if negative(x) {
			return levelPrefix
		}
	}
	return levelPrimary
}

func isNumber(v *windows.Value) bool { return v.Kind() == windows.Bigint || v.Kind() == windows.Float }

func negative(x *Literal) bool {
	return isNumber(&x.Value) && strings.HasPrefix(NumberText(&x.Value), "-")
}

func NumberText(v *windows.Value) string {
	if v.Kind() == windows.Bigint {
		return strconv.FormatInt(v.Bigint(), 10)
	}
	s := strconv.FormatFloat(v.Float(), 'g', -1, 64)
	if !strings.ContainsAny(s, ".e") {
		s += ".0"
	}
	return s
}

// Expr writes x, in parentheses if it binds more loosely than least.
func (p *Printer) Expr(x Expr, least int) {
	if p.full() {
		return
	}
	x = p.reading(x)
	if g, ok := x.(*GroupRef); ok && p.Column == nil {
		p.Expr(g.Of, least)
		return
	}
	switch {
	case level(x) < least:
		p.Put("(")
		p.Expr(x, LevelOr)
		p.Put(")")
	case p.Operand != nil && !IsLeaf(x):
		p.Operand(p, x)
	default:
		p.Node(x)
	}
}

// reading returns what the printer writes for an expression that has a spelling for plans, and any other
// expression unchanged.
func (p *Printer) reading(x Expr) Expr {
	s, ok := AsSpelled(x)
	if !ok {
		return x
	}

	if p.Spelling == nil { // for people
		if _, isLiteral := s.X.(*Literal); isLiteral && IsLeaf(s.X) {
			return s.X
		}
		return p.reading(s.InPlan)
	}

	if chosen := p.Spelling(s); chosen != nil {
		return p.reading(chosen)
	}
	return x
}

// Blank returns an empty printer with the settings of p.
func (p *Printer) Blank() *Printer {
	return &Printer{Column: p.Column, Tables: p.Tables, Function: p.Function, Operand: p.Operand, Spelling: p.Spelling, Added: p.Added}
}

// IsLeaf reports whether an expression has no operands.
func IsLeaf(x Expr) bool {
	switch x := x.(type) {
	case *ColumnRef, *GroupRef:
		return true
	case *Literal:
		return x.InPlan == nil
	}
	return false
}

// ColumnPath returns the path of a column, nil for any other expression.
func ColumnPath(x Expr) []string {
	if c, ok := x.(*ColumnRef); ok {
		return c.Path
	}
	return nil
}

// PathText writes the path of a field as a query has to, with brackets where a name needs them.
func PathText(path []string) string {
	names := make([]string, len(path))
	for i, name := range path {
		names[i] = QuoteName(name)
	}
	return strings.Join(names, ".")
}

// pathOf writes the path of a column. Brackets would turn a.$time and a.$tags into members.
func (p *Printer) pathOf(x *ColumnRef) string {
	if builtinAfterSource(x.Path) == "" || x.Own || x.Bracketed || p.asName {
		return PathText(x.Path)
	}

	text := QuoteName(x.Path[0]) + "." + x.Path[1]
	if len(x.Path) > 2 {
		text += "." + PathText(x.Path[2:])
	}
	return text
}

// Node writes x itself, without parentheses around it.
func (p *Printer) Node(x Expr) {
	if s, ok := AsSpelled(x); ok {
		p.Put("either(")
		p.list([]Expr{s.InPlan, s.X})
		p.Put(")")
		return
	}

	own := level(x)
	switch x := x.(type) {
	case *ColumnRef:
		switch {
		case p.Column != nil:
			p.Put(p.Column(x))
		case p.Tables[x.Apply] != "":
			p.Put(PathText(append([]string{p.Tables[x.Apply]}, x.Path...)))
		case len(x.Path) == 1 && isTruthName(x.Path[0]):
			p.Put("[", x.Path[0], "]")
		default:
			p.Put(p.pathOf(x))
		}
	case *GroupRef:
		p.Put("group ", strconv.Itoa(x.At+1))
	case *MemberExpr:
		p.member(x)
	case *RecordExpr:
		p.record(x)
	case *Literal:
		p.literal(x)
	case *UnaryExpr:
		p.unary(x)
	case *BinaryExpr:
		left := own
		if own == levelPredicate {
			left = levelSum
		}
		p.Expr(x.X, left)
		p.Put(" ", x.Op, " ")
		p.Expr(x.Y, own+1)
	case *IsNull:
		p.Expr(x.X, levelSum)
		p.Put(" IS")
		p.not(x.Not)
		p.Put(" NULL")
	case *Between:
		p.Expr(x.X, levelSum)
		p.not(x.Not)
		p.Put(" BETWEEN ")
		p.Expr(x.Lo, levelSum)
		p.Put(" AND ")
		p.Expr(x.Hi, levelSum)
	case *InList:
		p.Expr(x.X, levelSum)
		p.not(x.Not)
		p.Put(" IN (")
		p.list(x.List)
		p.Put(")")
	case *Like:
		p.Expr(x.X, levelSum)
		p.not(x.Not)
		p.Put(" LIKE ")
		p.Expr(x.Pattern, levelSum)
	case *CaseExpr:
		p.caseExpr(x)
	case *CastExpr:
		if x.Try {
			p.Put("TRY_")
		}
		p.Put("CAST(")
		p.Expr(x.X, LevelOr)
		p.Put(" AS ", typeText(x.Kind), ")")
	case *Call:
		p.call(x)
	}
}

func (p *Printer) member(x *MemberExpr) {
	if f, ok := p.reading(x.X).(*Call); ok && !IsOperator(f.Name) {
		p.Expr(x.X, levelPrimary)
	} else {
		p.Expr(x.X, levelPrimary+1)
	}
	for _, name := range x.Path {
		p.Put(".", QuoteName(name))
	}
}

// record writes the record of a step in a form that no text has.
func (p *Printer) record(x *RecordExpr) {
	p.Put("(SELECT ")
	for i, item := range x.Items {
		if item.Added && !p.Added {
			continue
		}
		p.comma(i)
		if item.Expr != nil {
			p.Expr(item.Expr, LevelOr)
		}
		if item.Star {
			p.Put("*")
			continue
		}
		p.Put(" AS ", QuoteName(item.Alias))
	}
	p.Put(")")
}

func (p *Printer) not(not bool) {
	if not {
		p.Put(" NOT")
	}
}

func (p *Printer) literal(x *Literal) {
	switch v := &x.Value; v.Kind() {
	case windows.Bigint, windows.Float:
		p.Put(NumberText(v))
	case windows.String:
		p.Put(QuoteString(v.Str()))
	case windows.Datetime:
		p.Put("CAST('", string(civil.AppendDatetime(nil, v.Datetime())), "' AS datetime)")
	case windows.Bit:
		if p.Column != nil {
			p.Put("bit ") // in a plan, a column can be called true
		}
		p.Put(strconv.FormatBool(v.Bit()))
	case windows.Array, windows.Record: // of a parameter
		p.Put(string(jsontext.AppendValue(nil, v)))
	default:
		p.Put("NULL")
	}
}

func (p *Printer) unary(x *UnaryExpr) {
	if x.Op == "NOT" {
		p.Put("NOT ")
		p.Expr(x.X, levelNot)
		return
	}
	p.Put(x.Op)
	// Two minus signs open a comment, and a sign before a number is part of it.
	least := levelPrefix
	if l, ok := p.reading(x.X).(*Literal); ok && isNumber(&l.Value) {
		least = levelPrimary + 1
	}
	if u, ok := p.reading(x.X).(*UnaryExpr); ok && u.Op == x.Op {
		least = levelPrimary
	}
	p.Expr(x.X, least)
}

func (p *Printer) caseExpr(x *CaseExpr) {
	p.Put("CASE")
	if x.Operand != nil {
		p.Put(" ")
		p.Expr(x.Operand, LevelOr)
	}
	for _, w := range x.Whens {
		p.Put(" WHEN ")
		p.Expr(w.Cond, LevelOr)
		p.Put(" THEN ")
		p.Expr(w.Then, LevelOr)
	}
	if x.Other != nil {
		p.Put(" ELSE ")
		p.Expr(x.Other, LevelOr)
	}
	p.Put(" END")
}

func (p *Printer) call(x *Call) {
	if x.Name == AtTimeZone {
		p.atTimeZone(x)
		return
	}
	if p.operator(x) {
		return
	}
	name := x.Name
	if p.Function != nil {
		name = p.Function(name)
	}
	if name == "System.Window" {
		p.Put(WindowIDText)
		return
	}
	p.Put(name, "(")
	if x.Star {
		p.Put("*")
		p.comma(len(x.Args)) // as in LAG(*, 2)
	}
	if x.Distinct {
		p.Put("DISTINCT ")
	}
	args := x.Args
	if n := len(args); n > 0 && IsRecord(p.reading(args[n-1])) && ImpliesRecord(&Call{Name: x.Name, Args: args[:n-1]}) {
		args = args[:n-1]
	}
	p.list(args)
	o, gap := x.Over, ""
	switch {
	case o == nil:
		p.Put(")")
		return
	case o.Within && !slices.Contains(orderedAggregates, strings.ToUpper(x.Name)):
		gap = " "
	default:
		p.Put(") OVER (")
	}
	section := func(word string) {
		p.Put(gap, word, " ")
		gap = " "
	}
	if len(o.Partition) > 0 {
		section("PARTITION BY")
		p.list(o.Partition)
	}
	for i, x := range o.Order {
		if i == 0 {
			section("ORDER BY")
		}
		p.comma(i)
		p.Expr(x.X, LevelOr)
		if x.Desc {
			p.Put(" DESC")
		}
	}
	if o.Limit != nil {
		section("LIMIT")
		p.Put(o.Limit.Text("Duration"))
	}
	if o.When != nil {
		section("WHEN")
		p.Expr(o.When, LevelOr)
	}
	p.Put(")")
}

// operator writes a call that the text has as an operator, and reports whether the call is one.
func (p *Printer) operator(x *Call) bool {
	switch {
	case x.Name == ConcatOperator || x.Name == DistinctOperator:
		p.Put("(")
		p.Expr(x.Args[0], levelSum)
		p.Put(" ", x.Name, " ")
		p.Expr(x.Args[1], levelSum)
		p.Put(")")
	case p.limit > 0 && x.Name != AtTimeZone && !strings.HasPrefix(x.Name, "::") && strings.Contains(x.Name, " "):
		p.internalCall(x)
	case strings.HasPrefix(x.Name, "::"):
		p.Expr(x.Args[0], levelPrimary)
		p.Put(x.Name)
	default:
		return false
	}
	return true
}

func (p *Printer) atTimeZone(x *Call) {
	for i, arg := range x.Args {
		if i > 0 {
			p.Put(" ", AtTimeZone, " ")
		}
		p.Expr(arg, levelPrimary)
	}
}

// WindowIDText is how System.Window().Id is printed.
const WindowIDText = "System.Window().Id"
