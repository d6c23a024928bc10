package sql

import (
	"cmp"
	"slices"
	"strings"

	"github.com/gemello/gemello/windows"
)

// joinSource is something that has a name in a SELECT with joins: a stream, reference data, or the
// element of an APPLY.
type joinSource struct {
	name   string
	pos    Pos
	stream bool
	apply  bool
	step   *step // that a stream reads, or nil
	// devices is set for a stream that reads the devices directly.
	devices bool
	twin    []expr // what source.* takes along: see starTwins

	// bounds, lo and hi limit the time of a joined stream: see settleRange.
	bounds []timeBound
	lo, hi windows.Tick
	// lag is how much older than a joined row its part from this stream can be.
	lag windows.Tick
}

func (s *joinSource) spelled() string { return quoteName(clip(s.name)) }

// has reports whether the source is known to have a column, and whether it may have the column.
func (s *joinSource) has(column string) (surely, maybe bool) {
	if s.step == nil {
		return s.devices && strings.HasPrefix(column, "$"), !s.apply
	}
	items := s.step.queries[0].items
	surely = slices.ContainsFunc(items, func(i selectItem) bool { return !i.star && equalNames(i.alias, column) })
	return surely, surely || slices.ContainsFunc(items, func(i selectItem) bool { return i.star }) ||
		s.step.table && builtinOf(column, true) != noBuiltin
}

// joinScope has the sources of a SELECT with joins, in the order of the text.
type joinScope struct {
	*compilation
	sources []*joinSource
}

func (s *joinScope) source(name string) *joinSource {
	for _, source := range s.sources {
		if equalNames(source.name, name) {
			return source
		}
	}
	return nil
}

// stream returns the stream that an expression consists of the name of, or nil.
func (s *joinScope) stream(x expr) *joinSource {
	if r, ok := x.(*columnRef); ok && len(r.path) == 1 {
		if source := s.source(r.path[0]); source != nil && source.stream {
			return source
		}
	}
	return nil
}

func (s *joinScope) enter(source *joinSource) *joinSource {
	if s.source(source.name) != nil {
		s.faults.add(errorAt(source.pos, "", "the query has two sources named %s; give each source its own alias with AS", source.spelled()))
	}
	s.sources = append(s.sources, source)
	return source
}

func (s *joinScope) enterItem(item *sourceItem, stream bool) *joinSource {
	source := &joinSource{name: cmp.Or(item.alias, item.name), pos: item.pos, stream: stream}
	if stream {
		topic, _ := boundTo(s.o.Inputs, item.name)
		source.step, source.devices = s.find(item.name), s.o.holdsMessages(topic)
		source.twin = s.twinOfStar(item, source.step, source.name)
	}
	return s.enter(source)
}

// before reports whether a place comes earlier in the text than another.
func (p Pos) before(o Pos) bool { return p.Line < o.Line || p.Line == o.Line && p.Column < o.Column }

// qualify collects the sources of a query, and returns a copy of the query in which each column
// after the first stream join begins with the name of its source. Time bounds move from the ON
// clauses to the sources.
func (s *joinScope) qualify(q *selectStmt) *selectStmt {
	c := *q
	c.joins, c.applies = nil, nil
	s.enterItem(q.from, true)
	joined := false
	applies := q.applies
	enterApplies := func(until *join) {
		for ; len(applies) > 0 && (until == nil || applies[0].pos.before(until.pos)); applies = applies[1:] {
			a := *applies[0]
			if joined {
				a.arg = s.qualified(a.arg, nil)
			}
			c.applies = append(c.applies, &a)
			s.enter(&joinSource{name: a.alias, pos: a.pos, apply: true})
		}
	}
	for _, typed := range q.joins {
		enterApplies(typed)
		j := *typed
		if source := s.enterItem(j.item, !s.isReference(typed)); source.stream {
			joined = true
			j.on = s.takeBounds(source, j.on)
			s.settleRange(source, typed)
		}
		if joined {
			j.on = s.qualified(j.on, nil)
		}
		c.joins = append(c.joins, &j)
	}
	enterApplies(nil)

	c.items = s.items(q)
	c.where = s.qualified(q.where, nil)
	c.having = s.qualified(q.having, q)
	grouping, _ := rewriteClauses(&selectStmt{from: &sourceItem{}, group: q.group},
		func(x expr) (expr, bool) { return s.qualified(x, nil), true }, keepColumn, keepColumn)
	c.group = grouping.group
	return &c
}

// items qualifies the select list and gives each item its name.
func (s *joinScope) items(q *selectStmt) (items []selectItem) {
	taken := map[string]bool{}
	for i, item := range q.items {
		if !item.star {
			taken[strings.ToLower(cmp.Or(item.alias, defaultName(item.expr, i)))] = true
		}
	}
	for i, item := range q.items {
		switch {
		case !item.star:
			items = append(items, selectItem{pos: item.pos, alias: cmp.Or(item.alias, defaultName(item.expr, i)), expr: s.qualified(item.expr, nil)})
		case len(item.qualifier) == 0 && len(q.group) > 0:
			s.faults.add(errorAt(item.pos, "grouping columns and aggregates", "SELECT * is not allowed in a query with GROUP BY"))
			items = append(items, selectItem{pos: item.pos, alias: "*", expr: &literal{Pos: item.pos}})
		case len(item.qualifier) == 0:
			items = append(items, s.everything(item.pos, taken)...)
		case len(item.qualifier) == 1 && s.source(item.qualifier[0]) != nil:
			items = append(items, s.source(item.qualifier[0]).columns(item.pos, taken)...)
		default:
			items = append(items, selectItem{pos: item.pos, star: true, expr: s.qualified(&columnRef{Pos: item.pos, path: item.qualifier}, nil)})
		}
	}
	return items
}

// everything returns the items that * stands for.
func (s *joinScope) everything(at Pos, taken map[string]bool) (items []selectItem) {
	for _, source := range s.sources {
		if !source.apply {
			items = append(items, source.columns(at, taken)...)
		} else if name := strings.ToLower(source.name); !taken[name] {
			taken[name] = true
			items = append(items, selectItem{pos: at, alias: source.name, expr: &columnRef{Pos: at, path: []string{source.name}}})
		}
	}
	return items
}

// columns returns the items that source.* stands for. The columns of a step keep their names and
// types, unless one of the names is taken. Then the row decides: its leftmost column of a name counts.
func (s *joinSource) columns(at Pos, taken map[string]bool) (items []selectItem) {
	unknown := func(i selectItem) bool { return i.star || taken[strings.ToLower(i.alias)] }
	if s.step == nil || len(s.step.queries) > 1 || slices.ContainsFunc(s.step.queries[0].items, unknown) {
		return []selectItem{{pos: at, star: true, expr: &columnRef{Pos: at, path: []string{s.name}}, twin: s.twin}}
	}
	for _, of := range s.step.queries[0].items {
		taken[strings.ToLower(of.alias)] = true
		items = append(items, selectItem{pos: at, alias: of.alias, expr: &columnRef{Pos: at, path: []string{s.name, of.alias}}})
	}
	return items
}

// qualified returns an expression in which each column begins with the name of its source. Outside
// of aggregates, it leaves the names alone that are aliases of the items of having, which may be nil.
func (s *joinScope) qualified(x expr, having *selectStmt) expr {
	exact := map[expr]bool{} // the operands of comparisons
	y, _ := rewriteWhole(x, func(x expr) (expr, bool) {
		if e, ok := s.elapsed(x); ok {
			return e.value(exact[x]), true
		}
		switch x := x.(type) {
		case *between:
			exact[x.x] = true
		case *binaryExpr:
			exact[x.x], exact[x.y] = isCondition(x), isCondition(x)
		case *call:
			if equalNames(x.name, "COUNT") && len(x.args) == 1 && !x.distinct && x.over == nil && s.isWhole(x.args[0]) {
				return &call{Pos: x.Pos, name: x.name, args: []expr{timeOf(x.Pos, s.stream(x.args[0]).name)}}, true
			}
			if having != nil && aggregates(x) {
				return s.qualified(x, nil), true
			}
		}
		return nil, false
	}, func(x *columnRef) (expr, error) {
		if having != nil && having.aliased(x) != nil {
			return x, nil
		}
		return s.column(x), nil
	})
	return y
}

// isWhole reports whether an expression means the whole record of a stream.
func (s *joinScope) isWhole(x expr) bool {
	source := s.stream(x)
	return source != nil && len(s.owners(source.name, true)) == 0
}

// owners returns the sources that surely have a column, or those that may have it.
func (s *joinScope) owners(column string, surely bool) (owners []*joinSource) {
	for _, source := range s.sources {
		if sure, maybe := source.has(column); sure || maybe && !surely {
			owners = append(owners, source)
		}
	}
	return owners
}

// column finds the source of a column. Records have no schema, so the source of an unqualified
// column is known only where steps tell it.
func (s *joinScope) column(x *columnRef) expr {
	if len(x.path) == 0 { // the record that Collect() implies
		return &recordExpr{x.Pos, s.everything(x.Pos, map[string]bool{})}
	}
	owners := s.owners(x.path[0], true)
	if s.source(x.path[0]) != nil && (len(x.path) > 1 || len(owners) == 0) {
		return &columnRef{Pos: x.Pos, path: x.path}
	}
	if len(owners) == 0 {
		owners = s.owners(x.path[0], false)
	}
	if len(owners) == 0 {
		s.faults.add(errorAt(x.Pos, "", "none of the joined steps has a column named %s", clip(x.path[0])))
		return &literal{Pos: x.Pos}
	}
	var choices []expr
	for _, source := range owners {
		choices = append(choices, &columnRef{Pos: x.Pos, path: append([]string{source.name}, x.path...)})
	}
	if len(choices) > 1 {
		s.warnings = append(s.warnings, Warning{x.Pos, "the column " + clip(PathText(x.path)) +
			" can come from several sources of the JOIN, and the first value that is not NULL counts; name the source, as in " + clip(printExpr(choices[0]))})
	}
	return firstOfAll(choices...)
}
