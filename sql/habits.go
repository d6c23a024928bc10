package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/windows"
)

// Some constructs have Azure's meaning here, and another meaning in most databases. The functions in
// this file warn where the other meaning is the likely one.

// powerWarnings finds the uses of ^ that look like a power: a small, negative or fractional exponent,
// or the base 2 or 10. A text with other bitwise operators, or an operand such as flags, means XOR.
func powerWarnings(tokens []token) (list []Warning) {
	if slices.ContainsFunc(tokens, func(t token) bool { return t.is("&") || t.is("|") || t.is("~") }) {
		return nil
	}
	for i := 1; i < len(tokens)-1 && len(list) < maxErrors; i++ {
		if !tokens[i].is("^") {
			continue
		}
		left, right := &tokens[i-1], &tokens[i+1]
		if right.is("-") || right.is("(") {
			right = &tokens[i+2] // at most the end of the text
		}
		base := left.kind == tokNumber && (left.text == "2" || left.text == "10" || strings.Contains(left.text, "."))
		exponent := right.kind == tokNumber && (len(right.text) == 1 && right.text >= "2" || strings.Contains(right.text, "."))
		names := strings.ToLower(left.text + " " + right.text)
		if (base || exponent) && !slices.ContainsFunc([]string{"flag", "mask", "bits"}, func(s string) bool { return strings.Contains(names, s) }) {
			list = append(list, Warning{tokens[i].pos, "^ is bitwise XOR, so 10 ^ 2 is 8; for a power, write POWER(x, y)"})
		}
	}
	return list
}

// warnOfUnion warns about a UNION without ALL between two queries that may give equal rows. In a
// pipeline, UNION is the usual way to merge streams, so the queries must also have the same source
// and columns.
func (p *parser) warnOfUnion(at Pos, a, b *selectStmt) {
	alike := equalNames(a.from.name, b.from.name)
	for i := range min(len(a.items), len(b.items)) {
		x, y := a.items[i].expr, b.items[i].expr
		if x == nil || y == nil || equalNames(printExpr(x), printExpr(y)) {
			continue
		}
		if alike = false; literalOf(x) != nil && literalOf(y) != nil {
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
func (p *parser) warnOfAssignments(q *selectStmt, labels bool) {
	var suspects []selectItem
	for _, item := range q.items {
		if !p.assignments[item.pos] {
			continue
		}
		x := item.expr
		for b, ok := x.(*binaryExpr); ok && (b.op == "AND" || b.op == "OR"); b, ok = x.(*binaryExpr) {
			x = b.x
		}
		l := literalOf(x)
		if l == nil {
			return // the author names computed columns in this way, and so knows the form
		}
		if !labels || x != item.expr || l.value.Kind() != windows.String || len(suspects) < maxErrors && readsName(q, item.alias) {
			suspects = append(suspects, item)
		}
	}
	for _, item := range suspects {
		name, value := clip(PathText([]string{item.alias})), clip(printExpr(item.expr))
		p.warn(item.pos, name+" = "+value+" in SELECT names a column and does not compare; write ("+name+" = "+value+") to compare, or "+value+" AS "+name+" to name the column")
	}
}

func (p *parser) warn(at Pos, text string) {
	if len(p.warnings) < maxErrors && !p.postgres {
		p.warnings = append(p.warnings, Warning{at, text})
	}
}

// literalOf returns the literal that an expression is, apart from a sign, or nil.
func literalOf(x expr) *literal {
	switch x := x.(type) {
	case *literal:
		return x
	case *corrected: // true or false
		return literalOf(x.now)
	case *unaryExpr:
		return literalOf(x.x)
	}
	return nil
}

// readsName reports whether WHERE or GROUP BY has a column of a name.
func readsName(q *selectStmt, name string) bool {
	named := func(x expr) bool {
		r, ok := x.(*columnRef)
		return ok && len(r.path) == 1 && equalNames(r.path[0], name)
	}
	return containsExpr(q.where, named) || slices.ContainsFunc(q.group, func(g groupItem) bool { return named(g.expr) })
}

// warnOfTimelessRows warns if a window or an analytic function reads the rows of a total, which all
// have the same time.
func (u *compilation) warnOfTimelessRows(q *Query) {
	_, analytic := q.Operator.(*Analytic)
	_, matches := q.Operator.(*Match)
	if windowed := q.Window != nil && (q.Window.Size > 1 || q.Operator != nil); !u.o.Finite || !windowed && !analytic && !matches {
		return
	}
	for _, in := range q.Nodes() {
		if in.Total && len(in.Keys) > 0 {
			u.warnings = append(u.warnings, Warning{in.SourcePos, "the rows of a step with SELECT DISTINCT, or with GROUP BY and no window, all have the time at which the range ends, " +
				"so a later window or analytic function sees one instant; to keep the times, group the step by its columns and System.Timestamp()"})
		}
	}
}
