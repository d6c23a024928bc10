package query

import (
	"slices"
	"strings"
)

// Limits of ORDER BY. A continuation token holds a whole sort key.
const (
	maxOrderTerms = 8
	maxOrderText  = 256 // bytes of a string that decide its place
)

// numbersFirstMark begins the binary form of a query with [Query.NumbersFirst].
const numbersFirstMark = 1

// OrderTerm is one expression of ORDER BY.
type OrderTerm struct {
	Expr       Expr // as it is written; nil for an aggregate function
	Column     int  // the index of the item that the term stands for, or -1
	Descending bool
}

// orderBy reads the ORDER BY clause if there is one.
func (p *parser) orderBy(q *Query) error {
	at := p.tok.at
	if ok, err := p.accept("ORDER"); !ok || err != nil {
		return err
	}
	if err := p.expect("BY"); err != nil {
		return err
	}
	switch {
	case q.From == Jobs:
		return p.failAt(at, "ORDER BY is not supported with FROM devices.jobs")
	case q.Top == 0:
		return p.failAt(at, "ORDER BY requires TOP; add the number of rows, as in SELECT TOP 10")
	}
	for {
		if len(q.OrderBy) == maxOrderTerms {
			return p.fail("ORDER BY has more than %d expressions", maxOrderTerms)
		}
		term, err := p.orderTerm(q)
		if err != nil {
			return err
		}
		if term.Descending = p.tok.is("DESC"); term.Descending || p.tok.is("ASC") {
			if err := p.advance(); err != nil {
				return err
			}
		}
		q.OrderBy = append(q.OrderBy, term)
		if ok, err := p.accept(","); !ok || err != nil {
			return err
		}
	}
}

func (p *parser) orderTerm(q *Query) (term OrderTerm, err error) {
	at := p.tok.at
	if slices.ContainsFunc(aggregateNames[Count:], p.tok.is) && called(p.lexer.in[p.tok.end:]) {
		item, err := p.item()
		if err != nil {
			return term, err
		}
		term.Column = q.columnOf(item.Aggregate, item.Path)
		if term.Column < 0 {
			return term, p.failAt(at, "an aggregate function in ORDER BY must also be a column of SELECT")
		}
		return term, nil
	}
	if term.Expr, err = p.expr(); err != nil {
		return term, err
	}
	term.Column = -1
	switch x := term.Expr.(type) {
	case *Const:
		return term, p.failAt(at, "ORDER BY cannot sort by a constant or a column number; write a path or the name of a column")
	case *Path:
		term.Column = slices.IndexFunc(q.Items, func(it Item) bool {
			return len(x.Steps) == 1 && it.Name == x.Steps[0].Name && (it.Alias != "" || x.field == FieldNone)
		})
		if term.Column < 0 {
			term.Column = q.columnOf(NoAggregate, x)
		}
		if term.Column < 0 && x.field == FieldNone {
			return term, p.failAt(at, "cannot sort by %s, which is not a column or a property of a device; a path starts with latest, tags or properties", clip(string(x.print(nil, 0))))
		}
	}
	if term.Column < 0 && q.Aggregates() {
		return term, p.failAt(at, "a query with aggregate functions or GROUP BY can be sorted only by its columns")
	}
	return term, nil
}

// columnOf returns the index of the item with an aggregate function and a path, or -1.
func (q *Query) columnOf(a Aggregate, path *Path) int {
	return slices.IndexFunc(q.Items, func(it Item) bool { return it.Aggregate == a && (a == Count || it.Path.equal(path)) })
}

func (q *Query) printOrder(b []byte) []byte {
	before := " ORDER BY "
	for _, term := range q.OrderBy {
		b, before = append(b, before...), ", "
		if term.Expr != nil {
			b = term.Expr.print(b, 0)
		} else {
			item := q.Items[term.Column]
			item.Alias = ""
			b = item.print(b)
		}
		if term.Descending {
			b = append(b, " DESC"...)
		}
	}
	return b
}

// AppendSortKey appends bytes whose order is that of ORDER BY, for a query without aggregates. No
// key is a prefix of another key, so the caller can append a tie-breaker.
func (q *Query) AppendSortKey(dst []byte, s Source) []byte {
	for _, term := range q.OrderBy {
		var v Value
		if term.Column >= 0 {
			v = s.Lookup(q.Items[term.Column].Path)
		} else {
			v = term.Expr.eval(&scope{source: s})
		}
		dst = q.appendTerm(dst, &v, term)
	}
	return dst
}

// appendTerm appends the part of a sort key for the value of one term.
func (q *Query) appendTerm(dst []byte, v *Value, term OrderTerm) []byte {
	if q.NumbersFirst {
		path, _ := term.Expr.(*Path)
		if term.Column >= 0 {
			path = q.Items[term.Column].Path
		}
		if v = path.reading(v); v.kind == String && term.Descending {
			dst = append(dst, 0xfe, v.tier()) // after the inverted tags of numbers and booleans
		}
	}
	return appendSortValue(dst, v, term.Descending)
}

// tier orders numbers before dates, and dates before other strings.
func (v *Value) tier() byte {
	if v.kind == Number {
		return indexNumber
	}
	if _, ok := parseDateOf(v.str); ok {
		return indexDate
	}
	return indexString
}

// appendSortValue orders booleans before numbers, dates and other strings. All other values come
// last in both directions.
func appendSortValue(dst []byte, v *Value, descending bool) []byte {
	from := len(dst)
	switch v.kind {
	case Bool:
		dst = appendIndexBool(dst, v.truth)
	case Number:
		dst = appendIndexNumber(dst, v.num)
	case String:
		if at, ok := parseDateOf(v.str); ok {
			dst = appendIndexDate(dst, at)
			break
		}
		// As in an index, 00 FF stands for a zero byte, so that 00 01 can end the text.
		text := strings.ReplaceAll(v.str[:min(len(v.str), maxOrderText)], "\x00", "\x00\xff")
		dst = append(append(append(dst, indexString), text[:min(len(text), maxOrderText)]...), 0, 1)
	default:
		return append(dst, 0xff)
	}
	for i := from; descending && i < len(dst); i++ {
		dst[i] = ^dst[i]
	}
	return dst
}

// sorted returns the groups by a key whose order is that of the query's rows.
func (g *Groups) sorted() map[string]*group {
	if g.query.OrderBy == nil {
		return g.byKey
	}
	sorted := make(map[string]*group, len(g.byKey))
	for key, one := range g.byKey {
		var b []byte
		for _, term := range g.query.OrderBy {
			v := g.column(one, term.Column)
			b = g.query.appendTerm(b, &v, term)
		}
		sorted[string(b)+key] = one
	}
	return sorted
}
