package sql

import (
	"cmp"
	"slices"

	"github.com/gemello/gemello/windows"
)

// from binds the sources of a SELECT, and returns a scope whose block only filters.
func (b *binder) from(q *selectStmt, outer *scope) *scope {
	sc := &scope{outer: outer, merged: &relation{}}
	switch {
	case q.streams || q.match != nil || q.actor != "":
		b.stream(q, sc)
	case q.from.isEmpty() || b.err != nil:
		sc.block = b.oneRow(q.pos)
	default:
		first := b.source(q.from, sc)
		sc.block, sc.tables = first.block, []*relation{first}
		for _, j := range q.joins {
			b.join(j, sc)
		}
	}
	return sc
}

// stream binds the source of a SELECT that has constructs of pipelines. Those need their rows in the order of
// time, which only a source or a step has.
func (b *binder) stream(q *selectStmt, sc *scope) {
	item, list := q.from, q.from.sub
	if item.step != nil {
		list = item.step.queries
	}
	var r *relation
	switch simple := len(q.joins) == 0 && q.match == nil && q.actor == "" && b.err == nil; {
	case simple && b.sourceTables[item].Source != "":
		r = b.scan(item)
	case simple && list != nil && !b.traitsOf(list).planned && !b.postgres:
		r = b.overStep(item, cmp.Or(item.name, "SELECT"), list)
	default:
		b.fail(errorAt(q.pos, "", "a SELECT with a construct of pipelines, such as TumblingWindow, TIMESTAMP BY, LIMIT DURATION, LASTVALUE or System.Timestamp(), "+
			"cannot read a join or a subquery of this kind; use the construct in a WITH step that reads the source, or write time_bucket and last(x, time) instead"))
		r = &relation{block: b.oneRow(q.pos)}
	}
	k := r.block
	r.alias, sc.block, sc.tables = cmp.Or(item.alias, item.name), k, []*relation{r}
	if k.from == nil {
		return
	}
	name := k.from.name
	*k.from = *item
	k.from.name, k.from.alias, k.from.sub = name, r.alias, nil
	k.from.timestamp = b.bind(item.timestamp, sc)
	k.streams, k.written = true, q
	for _, a := range q.applies {
		sc.applies = append(sc.applies, a.alias)
	}
}

// oneRow returns a block that has one row without columns.
func (b *binder) oneRow(at Pos) *block {
	return b.newBlock(at, &valuesNode{rows: [][]windows.Value{{}}})
}

// source binds what stands after FROM or JOIN. The relation's block only filters.
func (b *binder) source(item *sourceItem, sc *scope) (r *relation) {
	outer := cmp.Or(sc.outer, &scope{merged: &relation{}})
	if item.lateral {
		outer = sc
	}
	names := item.columns
	switch {
	case item.series != nil:
		r = &relation{block: b.oneRow(item.pos)}
		r.columns = []column{{name: cmp.Or(item.alias, seriesFunction), x: b.bind(item.series, &scope{outer: sc.outer, merged: &relation{}})}}
		b.expandSeries(r)
	case item.set != nil:
		r = b.setOperation(item.set, outer)
	case item.step != nil:
		r = b.query(item.step.queries, &scope{merged: &relation{}})
		b.rename(r, item.step.pos, item.step.columns)
	case item.sub != nil:
		r = b.query(item.sub, outer)
	case b.sourceTables[item].Source == "":
		r = b.values(item)
	default:
		r = b.scan(item)
	}
	if len(r.keys) > 0 && !item.lateral {
		b.fail(errOuterReference(item.pos))
	}
	b.rename(r, item.pos, names)
	r.alias = cmp.Or(item.alias, item.name)
	if item.series != nil {
		r.alias = cmp.Or(item.alias, seriesFunction)
	}
	return b.plain(r)
}

func errOuterReference(at Pos) error {
	return errorAt(at, "", "a subquery can refer to the query around it only in its own WHERE, in conditions such as b.deviceId = a.deviceId; "+
		"write a JOIN, or a window function such as LAG(x) OVER (PARTITION BY … ORDER BY …)")
}

// rename gives the first columns of a relation new names.
func (b *binder) rename(r *relation, at Pos, names []string) {
	for i := range r.columns {
		if c := &r.columns[i]; !c.hidden && len(names) > 0 {
			if c.open != nil {
				break
			}
			c.name, names = names[0], names[1:]
		}
	}
	if len(names) > 0 {
		b.fail(errorAt(at, "", "there is no column for the name %s; remove that name", clip(names[0])))
	}
}

// readsSource returns a block that reads a source or a step. The alias is none that a column can have.
func (b *binder) readsSource(at Pos, name string) *block {
	k := b.newBlock(at, nil)
	k.from = &sourceItem{pos: at, name: name, alias: "(source)"}
	return k
}

func ownField(at Pos, path []string) expr { return &columnRef{Pos: at, path: path, own: true} }

// wholeRecord returns the column of * for records without a schema.
func wholeRecord(at Pos) column {
	return column{open: ownField, x: &recordExpr{at, []selectItem{{pos: at, star: true, expr: ownField(at, nil)}}}}
}

// twinColumns are members of twins that messages hardly have, so that a join needs no alias for them.
var twinColumns = []Column{{Name: "deviceId", Type: TypeText}, {Name: "tags"}, {Name: "latest"}, {Name: "connectionState"}, {Name: "lastActivityTime"}}

// scan returns the relation of a source.
func (b *binder) scan(item *sourceItem) *relation {
	at, source := item.pos, b.sourceTables[item].Source
	r := &relation{block: b.readsSource(at, source)}
	r.block.scans = true
	add := func(c Column, hidden bool) {
		if c.Path == nil {
			c.Path = []string{c.Name}
		}
		x := ownField(at, c.Path)
		switch {
		case c.isClock && source != DevicesSource:
			x = &call{Pos: at, name: "System.Timestamp", ofRecord: true}
		case c.isClock:
			x = ownField(at, []string{measuredColumn})
		case c.Type.isTime() && !hidden:
			x = callOf(at, timeOrSelf, x)
		}
		r.columns = append(r.columns, column{name: c.Name, x: b.typed(x, c.Type), path: c.Path, hidden: hidden})
	}
	for _, c := range b.sourceTables[item].Columns {
		add(c, !b.postgres)
	}
	b.charge(at, len(r.columns))
	fields := wholeRecord(at)
	if fields.ofTwins = source == TwinsSource; fields.ofTwins {
		for _, c := range twinColumns {
			add(c, true)
		}
	} else {
		for _, c := range Builtins(source == DevicesSource) {
			if len(c.Path) == 1 && c.Type != windows.Record {
				add(Column{Name: c.Path[0], Type: TypeOf(c.Type)}, true)
			}
		}
		add(Column{Name: measuredText, Type: TypeTimestamp, Path: []string{measuredColumn}}, true)
	}
	if b.postgres {
		fields.x, fields.hidden = nil, true
		fields.open = func(at Pos, path []string) expr {
			if len(path) > 1 && equalNames(path[0], "payload") && source != DevicesSource {
				path = path[1:] // as for the devices, this reaches a field that a column hides
			}
			return ownField(at, path)
		}
	} else if source == DevicesSource {
		fields.open = func(at Pos, path []string) expr {
			w := Warning{at, "time is a field of the payload here, and NULL in messages without that field; write $time for the time of measurement, or payload.time for the field"}
			if len(path) == 1 && equalNames(path[0], "time") && !slices.ContainsFunc(b.warnings, func(old Warning) bool { return old.Msg == w.Msg }) {
				b.warnings = append(b.warnings, w)
			}
			return ownField(at, path)
		}
	}
	r.columns = append(r.columns, fields)
	return r
}

// overStep returns the relation of some queries that are left to [steps].
func (b *binder) overStep(item *sourceItem, name string, list []*selectStmt) *relation {
	r := &relation{block: b.readsSource(item.pos, b.nativeStep(name, list))}
	for i, selected := range list[0].items {
		if selected.star {
			return &relation{block: r.block, columns: append(r.columns[:0], wholeRecord(item.pos))}
		}
		name := cmp.Or(selected.alias, defaultName(selected.expr, i))
		r.columns = append(r.columns, column{name: name, x: ownField(item.pos, []string{name})})
	}
	return r
}

// values returns the relation of a table that is given by its rows.
func (b *binder) values(item *sourceItem) *relation {
	n := &valuesNode{rows: b.sourceTables[item].Rows}
	r := &relation{block: b.newBlock(item.pos, n)}
	for _, c := range b.sourceTables[item].Columns {
		n.columns = append(n.columns, b.newColumn(item.pos, c.Name, c.Type))
		r.columns = append(r.columns, column{name: c.Name, x: n.columns[len(n.columns)-1]})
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
func (b *binder) join(j *join, sc *scope) {
	if b.err != nil {
		return
	}
	if series := j.item.series; series != nil && len(references(series)) > 0 && !containsExpr(series, isSubqueryCall) {
		b.joinSeries(j, sc)
		return
	}
	right := b.source(j.item, sc)
	if sc.table(right.alias) != nil && right.alias != "" {
		b.fail(errorAt(j.item.pos, "", "the query has two sources named %s; give each source its own alias with AS", clip(right.alias)))
	}
	n := &joinNode{sides: [2]*block{sc.block, right.block}, keeps: [2]bool{j.left || j.kind == "FULL", j.kind == "RIGHT" || j.kind == "FULL"}}
	joined := b.newBlock(j.pos, n)
	b.exportScope(sc, joined)
	b.exportTo(right, joined)
	var on expr
	for _, key := range right.keys {
		on = and(on, &binaryExpr{j.pos, "=", b.export(n.sides[0], key.outer), key.inner})
	}
	if right.empty != nil {
		b.fillEmpty(right, n, j)
	} else if len(right.keys) > 0 && n.keeps[1] {
		b.fail(errorAt(j.pos, "JOIN or LEFT JOIN", "%s JOIN cannot be used with LATERAL", j.kind))
	}
	right.keys = nil
	for _, name := range j.using {
		on = and(on, b.merge(name, right, sc, n))
	}
	sc.tables = append(sc.tables, right)
	for _, x := range conjuncts(nil, and(on, b.bind(j.on, sc)), map[expr]bool{}) {
		// A condition on one side filters that side, unless the side's other rows are kept.
		if side := n.sideOf(x); side >= 0 && !n.keeps[side] {
			b.filter(n.sides[side], b.inside(n.sides[side], x))
		} else {
			n.on = and(n.on, x)
		}
	}
}

func isSubqueryCall(x expr) bool {
	f, ok := x.(*call)
	return ok && f.sub != nil
}

// fillEmpty joins a lateral subquery that aggregates all of its rows, and so has a row even for keys without any.
func (b *binder) fillEmpty(right *relation, n *joinNode, j *join) {
	if v, ok := valueOfConstant(j.on); !ok || truth(&v) != isTrue || n.keeps[1] {
		b.fail(errorAt(j.pos, "ON true, and the condition in WHERE", "a lateral subquery that aggregates all of its rows cannot be joined on this condition"))
	}
	n.keeps[0] = true
	for i := range right.columns {
		c := &right.columns[i]
		missing := &isNull{j.pos, right.keys[0].inner, false}
		c.x = b.typed(&caseExpr{Pos: j.pos, whens: []when{{missing, right.empty[i]}}, other: c.x}, b.types[c.x])
	}
}

// merge returns the condition for a column of USING, and makes its name mean the column of either side.
func (b *binder) merge(name nameRef, right *relation, sc *scope, n *joinNode) expr {
	ref := &columnRef{Pos: name.pos, path: []string{name.name}}
	left := b.column(ref, &scope{tables: sc.tables, merged: sc.merged})
	other := b.column(ref, &scope{tables: []*relation{right}, merged: &relation{}})
	c := column{name: name.name, x: left}
	if known := b.named(right.columns, name.pos, name.name); known != nil {
		c.name = known.name
	}
	if n.keeps[1] {
		c.x = b.typed(firstOfAll(b.shared(left), other), b.types[left])
	}
	sc.merged.columns = append(slices.DeleteFunc(sc.merged.columns, func(old column) bool { return equalNames(old.name, c.name) }), c)
	return b.typedNode(&binaryExpr{name.pos, "=", left, other})
}

// joinSeries joins a generate_series whose bounds come from the sources before it.
func (b *binder) joinSeries(j *join, sc *scope) {
	if j.left || j.kind == "RIGHT" || j.kind == "FULL" || j.using != nil {
		b.fail(errorAt(j.pos, "CROSS JOIN", "a generate_series that depends on other sources cannot be joined in this way"))
	}
	name := cmp.Or(j.item.alias, seriesFunction)
	r := &relation{block: sc.block, alias: name, columns: []column{{name: name, x: b.bind(j.item.series, sc)}}}
	b.expandSeries(r)
	b.rename(r, j.pos, j.item.columns)
	b.exportScope(sc, r.block)
	sc.tables = append(sc.tables, r)
	b.filter(sc.block, b.bind(j.on, sc))
}

// unite returns the relation that has the rows of some others. Their columns are matched by position, except
// that gemello's dialect matches them by name if all have the same names.
func (b *binder) unite(parts []*relation) *relation {
	at, first := parts[0].block.pos, parts[0].visible()
	n := &unionNode{}
	r := &relation{block: b.newBlock(at, n)}
	lists := make([][]column, len(parts))
	for i, part := range parts {
		n.parts, lists[i] = append(n.parts, part.block), part.visible()
		if len(part.keys) > 0 {
			b.fail(errOuterReference(part.block.pos))
		}
		if !b.postgres {
			lists[i] = inOrderOf(first, lists[i])
		}
		if !slices.EqualFunc(first, lists[i], func(a, b column) bool { return (a.open == nil) == (b.open == nil) }) {
			b.fail(errorAt(part.block.pos, plural(len(first), "column")+", as in the first SELECT", "the queries of a UNION, INTERSECT or EXCEPT have different columns"))
			return r
		}
	}
	add := func(name string, of func(part int) expr) expr {
		values, operands := make([]expr, len(parts)), make([]*expr, len(parts))
		for i := range parts {
			values[i], operands[i] = of(i), &values[i]
		}
		ref := b.newColumn(at, name, b.valueType(operands...))
		n.columns, n.values = append(n.columns, ref), append(n.values, values)
		return ref
	}
	for i, c := range first {
		c.x = add(c.name, func(part int) expr { return lists[part][i].x })
		if record := c.x; c.open != nil {
			c.open = func(at Pos, path []string) expr { return memberAt(record, at, path) }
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
		i := slices.IndexFunc(rest, func(other column) bool { return equalNames(other.name, c.name) })
		if i < 0 || len(first) != len(columns) {
			return columns
		}
		ordered = append(ordered, rest[i])
		rest = slices.Delete(rest, i, i+1)
	}
	return ordered
}

// setOperation groups the rows of both sides. A further column tells INTERSECT and EXCEPT which sides have a row.
func (b *binder) setOperation(set *setOperation, outer *scope) *relation {
	var sides []*relation
	for i, list := range set.sides {
		r := b.query(list, outer)
		r.columns = append(r.visible(), column{x: b.typed(integerAt(list[0].pos, int64(i)), TypeInteger)})
		sides = append(sides, r)
	}
	r := b.unite(sides)
	if b.err != nil {
		return r
	}
	at, last := r.block.pos, len(r.columns)-1
	side := r.columns[last].x
	r.columns = r.columns[:last]
	switch b.distinct(r); set.operator {
	case "INTERSECT":
		r.block.having = &binaryExpr{at, "<", callOf(at, "MIN", side), callOf(at, "MAX", side)}
	case "EXCEPT":
		r.block.having = &binaryExpr{at, "=", callOf(at, "MAX", side), integerAt(at, 0)}
	}
	return r
}
