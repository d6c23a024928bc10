package sql

import (
	"cmp"
	"slices"

	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// from binds the sources of a SELECT, and returns a scope whose block only filters.
func (b *binder) from(q *syntax.Select, outer *scope) *scope {
	sc := &scope{outer: outer, merged: &relation{}, items: q.Items}
	if q.Streams || q.Match != nil || q.Actor != "" {
		b.stream(q, sc)
		return sc
	}
	if outer != nil && outer.domain != nil {
		b.startWithDomain(q.Pos, sc)
	}
	b.addSources(q, sc)
	return sc
}

// addSources adds the sources of a SELECT to a scope that has at most a domain.
func (b *binder) addSources(q *syntax.Select, sc *scope) {
	if sc.block == nil && (q.From.IsEmpty() || q.From.Function != nil || b.err != nil) {
		sc.block = b.oneRow(q.Pos)
	}
	if sc.block == nil {
		first := b.source(q.From, sc)
		sc.block, sc.tables = first.block, []*relation{first}
	} else if !q.From.IsEmpty() {
		b.join(&syntax.Join{Pos: q.From.Pos, Item: q.From, On: syntax.AlwaysTrue(q.From.Pos)}, sc)
	}
	for _, j := range q.Joins {
		b.join(j, sc)
	}
}

// stream binds the source of a SELECT that has constructs of pipelines. Those need their rows in the order of
// time, which only a source or a step has.
func (b *binder) stream(q *syntax.Select, sc *scope) {
	item, list := q.From, q.From.Sub
	if item.Step != nil {
		list = item.Step.Queries
	}
	var r *relation
	switch simple := len(q.Joins) == 0 && q.Match == nil && q.Actor == "" && b.err == nil; {
	case simple && b.sourceTables[item].Source != "":
		r = b.scan(item)
	case simple && list != nil && !b.traitsOf(list).planned && !b.postgres:
		r = b.overStep(item, cmp.Or(item.Name, "SELECT"), list)
	default:
		b.fail(syntax.ErrorAt(q.Pos, "", "a SELECT with a construct of pipelines, such as TumblingWindow, TIMESTAMP BY, LIMIT DURATION, LASTVALUE or System.Timestamp(), "+
			"cannot read a join or a subquery of this kind; use the construct in a WITH step that reads the source, or write time_bucket and last(x, time) instead"))
		r = &relation{block: b.oneRow(q.Pos)}
	}
	k := r.block
	r.alias, sc.block, sc.tables = cmp.Or(item.Alias, item.Name), k, []*relation{r}
	if k.from == nil {
		return
	}
	name := k.from.Name
	*k.from = *item
	k.from.Name, k.from.Alias, k.from.Sub = name, r.alias, nil
	k.streams, k.written = true, q
	for _, a := range q.Applies {
		sc.applies = append(sc.applies, a.Alias)
	}
	k.from.Timestamp = b.bind(item.Timestamp, sc) // after the aliases, so that the compiler can refuse them
}

// oneRow returns a block that has one row without columns.
func (b *binder) oneRow(at syntax.Pos) *block {
	return b.newBlock(at, &valuesNode{rows: [][]windows.Value{{}}})
}

// source binds what stands after FROM or JOIN. The relation's block only filters.
func (b *binder) source(item *syntax.SourceItem, sc *scope) (r *relation) {
	outer := cmp.Or(sc.outer, &scope{merged: &relation{}})
	isLateral := item.Lateral && sc.block != nil
	if isLateral {
		outer = sc
	}
	others := slices.DeleteFunc(slices.Clone(b.around), func(other *syntax.SourceItem) bool { return other == item || item.Step != nil })
	defer b.setAround(others)()
	switch r = b.givenSource(item); {
	case r != nil:
	case item.Set != nil:
		r = b.dependent(outer, func(outer *scope) *relation { return b.setOperation(item.Set, outer) })
	case item.Step != nil:
		r = b.query(item.Step.Queries, &scope{merged: &relation{}})
		b.rename(r, item.Step.Pos, item.Step.Columns)
	case item.Sub != nil:
		r = b.dependent(outer, func(outer *scope) *relation { return b.query(item.Sub, outer) })
	default:
		r = b.scan(item)
	}
	own := func(x syntax.Expr) syntax.Expr { // makes an expression of outer one of sc
		if !isLateral && (len(references(x)) > 0 || isOuter(x)) {
			x = b.typed(&outerRef{item.Pos, x}, b.types[x])
		}
		return b.local(x, sc)
	}
	for i := range r.keys {
		r.keys[i].outer = own(r.keys[i].outer)
	}
	for i := range r.empty {
		r.empty[i] = own(r.empty[i])
	}
	b.rename(r, item.Pos, item.Columns)
	r.alias = cmp.Or(item.Alias, item.Name)
	return b.plain(r)
}

func (b *binder) setAround(sources []*syntax.SourceItem) (restore func()) {
	before := b.around
	b.around = sources
	return func() { b.around = before }
}

// rename gives the first columns of a relation new names.
func (b *binder) rename(r *relation, at syntax.Pos, names []string) {
	for i := range r.columns {
		if c := &r.columns[i]; !c.hidden && len(names) > 0 {
			if c.open != nil {
				break
			}
			c.name, names = names[0], names[1:]
		}
	}
	if len(names) > 0 {
		b.fail(syntax.ErrorAt(at, "", "there is no column for the name %s; remove that name", syntax.Clip(names[0])))
	}
}

// readsSource returns a block that reads a source or a step. The alias is none that a column can have.
func (b *binder) readsSource(at syntax.Pos, name string) *block {
	k := b.newBlock(at, nil)
	k.from = &syntax.SourceItem{Pos: at, Name: name, Alias: "(source)"}
	return k
}

func ownField(at syntax.Pos, path []string) syntax.Expr {
	return &syntax.ColumnRef{Pos: at, Path: path, Own: true}
}

// wholeRecord returns the column of * for records without a schema.
func wholeRecord(at syntax.Pos) column {
	return column{open: ownField, x: &syntax.RecordExpr{Pos: at, Items: []syntax.SelectItem{{Pos: at, Star: true, Expr: ownField(at, nil)}}}}
}

// overStep returns the relation of some queries that are left to [steps].
func (b *binder) overStep(item *syntax.SourceItem, name string, list []*syntax.Select) *relation {
	r := &relation{block: b.readsSource(item.Pos, b.nativeStep(name, list))}
	for i, selected := range list[0].Items {
		if selected.Star {
			return &relation{block: r.block, columns: append(r.columns[:0], wholeRecord(item.Pos))}
		}
		name := cmp.Or(selected.Alias, syntax.DefaultName(selected.Expr, i))
		r.columns = append(r.columns, column{name: name, x: ownField(item.Pos, []string{name})})
	}
	return r
}

// exportScope moves all tables of a scope to a block that reads the rows of the scope's block.
func (b *binder) exportScope(sc *scope, to *block) {
	sc.merged.block = sc.block
	for _, t := range append(sc.tables, sc.merged) {
		b.exportTo(t, to)
	}
	sc.block = to
}

// join adds a joined source to a scope.
func (b *binder) join(j *syntax.Join, sc *scope) {
	item := j.Item
	if item.Lateral && isLateralJoin(j) {
		if r, found := b.joinNearest(item.Sub, sc); r != nil {
			b.rename(r, item.Pos, item.Columns)
			r.alias, sc.tables = item.Alias, append(sc.tables, r)
			if !j.Left {
				b.filter(sc.block, and(found, b.localCondition(j.On, sc)))
			}
			return
		}
	}
	switch {
	case b.err != nil:
	case sc.taken != nil && (j.Kind == "RIGHT" || j.Kind == "FULL"): // its unmatched rows would lack the domain
		b.fail(errOuterReference(j.Pos))
	case item.Function != nil:
		b.joinFunction(j, sc)
	case item.Nested != nil:
		nested := &scope{outer: sc.outer, merged: &relation{}}
		b.addSources(item.Nested, nested)
		b.joinRelation(j, &relation{block: nested.block}, nested, sc)
	default:
		b.joinRelation(j, b.source(item, sc), nil, sc)
	}
}

// joinRelation joins a bound source to a scope. For joins in brackets, nested has the tables.
func (b *binder) joinRelation(j *syntax.Join, right *relation, nested, sc *scope) {
	if sc.table(right.alias) != nil && right.alias != "" {
		b.fail(syntax.ErrorAt(j.Item.Pos, "", "the query has two sources named %s; give each source its own alias with AS", syntax.Clip(right.alias)))
	}
	n := &joinNode{sides: [2]*block{sc.block, right.block}, keeps: [2]bool{j.Left || j.Kind == "FULL", j.Kind == "RIGHT" || j.Kind == "FULL"}}
	joined := b.newBlock(j.Pos, n)
	b.exportScope(sc, joined)
	b.exportTo(right, joined)
	var on syntax.Expr
	for _, key := range right.keys {
		on = and(on, &syntax.BinaryExpr{Pos: j.Pos, Op: "=", X: b.export(n.sides[0], key.outer), Y: key.inner})
	}
	if right.empty != nil {
		b.fillEmpty(right, n, j)
	} else if len(right.keys) > 0 && n.keeps[1] {
		b.fail(syntax.ErrorAt(j.Pos, "JOIN or LEFT JOIN", "%s JOIN cannot be used with LATERAL", j.Kind))
	}
	right.keys = nil
	for _, name := range j.Using {
		on = and(on, b.merge(name, right, sc, n))
	}
	sc.tables = append(sc.tables, right)
	if nested != nil {
		b.exportScope(nested, joined)
		sc.tables, sc.merged.columns = append(sc.tables, nested.tables...), append(sc.merged.columns, nested.merged.columns...)
	}
	for _, x := range conjuncts(nil, and(on, b.localCondition(j.On, sc)), map[syntax.Expr]bool{}) {
		// A condition on one side filters that side, unless the side's other rows are kept.
		if side := n.sideOf(x); side >= 0 && !n.keeps[side] {
			b.filter(n.sides[side], b.inside(n.sides[side], x))
		} else {
			n.on = and(n.on, x)
		}
	}
}

func isSubqueryCall(x syntax.Expr) bool {
	f, ok := x.(*syntax.Call)
	return ok && f.Sub != nil
}

// fillEmpty joins a lateral subquery that aggregates all of its rows, and so has a row even for keys without any.
func (b *binder) fillEmpty(right *relation, n *joinNode, j *syntax.Join) {
	if !isAlwaysTrue(j.On) || n.keeps[1] {
		b.fail(syntax.ErrorAt(j.Pos, "ON true, and the condition in WHERE", "a lateral subquery that aggregates all of its rows cannot be joined on this condition"))
	}
	n.keeps[0] = true
	for i := range right.columns {
		c := &right.columns[i]
		missing := &syntax.IsNull{Pos: j.Pos, X: right.keys[0].inner, Not: false}
		c.x = b.typed(&syntax.CaseExpr{Pos: j.Pos, Whens: []syntax.When{{Cond: missing, Then: b.export(n.sides[0], right.empty[i])}}, Other: c.x}, b.types[c.x])
	}
}

// merge returns the condition for a column of USING, and makes its name mean the column of either side.
func (b *binder) merge(name syntax.NameRef, right *relation, sc *scope, n *joinNode) syntax.Expr {
	ref := &syntax.ColumnRef{Pos: name.Pos, Path: []string{name.Name}}
	left := b.column(ref, &scope{tables: sc.tables, merged: sc.merged})
	other := b.column(ref, &scope{tables: []*relation{right}, merged: &relation{}})
	c := column{name: name.Name, x: left}
	if known := b.named(right.columns, name.Pos, name.Name); known != nil {
		c.name = known.name
	}
	if n.keeps[1] {
		c.x = b.typed(firstOfAll(b.shared(left), other), b.types[left])
	}
	sc.merged.columns = append(slices.DeleteFunc(sc.merged.columns, func(old column) bool { return syntax.EqualNames(old.name, c.name) }), c)
	return b.typedNode(&syntax.BinaryExpr{Pos: name.Pos, Op: "=", X: left, Y: other})
}

// unite returns the relation that has the rows of some others. Their columns are matched by position, except
// that gemello's dialect matches them by name if all have the same names.
func (b *binder) unite(parts []*relation, outer *scope) *relation {
	at, first := parts[0].block.pos, parts[0].visible()
	n := &unionNode{}
	r := &relation{block: b.newBlock(at, n)}
	lists, hasDomain := make([][]column, len(parts)), outer != nil && outer.domain != nil
	for i, part := range parts {
		n.parts, lists[i] = append(n.parts, part.block), part.visible()
		if (len(part.keys) > 0) != hasDomain || part.empty != nil { // only a domain gives all parts the same key
			b.fail(needsDomain{errOuterReference(part.block.pos), outer})
			return r
		}
		if !b.postgres {
			lists[i] = inOrderOf(first, lists[i])
		}
		if !slices.EqualFunc(first, lists[i], func(a, b column) bool { return (a.open == nil) == (b.open == nil) }) {
			b.fail(syntax.ErrorAt(part.block.pos, plural.Count(len(first), "column")+", as in the first SELECT", "the queries of a UNION, INTERSECT or EXCEPT have different columns"))
			return r
		}
	}
	add := func(name string, of func(part int) syntax.Expr) syntax.Expr {
		values, operands := make([]syntax.Expr, len(parts)), make([]*syntax.Expr, len(parts))
		for i := range parts {
			values[i], operands[i] = of(i), &values[i]
		}
		ref := b.newColumn(at, name, b.valueType(operands...))
		n.columns, n.values = append(n.columns, ref), append(n.values, values)
		return b.passingOn(ref, values...)
	}
	if hasDomain {
		r.keys = []correlation{{add("outer row", func(part int) syntax.Expr { return parts[part].keys[0].inner }), outer.domain.outer}}
	}
	for i, c := range first {
		c.x = add(c.name, func(part int) syntax.Expr { return lists[part][i].x })
		if record := c.x; c.open != nil {
			c.open = func(at syntax.Pos, path []string) syntax.Expr { return memberAt(record, at, path) }
		}
		r.columns = append(r.columns, c)
	}
	return r
}

// inOrderOf returns some columns in the order of others that have the same names, or else unchanged.
func inOrderOf(first, columns []column) []column {
	var ordered []column
	rest := slices.Clone(columns)
	for _, c := range first {
		i := slices.IndexFunc(rest, func(other column) bool { return syntax.EqualNames(other.name, c.name) })
		if i < 0 || len(first) != len(columns) {
			return columns
		}
		ordered = append(ordered, rest[i])
		rest = slices.Delete(rest, i, i+1)
	}
	return ordered
}

// setOperation groups the rows of both sides. A further column tells INTERSECT and EXCEPT which sides have a row.
func (b *binder) setOperation(set *syntax.SetOperation, outer *scope) *relation {
	var sides []*relation
	for i, list := range set.Sides {
		r := b.query(list, outer)
		r.columns = append(r.visible(), column{x: b.typed(syntax.IntegerAt(list[0].Pos, int64(i)), syntax.TypeInteger)})
		sides = append(sides, r)
	}
	r := b.unite(sides, outer)
	if b.err != nil {
		return r
	}
	at, last := r.block.pos, len(r.columns)-1
	side := r.columns[last].x
	r.columns = r.columns[:last]
	switch b.distinct(r); set.Operator {
	case "INTERSECT":
		r.block.having = &syntax.BinaryExpr{Pos: at, Op: "<", X: syntax.CallOf(at, "MIN", side), Y: syntax.CallOf(at, "MAX", side)}
	case "EXCEPT":
		r.block.having = &syntax.BinaryExpr{Pos: at, Op: "=", X: syntax.CallOf(at, "MAX", side), Y: syntax.IntegerAt(at, 0)}
	}
	return r
}
