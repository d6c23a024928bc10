package sql

import (
	"cmp"
	"slices"
	"strings"

	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// query binds a SELECT, or several whose rows are all kept. outer is nil unless they are a subquery.
func (b *binder) query(list []*syntax.Select, outer *scope) *relation {
	all, own := syntax.OrderingOf(list)
	if t := b.traitsOf(list); t.streams && !t.planned && !b.postgres && outer != nil {
		return b.overStep(&syntax.SourceItem{Pos: list[0].Pos}, "SELECT", list)
	}
	if len(list) == 1 {
		return b.selection(list[0], all, outer)
	}
	parts := make([]*relation, len(list))
	for i, q := range list {
		o := own
		if i < len(list)-1 {
			o, _ = syntax.OrderingOf(list[i : i+1])
		}
		parts[i] = b.selection(q, o, outer)
	}
	r := b.unite(parts, outer)
	b.orderBy(r, all, &scope{block: r.block, tables: []*relation{r}, merged: &relation{}})
	b.limit(r, all)
	return r
}

// selection binds the clauses of one SELECT in the order in which they are evaluated.
func (b *binder) selection(q *syntax.Select, o syntax.Ordering, outer *scope) *relation {
	defer b.setAround(slices.Concat(b.around, q.Sources()))()
	sc := b.from(q, outer)
	b.joinNearestValues(q, sc)
	r := &relation{block: sc.block}
	if sc.taken != nil {
		r.keys = []correlation{{sc.taken.table.columns[0], outer.domain.outer}}
	}
	where := b.where(r, q.Where, sc)
	b.items(r, q, sc)
	b.orderBy(r, o, sc)
	for _, x := range q.DistinctOn {
		r.distinctOn = append(r.distinctOn, b.resultKey(r, x, "DISTINCT ON", sc))
	}
	b.groupBy(r, q, sc)
	gapKey, gaps := b.planGaps(r, where)
	b.countValues(r)
	if gapKey >= 0 {
		b.fillGaps(r, gapKey, gaps)
	}
	b.computeWindows(r)
	b.expandSets(r, false)
	if q.Distinct {
		b.distinct(r)
	}
	if q.DistinctOn != nil {
		b.keepFirst(r)
	}
	b.limit(r, o)
	return r
}

// where gives a relation the parts of a condition, and returns them. The equalities with the outer query become keys.
func (b *binder) where(r *relation, condition syntax.Expr, sc *scope) (all syntax.Expr) {
	var early, late []syntax.Expr // subqueries come last, so that the other parts narrow their domains
	for _, x := range conjuncts(nil, b.spellOutTables(condition, sc), map[syntax.Expr]bool{nil: true}) {
		if syntax.ContainsExpr(x, isSubqueryCall) {
			late = append(late, x)
		} else {
			early = append(early, x)
		}
	}
	for _, x := range append(early, late...) {
		x = b.condition(x, sc)
		if operator, sides := b.outerComparison(x); operator == "=" && sc.taken == nil {
			r.keys = append(r.keys, sides)
			continue
		}
		x = b.local(x, sc)
		b.filter(r.block, x)
		all = and(all, x)
	}
	return all
}

// items binds the list after SELECT.
func (b *binder) items(r *relation, q *syntax.Select, sc *scope) {
	for i, item := range q.Items {
		if b.err != nil {
			return
		}
		if item.Star {
			r.columns = append(r.columns, b.star(item, sc)...)
			continue
		}
		x := b.clause(item.Expr, sc)
		if l, ok := x.(*syntax.Literal); ok && b.types[l] == syntax.TypeUnknown && (!l.Value.IsNull() || b.parsed.Parameters[l] > 0) {
			x = b.coerce(x, syntax.TypeText)
		}
		name := cmp.Or(item.Alias, syntax.DefaultName(item.Expr, i))
		if b.postgres && (item.Alias == "" || item.Implied) {
			name = b.postgresLabel(item, name, sc)
		}
		r.columns = append(r.columns, column{name: name, x: x})
	}
}

// postgresLabel returns the name of a column without an alias. A table's column keeps its own spelling.
func (b *binder) postgresLabel(item syntax.SelectItem, name string, sc *scope) string {
	if _, isCase := item.Expr.(*syntax.CaseExpr); isCase {
		return "case"
	}
	if _, isTruth := syntax.AsSpelled(item.Expr); isTruth || item.Alias == "" && syntax.DefaultName(item.Expr, -1) == "col0" {
		return syntax.UnnamedColumn
	}
	for _, t := range sc.tables {
		if c := b.named(t.columns, item.Pos, name); c != nil && syntax.ColumnPath(item.Expr) != nil && !b.isOtherSpelling(c, item.Expr.Position(), name) {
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
func (b *binder) position(r *relation, l *syntax.Literal, clause string) syntax.Expr {
	columns, n := r.visible(), l.Value.Bigint()
	switch {
	case l.Value.Kind() != windows.Bigint:
		return b.fail(syntax.ErrorAt(l.Pos, "a column name without single quotes, or the column's position", "%s cannot take the constant %s", clause, syntax.Clip(syntax.PrintExpr(l))))
	case slices.ContainsFunc(columns[:min(max(n, 0), int64(len(columns)))], func(c column) bool { return c.open != nil }):
		return b.fail(syntax.ErrorAt(l.Pos, "a column name", "%s cannot count columns after *", clause))
	case n < 1 || n > int64(len(columns)):
		return b.fail(syntax.ErrorOf(errkind.UnknownColumn, l.Pos, "a position from 1 to "+decimal(len(columns)), "the query has no column %d for %s", n, clause))
	}
	return b.shared(columns[n-1].x)
}

// resultKey binds a key of ORDER BY or DISTINCT ON, where the columns of the result come first. A key that
// equals a column is that column's expression.
func (b *binder) resultKey(r *relation, x syntax.Expr, clause string, sc *scope) syntax.Expr {
	if l, ok := x.(*syntax.Literal); ok && b.parsed.Parameters[l] == 0 {
		return b.position(r, l, clause)
	}
	if path := syntax.ColumnPath(x); len(path) == 1 {
		if c := b.named(r.visible(), x.Position(), path[0]); c != nil {
			return b.shared(c.x)
		}
	}
	key := b.clause(x, withAliases(r, sc))
	text := fullText(key)
	for _, c := range r.visible() {
		if b.charge(x.Position(), 1); b.err == nil && !syntax.ContainsExpr(key, syntax.IsWindowCall) && fullText(b.shared(c.x)) == text {
			return c.x
		}
	}
	return key
}

func (b *binder) orderBy(r *relation, o syntax.Ordering, sc *scope) {
	for _, k := range o.Keys {
		k.X = b.resultKey(r, k.X, "ORDER BY", sc)
		b.warnOfTextOrder(k.X)
		k.Exact = b.types[k.X] == syntax.TypeText
		r.order = append(r.order, k)
	}
}

// groupBy binds GROUP BY and HAVING. A subquery also groups by its keys, so that one run answers for all of them.
func (b *binder) groupBy(r *relation, q *syntax.Select, sc *scope) {
	var group []syntax.GroupItem // not yet in the block, whose rows a domain may need
	for _, g := range q.WrittenGroup {
		if g.Expr == nil {
			group = append(group, g)
			continue
		}
		keys := []syntax.Expr{g.Expr}
		if row, ok := g.Expr.(*syntax.Call); ok && row.Name == syntax.RowOfValues {
			keys = row.Args
		}
		for _, x := range keys {
			group = append(group, syntax.GroupItem{Pos: g.Pos, Expr: b.groupKey(r, x, sc)})
		}
	}
	k, having := r.block, b.localCondition(q.Having, withAliases(r, sc))
	aggregates := r.has(syntax.IsAggregateCall) || syntax.ContainsExpr(having, syntax.IsAggregateCall)
	havingGroups := having != nil && b.postgres && !k.streams // in gemello's dialect, HAVING alone is a filter
	k.group, k.grouped = group, len(group) > 0 || aggregates || havingGroups
	if !k.grouped {
		if having != nil {
			b.filter(k, having)
		}
		return
	}
	if k.having = having; slices.ContainsFunc(r.visible(), func(c column) bool { return c.open != nil }) {
		b.fail(starWithGroups(q.Pos))
	}
	if r.columns = r.visible(); len(r.keys) > 0 && len(k.group) == 0 {
		b.noteEmpty(r, q, sc)
	}
	for _, key := range slices.Concat(r.keys, sc.outerValues()) {
		k.group = append(k.group, syntax.GroupItem{Pos: q.Pos, Expr: b.shared(key.inner)})
	}
}

// groupKey binds an item of GROUP BY. Outside of PostgreSQL's dialect, the parser has resolved positions and aliases.
func (b *binder) groupKey(r *relation, x syntax.Expr, sc *scope) syntax.Expr {
	if l, ok := x.(*syntax.Literal); ok && b.postgres {
		key := b.position(r, l, "GROUP BY")
		if syntax.ContainsExpr(key, syntax.IsAggregateCall) {
			return b.fail(syntax.ErrorAt(l.Pos, "", "column %s is an aggregate, so the query cannot group by it; remove it from GROUP BY", syntax.PrintExpr(l)))
		}
		return key
	}
	if b.postgres && len(syntax.ColumnPath(x)) == 1 {
		sc = withAliases(r, sc)
		sc.aliases = slices.DeleteFunc(sc.aliases, func(c column) bool { return syntax.ContainsExpr(c.x, syntax.IsAggregateCall) })
	}
	return b.clause(x, sc)
}

// noteEmpty notes what the columns of a subquery that aggregates all of its rows are if it has no rows.
func (b *binder) noteEmpty(r *relation, q *syntax.Select, sc *scope) {
	if q.Having != nil {
		b.fail(syntax.ErrorOf(errkind.NotSupported, q.Having.Position(), "",
			"HAVING without GROUP BY is not supported in a subquery that refers to the outer query; compare the subquery's value outside of it"))
	}
	for _, c := range r.columns {
		value, _ := syntax.RewriteWhole(b.shared(c.x), func(x syntax.Expr) (syntax.Expr, bool) {
			for _, v := range sc.outerValues() {
				if path := syntax.ColumnPath(x); len(path) > 0 && isColumn(v.inner, path[0]) {
					return v.outer, true
				}
			}
			if !syntax.IsAggregateCall(x) {
				return nil, false
			}
			if strings.Contains(strings.ToUpper(x.(*syntax.Call).Name), "COUNT") {
				return syntax.IntegerAt(x.Position(), 0), true
			}
			return &syntax.Literal{Pos: x.Position()}, true
		}, syntax.KeepColumn)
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
			b.fail(syntax.ErrorAt(k.pos, "a list of columns", "SELECT DISTINCT cannot be used with * of records that have no schema"))
		}
		k.group = append(k.group, syntax.GroupItem{Pos: k.pos, Expr: b.shared(c.x)})
	}
	for _, key := range r.keys {
		k.group = append(k.group, syntax.GroupItem{Pos: k.pos, Expr: b.shared(key.inner)})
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
		k.group = append(k.group, syntax.GroupItem{Pos: k.pos, Expr: b.shared(x)})
	}
	record, members := &syntax.RecordExpr{Pos: k.pos}, map[string]int{}
	first := b.export(k, &syntax.Call{Pos: k.pos, Name: "TopOne", Args: []syntax.Expr{record}, Over: b.valueOrder(r)})
	r.distinctOn = nil
	b.move(r, b.newBlock(k.pos, k), func(x syntax.Expr) syntax.Expr {
		text := fullText(x)
		if members[text] == 0 {
			record.Items = append(record.Items, syntax.SelectItem{Pos: k.pos, Expr: x, Alias: decimal(len(members) + 1)})
			members[text] = len(record.Items)
		}
		return memberAt(first, x.Position(), []string{decimal(members[text])})
	})
}

// valueOrder returns the ORDER BY of a relation as that of an aggregate's values.
func (b *binder) valueOrder(r *relation) *syntax.OverClause {
	over := &syntax.OverClause{Pos: r.block.pos, Within: true}
	for _, key := range r.order {
		if !slices.Contains(r.distinctOn, key.X) {
			over.Order = append(over.Order, syntax.PlacingNulls(syntax.Order{X: b.shared(b.shared(b.sortable(key.X))), Desc: key.Desc}, key.NullsFirst)...)
		}
	}
	if len(over.Order) == 0 {
		over.Order = []syntax.Order{{X: syntax.IntegerAt(over.Pos, 0)}}
	}
	return over
}

// limit applies ORDER BY, LIMIT and OFFSET. In a subquery with keys, they apply to the rows of each key.
func (b *binder) limit(r *relation, o syntax.Ordering) {
	skipped, kept := o.Rows()
	at := r.block.pos
	switch {
	case len(r.keys) == 0:
		o.Keys = slices.Clone(r.order)
		r.block.ordering = o
	case o.Limit == nil && skipped == 0:
	case r.empty != nil:
		if kept == 0 || skipped > 0 {
			b.fail(syntax.ErrorAt(at, "", "the subquery has only one row, and its LIMIT or OFFSET drops that row; remove them"))
		}
	case kept == 1 && skipped == 0:
		b.keepFirst(r)
	default:
		number := syntax.CallOf(at, "ROW_NUMBER")
		number.Over = &syntax.OverClause{Pos: at, Window: &syntax.WindowClause{}}
		for _, key := range r.order {
			number.Over.Order = append(number.Over.Order, syntax.Order{X: key.X, Desc: key.Desc})
			number.Over.Window.NullsFirst = append(number.Over.Window.NullsFirst, key.NullsFirst)
		}
		last := len(r.columns)
		r.columns = append(r.columns, column{x: number})
		b.computeWindows(r)
		b.filter(r.block, &syntax.Between{Pos: at, X: &syntax.BinaryExpr{Pos: at, Op: "-", X: r.columns[last].x, Y: syntax.IntegerAt(at, skipped)}, Lo: syntax.IntegerAt(at, 1), Hi: syntax.IntegerAt(at, kept), Not: false})
		r.columns = r.columns[:last]
	}
}

// subquery binds a subquery in an expression, and adds its [Subquery] to the plan.
func (b *binder) subquery(x *syntax.Call, sc *scope) syntax.Expr {
	if joined := b.named(sc.merged.columns, x.Pos, nearestColumn(x)); joined != nil {
		return b.shared(joined.x)
	}
	var operands []syntax.Expr
	for _, operand := range x.Args {
		operands = append(operands, b.bind(operand, sc))
	}
	r := b.dependent(sc, func(outer *scope) *relation { return b.query(x.Sub, outer) })
	l, result := &Subquery{Pos: x.Pos, Kind: SubqueryExists}, syntax.TypeBoolean
	columns, last := r.visible(), syntax.Expr(nil)
	switch wanted := max(len(operands), 1); {
	case x.Name != syntax.ScalarSubquery && r.empty != nil:
		return b.fail(syntax.ErrorAt(x.Pos, "a comparison with the subquery's value", "a subquery that refers to the outer query and aggregates all of its rows cannot follow IN, EXISTS or ARRAY"))
	case x.Name == syntax.ExistsSubquery:
		if r.columns = nil; len(r.keys) > 0 {
			b.distinct(r)
		}
	case len(columns) != wanted || slices.ContainsFunc(columns, func(c column) bool { return c.open != nil }):
		return b.fail(syntax.ErrorAt(x.Pos, "", "the subquery must select exactly %s", plural.Count(wanted, "column")))
	case x.Name == syntax.ArraySubquery:
		r.columns = columns
		last = b.collectRows(r)
		l.Kind, result = SubqueryValue, b.types[r.columns[0].x]
	case x.Name == syntax.ScalarSubquery:
		if l.Kind, result, last = SubqueryValue, b.types[columns[0].x], (&syntax.Literal{Pos: x.Pos}); r.empty != nil {
			last = r.empty[0]
		}
		r.columns = columns
	default:
		for i := range operands {
			b.match(&operands[i], &columns[i].x)
			if i < wanted-1 {
				r.keys = append(r.keys, correlation{columns[i].x, operands[i]})
			}
		}
		l.Kind, last, r.columns = SubqueryIn, operands[wanted-1], columns[wanted-1:]
		b.distinct(r)
	}
	found := &syntax.Call{Pos: x.Pos}
	var outputs []syntax.Expr
	for _, key := range r.keys {
		outputs, found.Args = append(outputs, key.inner), append(found.Args, key.outer)
	}
	if l.Keys = len(outputs); last != nil {
		outputs, found.Args = append(outputs, r.columns[0].x), append(found.Args, last)
	}
	l.Stage = b.project(r.block, numbered(outputs))
	b.out.Subqueries = append(b.out.Subqueries, l)
	found.Planned = len(b.out.Subqueries)
	found.Name = "(subquery " + decimal(found.Planned) + ")"
	return b.typed(found, result)
}
