package sql

import (
	"math"
	"slices"
	"strings"
)

// ordering is what ORDER BY, TOP and LIMIT say about the rows of a finite query.
type ordering struct {
	pos   Pos // of ORDER BY
	keys  []orderKey
	limit *intLit
}

type orderKey struct {
	x                expr
	desc, nullsFirst bool
}

// orPast ends the errors about what only a finite query can have.
const orPast = "or query past records with 'gemello sql'"

// distinct reads DISTINCT, unless the word is the name of a column.
func (p *parser) distinct(q *selectStmt) error {
	next := p.ahead(1)
	switch {
	case !p.is("DISTINCT"):
	case !p.finite && (isName(next) || next.is("*")):
		return errorAt(p.peek().pos, "", "SELECT DISTINCT is not supported in a pipeline; use GROUP BY with a window, "+orPast)
	case p.finite && (isName(next) || next.is("*") || next.is("(") || next.kind == tokString || next.kind == tokNumber || next.upper() == "CASE"):
		p.at++
		q.distinct = true
		if q.top == nil {
			return p.top(q)
		}
	}
	return nil
}

// refuseSubscript returns an error for the [0] of a[0] and the ['b'] of a['b'] in a finite query. Either
// would be read as an alias, and the column would silently have the whole array or record.
func (p *parser) refuseSubscript() error {
	switch t := p.peek(); {
	case !p.finite || t.kind != tokBracket || t.text == "":
	case strings.Trim(t.text, "0123456789") == "":
		return errorAt(t.pos, "", "square brackets cannot select an element; write GetArrayElement(array, %s), or put AS before an alias", clip(t.text))
	case t.text[0] == '\'' || t.text[0] == '"':
		return errorAt(t.pos, "", "square brackets need a dot to select a member; write record.[name] without quotes, or put AS before an alias")
	}
	return nil
}

// isLimit reports whether LIMIT n follows. Without the number, the word is a name.
func (p *parser) isLimit() bool { return p.is("LIMIT") && p.ahead(1).kind == tokNumber }

// ordering reads ORDER BY and LIMIT.
func (p *parser) ordering(q *selectStmt) error {
	o := &q.ordering
	switch o.pos = p.peek().pos; {
	case p.finite:
	case p.is("ORDER"):
		return errorAt(o.pos, "",
			"ORDER BY is not supported in a pipeline, because a stream has no end to sort; rank the records of a window with CollectTop(n) OVER (ORDER BY …), "+orPast)
	case p.isLimit():
		return errorAt(o.pos, "", "LIMIT is not supported in a pipeline, because a stream has no end; remove LIMIT, "+orPast)
	}
	if p.word("ORDER") {
		if err := p.need("BY"); err != nil {
			return err
		}
		for more := true; more; more = p.symbol(",") {
			k, err := p.orderKey()
			if err != nil {
				return err
			}
			o.keys = append(o.keys, k)
		}
	}
	if !p.isLimit() {
		return nil
	}
	if at := p.take().pos; q.top != nil {
		return errorAt(at, "", "the query has both TOP and LIMIT; remove one of them")
	}
	n, err := p.integer("an integer", false)
	if err == nil && (p.is("OFFSET") || p.isSymbol(",")) {
		err = errorAt(p.peek().pos, "", "LIMIT with an offset is not supported; to skip rows, narrow the time range or add a condition to WHERE")
	}
	o.limit = &n
	return err
}

func (p *parser) orderKey() (k orderKey, err error) {
	if k.x, err = p.expr(); err != nil {
		return k, err
	}
	if k.desc = p.word("DESC"); !k.desc {
		p.word("ASC")
	}
	if p.word("NULLS") {
		if k.nullsFirst = p.word("FIRST"); !k.nullsFirst && !p.word("LAST") {
			return k, p.unexpected("FIRST or LAST")
		}
	}
	return k, nil
}

// refuseOrdering reports ORDER BY, TOP and LIMIT in a SELECT that does not give the final rows.
func (p *parser) refuseOrdering(q *selectStmt, where, instead string) {
	switch {
	case !p.finite:
	case q.top != nil:
		p.report(errorAt(q.top.pos, "", "TOP is not supported %s; %s", where, instead))
	case len(q.ordering.keys) > 0:
		p.report(errorAt(q.ordering.pos, "", "ORDER BY is not supported %s; %s", where, instead))
	case q.ordering.limit != nil:
		p.report(errorAt(q.ordering.limit.pos, "", "LIMIT is not supported %s; %s", where, instead))
	}
}

// result takes ORDER BY, TOP and LIMIT out of the SELECT statements that give the result of a finite
// script. Those clauses then apply to the rows of all parts of a UNION.
func (p *parser) result(s *script, parts []*selectStmt) error {
	if s.ordering != nil {
		return errorAt(parts[0].pos, "", "a query over the past has only one result, but the script has a second SELECT; run each SELECT on its own, or combine them with UNION")
	}
	last := parts[len(parts)-1]
	o := last.ordering
	if s.ordering = &o; len(parts) == 1 && last.top != nil {
		o.limit, last.top = last.top, nil
	}
	if o.limit == nil {
		o.limit = &intLit{n: math.MaxInt64}
	}
	if len(parts) == 1 || p.at == p.queryEnd { // otherwise, the last part is in brackets
		last.ordering = ordering{}
	}
	for _, q := range parts {
		p.refuseOrdering(q, "in a part of a UNION", "write ORDER BY and LIMIT after the last SELECT, where they apply to all rows")
		if err := q.selectSortKeys(o.keys); err != nil {
			return err
		}
	}
	return nil
}

// groupTotals gives a finite query that aggregates without a window the window that holds all
// records. Steps, unions and operators then treat the query like any other query with a window.
func (s *selectStmt) groupTotals() error {
	clauses := []expr{s.having}
	for _, item := range s.items {
		clauses = append(clauses, item.expr)
	}
	for _, k := range s.ordering.keys {
		clauses = append(clauses, k.x)
	}
	groups := len(s.group) > 0 || slices.ContainsFunc(clauses, func(x expr) bool { return containsExpr(x, isAggregateCall) })
	if s.distinct {
		if groups {
			return errorAt(s.pos, "", "SELECT DISTINCT cannot be combined with GROUP BY or aggregates; remove DISTINCT, or aggregate in a WITH step and select the distinct rows of that step")
		}
		for _, item := range s.items {
			if item.star {
				return errorAt(item.pos, "a list of columns", "SELECT DISTINCT cannot be used with *")
			}
			s.group = append(s.group, groupItem{pos: item.pos, expr: item.expr})
		}
	} else if !groups || slices.ContainsFunc(s.group, func(g groupItem) bool { return g.expr == nil || s.isSnapshot(g.expr) }) {
		return nil
	}
	s.group = append(s.group, groupItem{pos: s.pos, windows: []*windowDef{{pos: s.pos, kind: wholeRange}}})
	return nil
}

func isAggregateCall(x expr) bool {
	f, ok := x.(*call)
	return ok && aggregates(f) && !isAnalytic(f)
}
