package sql

import (
	"cmp"
	"slices"
	"strings"

	"github.com/gemello/gemello/windows"
)

// unnamedColumn is PostgreSQL's name for a column that is an expression.
const unnamedColumn = "?column?"

// query binds a SELECT, or several whose rows are all kept. outer is nil unless they are a subquery.
func (b *binder) query(list []*selectStmt, outer *scope) *relation {
	all, own := orderingOf(list)
	if t := b.traitsOf(list); t.streams && !t.planned && !b.postgres && outer != nil {
		return b.overStep(&sourceItem{pos: list[0].pos}, "SELECT", list)
	}
	if len(list) == 1 {
		return b.selection(list[0], all, outer)
	}
	parts := make([]*relation, len(list))
	for i, q := range list {
		o := own
		if i < len(list)-1 {
			o, _ = orderingOf(list[i : i+1])
		}
		parts[i] = b.selection(q, o, outer)
	}
	r := b.unite(parts)
	b.orderBy(r, all, &scope{block: r.block, tables: []*relation{r}, merged: &relation{}})
	b.limit(r, all)
	return r
}

// selection binds the clauses of one SELECT in the order in which they are evaluated.
func (b *binder) selection(q *selectStmt, o ordering, outer *scope) *relation {
	sc := b.from(q, outer)
	r := &relation{block: sc.block}
	if q.where != nil {
		b.where(r, b.bind(q.where, sc))
	}
	b.items(r, q, sc)
	b.orderBy(r, o, sc)
	for _, x := range q.distinctOn {
		r.distinctOn = append(r.distinctOn, b.resultKey(r, x, "DISTINCT ON", sc))
	}
	b.groupBy(r, q, sc)
	b.computeWindows(r)
	b.expandSeries(r)
	if q.distinct {
		b.distinct(r)
	}
	if q.distinctOn != nil {
		b.keepFirst(r)
	}
	b.limit(r, o)
	return r
}

// where gives a relation the parts of a condition, and takes out those that refer to the outer query.
func (b *binder) where(r *relation, condition expr) {
	isOuter := func(x expr) bool { return containsExpr(x, isOuterRef) && len(references(x)) == 0 }
	for _, x := range conjuncts(nil, condition, map[expr]bool{}) {
		if equal, ok := x.(*binaryExpr); ok && equal.op == "=" {
			inner, outer := equal.x, equal.y
			if isOuter(inner) {
				inner, outer = outer, inner
			}
			if isOuter(outer) && !containsExpr(inner, isOuterRef) {
				outer, _ = rewriteWhole(outer, func(x expr) (expr, bool) {
					if ref, ok := x.(*outerRef); ok {
						return ref.x, true
					}
					return nil, false
				}, keepColumn)
				r.keys = append(r.keys, correlation{inner, outer})
				continue
			}
		}
		b.filter(r.block, x)
	}
}

// items binds the list after SELECT.
func (b *binder) items(r *relation, q *selectStmt, sc *scope) {
	for i, item := range q.items {
		if b.err != nil {
			return
		}
		if item.star {
			r.columns = append(r.columns, b.star(item, sc)...)
			continue
		}
		x := b.bind(item.expr, sc)
		if l, ok := x.(*literal); ok && b.types[l] == TypeUnknown && (!l.value.IsNull() || b.parsed.parameters[l] > 0) {
			x = b.coerce(x, TypeText)
		}
		name := cmp.Or(item.alias, defaultName(item.expr, i))
		if b.postgres && (item.alias == "" || item.implied) {
			name = b.postgresLabel(item, name, sc)
		}
		r.columns = append(r.columns, column{name: name, x: x})
	}
}

// postgresLabel returns the name of a column without an alias. A table's column keeps its own spelling.
func (b *binder) postgresLabel(item selectItem, name string, sc *scope) string {
	if _, isCase := item.expr.(*caseExpr); isCase {
		return "case"
	}
	if _, isTruth := item.expr.(*corrected); isTruth || item.alias == "" && defaultName(item.expr, -1) == "col0" {
		return unnamedColumn
	}
	for _, t := range sc.tables {
		if c := b.named(t.columns, item.pos, name); c != nil && columnPath(item.expr) != nil && !b.isOtherSpelling(c, item.expr.position(), name) {
			return c.name
		}
	}
	return name
}

// withAliases returns a scope in which the names of a SELECT's own columns count, too.
func withAliases(r *relation, sc *scope) *scope {
	inner := *sc
	inner.aliases = r.visible()
	return &inner
}

// position returns the column that a number stands for in a clause.
func (b *binder) position(r *relation, l *literal, clause string) expr {
	columns, n := r.visible(), l.value.Bigint()
	switch {
	case l.value.Kind() != windows.Bigint:
		return b.fail(errorAt(l.Pos, "a column name without single quotes, or the column's position", "%s cannot take the constant %s", clause, clip(printExpr(l))))
	case slices.ContainsFunc(columns[:min(max(n, 0), int64(len(columns)))], func(c column) bool { return c.open != nil }):
		return b.fail(errorAt(l.Pos, "a column name", "%s cannot count columns after *", clause))
	case n < 1 || n > int64(len(columns)):
		return b.fail(errorAt(l.Pos, "a position from 1 to "+decimal(len(columns)), "the query has no column %d for %s", n, clause))
	}
	return b.shared(columns[n-1].x)
}

// resultKey binds a key of ORDER BY or DISTINCT ON, where the columns of the result come first. A key that
// equals a column is that column's expression.
func (b *binder) resultKey(r *relation, x expr, clause string, sc *scope) expr {
	if l, ok := x.(*literal); ok && b.parsed.parameters[l] == 0 {
		return b.position(r, l, clause)
	}
	if path := columnPath(x); len(path) == 1 {
		if c := b.named(r.visible(), x.position(), path[0]); c != nil {
			return b.shared(c.x)
		}
	}
	key := b.bind(x, withAliases(r, sc))
	text := fullText(key)
	for _, c := range r.visible() {
		if b.charge(x.position(), 1); b.err == nil && !containsExpr(key, isWindowCall) && fullText(b.shared(c.x)) == text {
			return c.x
		}
	}
	return key
}

func (b *binder) orderBy(r *relation, o ordering, sc *scope) {
	for _, k := range o.keys {
		k.x = b.resultKey(r, k.x, "ORDER BY", sc)
		k.exact = b.types[k.x] == TypeText
		r.order = append(r.order, k)
	}
}

// groupBy binds GROUP BY and HAVING. A subquery also groups by its keys, so that one run answers for all of them.
func (b *binder) groupBy(r *relation, q *selectStmt, sc *scope) {
	k := r.block
	for _, g := range q.writtenGroup {
		if g.expr == nil {
			k.group = append(k.group, g)
			continue
		}
		keys := []expr{g.expr}
		if row, ok := g.expr.(*call); ok && row.name == rowOfValues {
			keys = row.args
		}
		for _, x := range keys {
			k.group = append(k.group, groupItem{pos: g.pos, expr: b.groupKey(r, x, sc)})
		}
	}
	having := b.bind(q.having, withAliases(r, sc))
	clauses := slices.Concat([]expr{having}, r.distinctOn)
	for _, c := range r.columns {
		clauses = append(clauses, c.x)
	}
	for _, key := range r.order {
		clauses = append(clauses, key.x)
	}
	if k.grouped = len(k.group) > 0 || slices.ContainsFunc(clauses, func(x expr) bool { return containsExpr(x, isAggregateCall) }); !k.grouped {
		if having != nil {
			b.filter(k, having)
		}
		return
	}
	if k.having = having; slices.ContainsFunc(r.visible(), func(c column) bool { return c.open != nil }) {
		b.fail(starWithGroups(q.pos))
	}
	if r.columns = r.visible(); len(r.keys) > 0 && len(k.group) == 0 {
		b.noteEmpty(r, q)
	}
	for _, key := range r.keys {
		k.group = append(k.group, groupItem{pos: q.pos, expr: b.shared(key.inner)})
	}
}

// groupKey binds an item of GROUP BY. Outside of PostgreSQL's dialect, the parser has resolved positions and aliases.
func (b *binder) groupKey(r *relation, x expr, sc *scope) expr {
	if l, ok := x.(*literal); ok && b.postgres {
		key := b.position(r, l, "GROUP BY")
		if containsExpr(key, isAggregateCall) {
			return b.fail(errorAt(l.Pos, "", "column %s is an aggregate, so the query cannot group by it; remove it from GROUP BY", printExpr(l)))
		}
		return key
	}
	if b.postgres && len(columnPath(x)) == 1 {
		sc = withAliases(r, sc)
		sc.aliases = slices.DeleteFunc(sc.aliases, func(c column) bool { return containsExpr(c.x, isAggregateCall) })
	}
	return b.bind(x, sc)
}

// noteEmpty notes what the columns of a subquery that aggregates all of its rows are if it has no rows.
func (b *binder) noteEmpty(r *relation, q *selectStmt) {
	if q.having != nil {
		b.fail(errorAt(q.having.position(), "", "HAVING without GROUP BY is not supported in a subquery that refers to the outer query; compare the subquery's value outside of it"))
	}
	for _, c := range r.columns {
		value, _ := rewriteWhole(b.shared(c.x), func(x expr) (expr, bool) {
			if !isAggregateCall(x) {
				return nil, false
			}
			if strings.Contains(strings.ToUpper(x.(*call).name), "COUNT") {
				return integerAt(x.position(), 0), true
			}
			return &literal{Pos: x.position()}, true
		}, keepColumn)
		r.empty = append(r.empty, value)
	}
}

// distinct removes the duplicates among the rows of a relation.
func (b *binder) distinct(r *relation) {
	r.columns = r.visible()
	k := b.plain(r).block
	k.grouped = true
	for _, c := range r.columns {
		if c.open != nil {
			b.fail(errorAt(k.pos, "a list of columns", "SELECT DISTINCT cannot be used with * of records that have no schema"))
		}
		k.group = append(k.group, groupItem{pos: k.pos, expr: b.shared(c.x)})
	}
	for _, key := range r.keys {
		k.group = append(k.group, groupItem{pos: k.pos, expr: b.shared(key.inner)})
	}
}

// keepFirst applies DISTINCT ON. It groups by the keys and takes the first row of each group with TopOne, which
// unlike a sort needs neither disk nor more than one row for each group.
func (b *binder) keepFirst(r *relation) {
	k := b.plain(r).block
	k.grouped = true
	for _, key := range r.keys {
		r.distinctOn = append(r.distinctOn, key.inner)
	}
	for _, x := range r.distinctOn {
		k.group = append(k.group, groupItem{pos: k.pos, expr: b.shared(x)})
	}
	over := &overClause{pos: k.pos, within: true}
	for _, key := range r.order {
		if x := key.x; !slices.Contains(r.distinctOn, x) {
			if key.exact {
				x = &castExpr{k.pos, x, windows.String, false}
			}
			over.order = append(over.order, placingNulls(order{b.shared(b.shared(x)), key.desc}, key.nullsFirst)...)
		}
	}
	if len(over.order) == 0 {
		over.order = []order{{x: integerAt(k.pos, 0)}}
	}
	record, members := &recordExpr{Pos: k.pos}, map[string]int{}
	first := b.export(k, &call{Pos: k.pos, name: "TopOne", args: []expr{record}, over: over})
	r.distinctOn = nil
	b.move(r, b.newBlock(k.pos, k), func(x expr) expr {
		text := fullText(x)
		if members[text] == 0 {
			record.items = append(record.items, selectItem{pos: k.pos, expr: x, alias: decimal(len(members) + 1)})
			members[text] = len(record.items)
		}
		return memberAt(first, x.position(), []string{decimal(members[text])})
	})
}

// limit applies ORDER BY, LIMIT and OFFSET. In a subquery with keys, they apply to the rows of each key.
func (b *binder) limit(r *relation, o ordering) {
	skipped, kept := o.rows()
	at := r.block.pos
	switch {
	case len(r.keys) == 0:
		o.keys = r.order
		r.block.ordering = o
	case o.limit == nil && skipped == 0:
	case r.empty != nil:
		if kept == 0 || skipped > 0 {
			b.fail(errorAt(at, "", "the subquery has only one row, and its LIMIT or OFFSET drops that row; remove them"))
		}
	case kept == 1 && skipped == 0:
		b.keepFirst(r)
	default:
		number := callOf(at, "ROW_NUMBER")
		number.over = &overClause{pos: at, window: &windowClause{}}
		for _, key := range r.order {
			number.over.order = append(number.over.order, order{key.x, key.desc})
			number.over.window.nullsFirst = append(number.over.window.nullsFirst, key.nullsFirst)
		}
		last := len(r.columns)
		r.columns = append(r.columns, column{x: number})
		b.computeWindows(r)
		b.filter(r.block, &between{at, &binaryExpr{at, "-", r.columns[last].x, integerAt(at, skipped)}, integerAt(at, 1), integerAt(at, kept), false})
		r.columns = r.columns[:last]
	}
	r.order = nil
}

// subquery binds a subquery in an expression, and adds its [Subquery] to the plan.
func (b *binder) subquery(x *call, sc *scope) expr {
	var operands []expr
	for _, operand := range x.args {
		operands = append(operands, b.bind(operand, sc))
	}
	r := b.query(x.sub, sc)
	l, result := &Subquery{Pos: x.Pos, Kind: SubqueryExists}, TypeBoolean
	columns, last := r.visible(), expr(nil)
	switch wanted := max(len(operands), 1); {
	case x.name != scalarSubquery && r.empty != nil:
		return b.fail(errorAt(x.Pos, "a comparison with the subquery's value", "a subquery that refers to the outer query and aggregates all of its rows cannot follow IN or EXISTS"))
	case x.name == existsSubquery:
		if r.columns = nil; len(r.keys) > 0 {
			b.distinct(r)
		}
	case len(columns) != wanted || slices.ContainsFunc(columns, func(c column) bool { return c.open != nil }):
		return b.fail(errorAt(x.Pos, "", "the subquery must select exactly %s", plural(wanted, "column")))
	case x.name == scalarSubquery:
		if l.Kind, result, last = SubqueryValue, b.types[columns[0].x], (&literal{Pos: x.Pos}); r.empty != nil {
			last = r.empty[0]
		}
		r.columns = columns
	default:
		for i := range operands {
			b.unify(&operands[i], &columns[i].x)
			if i < wanted-1 {
				r.keys = append(r.keys, correlation{columns[i].x, operands[i]})
			}
		}
		l.Kind, last, r.columns = SubqueryIn, operands[wanted-1], columns[wanted-1:]
		b.distinct(r)
	}
	found := &call{Pos: x.Pos}
	var outputs []expr
	for _, key := range r.keys {
		outputs, found.args = append(outputs, key.inner), append(found.args, key.outer)
	}
	if l.Keys = len(outputs); last != nil {
		outputs, found.args = append(outputs, r.columns[0].x), append(found.args, last)
	}
	l.Stage = b.project(r.block, numbered(outputs))
	b.out.Subqueries = append(b.out.Subqueries, l)
	found.planned = len(b.out.Subqueries)
	found.name = "(subquery " + decimal(found.planned) + ")"
	return b.typed(found, result)
}
