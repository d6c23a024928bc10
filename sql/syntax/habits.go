package syntax

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/windows"
)

// Some constructs have Azure's meaning here, and another meaning in most databases. The functions in
// this file warn where the other meaning is the likely one.

// powerWarnings finds the uses of ^ that look like a power: a small, negative or fractional exponent,
// or the base 2 or 10. A text with other bitwise operators, or an operand such as flags, means XOR.
func powerWarnings(tokens []Token) (list []Warning) {
	if slices.ContainsFunc(tokens, func(t Token) bool { return t.Is("&") || t.Is("|") || t.Is("~") }) {
		return nil
	}
	for i := 1; i < len(tokens)-1 && len(list) < maxErrors; i++ {
		if !tokens[i].Is("^") {
			continue
		}
		left, right := &tokens[i-1], &tokens[i+1]
		if right.Is("-") || right.Is("(") {
			right = &tokens[i+2] // at most the end of the text
		}
		base := left.Kind == TokenNumber && (left.Text == "2" || left.Text == "10" || strings.Contains(left.Text, "."))
		exponent := right.Kind == TokenNumber && (len(right.Text) == 1 && right.Text >= "2" || strings.Contains(right.Text, "."))
		names := strings.ToLower(left.Text + " " + right.Text)
		if (base || exponent) && !slices.ContainsFunc([]string{"flag", "mask", "bits"}, func(s string) bool { return strings.Contains(names, s) }) {
			list = append(list, WarningAt(tokens[i].Pos, "^ is bitwise XOR, so 10 ^ 2 is 8; for a power, write POWER(x, y)"))
		}
	}
	return list
}

// warnOfUnion warns about a UNION without ALL between two queries that may give equal rows. In a
// pipeline, UNION is the usual way to merge streams, so the queries must also have the same source
// and columns.
func (p *parser) warnOfUnion(at Pos, a, b *Select) {
	alike := EqualNames(a.From.Name, b.From.Name)
	for i := range min(len(a.Items), len(b.Items)) {
		x, y := a.Items[i].Expr, b.Items[i].Expr
		if x == nil || y == nil || EqualNames(PrintExpr(x), PrintExpr(y)) {
			continue
		}
		if alike = false; LiteralOf(x) != nil && LiteralOf(y) != nil {
			return // this column tells the rows apart
		}
	}
	const keeps = "UNION keeps duplicate rows; write UNION ALL if you want them, or "
	if p.finite {
		p.warn(at, keeps+"UNION DISTINCT to remove them")
	} else if alike {
		p.warn(at, keeps+"join the conditions of both queries with OR in one SELECT")
	}
}

// warnOfAssignments warns about the items name = expression of a query that look like comparisons.
// With labels, an item such as kind = 'alert' is taken for a label, unless the query reads that name.
func (p *parser) warnOfAssignments(q *Select, labels bool) {
	var suspects []SelectItem
	for _, item := range q.Items {
		if !p.assignments[item.Pos] {
			continue
		}
		x := item.Expr
		for b, ok := x.(*BinaryExpr); ok && (b.Op == "AND" || b.Op == "OR"); b, ok = x.(*BinaryExpr) {
			x = b.X
		}
		l := LiteralOf(x)
		if l == nil {
			return // the author names computed columns in this way, and so knows the form
		}
		if !labels || x != item.Expr || l.Value.Kind() != windows.String || len(suspects) < maxErrors && readsName(q, item.Alias) {
			suspects = append(suspects, item)
		}
	}
	for _, item := range suspects {
		name, value := Clip(PathText([]string{item.Alias})), Clip(PrintExpr(item.Expr))
		p.warn(item.Pos, name+" = "+value+" in SELECT names a column and does not compare; write ("+name+" = "+value+") to compare, or "+value+" AS "+name+" to name the column")
	}
}

func (p *parser) warn(at Pos, text string) {
	if len(p.Warnings) < maxErrors && !p.postgres {
		p.Warnings = append(p.Warnings, WarningAt(at, text))
	}
}

// LiteralOf returns the literal that an expression is, apart from a sign, or nil.
func LiteralOf(x Expr) *Literal {
	switch x := x.(type) {
	case *Literal:
		return x
	case *UnaryExpr:
		return LiteralOf(x.X)
	}
	return nil
}

// readsName reports whether WHERE or GROUP BY has a column of a name.
func readsName(q *Select, name string) bool {
	named := func(x Expr) bool {
		r, ok := x.(*ColumnRef)
		return ok && len(r.Path) == 1 && EqualNames(r.Path[0], name)
	}
	return ContainsExpr(q.Where, named) || slices.ContainsFunc(q.Group, func(g GroupItem) bool { return named(g.Expr) })
}

// foreignWords are words that begin a clause or an operator of other dialects, with what stands for them here.
var foreignWords = map[string]string{
	"QUALIFY": "the window function in a subquery, and the condition in the outer WHERE", "SIMILAR": "LIKE or REGEXMATCH",
	"ASOF": "LEFT JOIN LATERAL (SELECT … WHERE b.time <= a.time ORDER BY b.time DESC LIMIT 1) ON true", "PIVOT": "one aggregate with FILTER (WHERE …) for each column",
}
