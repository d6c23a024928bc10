package sql

import (
	"cmp"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// joinSource is something that has a name in a SELECT with joins: a stream, reference data, or the
// element of an APPLY.
type joinSource struct {
	name   string
	pos    syntax.Pos
	stream bool
	apply  bool
	step   *step // that a stream reads, or nil
	// devices is set for a stream that reads the devices directly.
	devices bool
	twin    []syntax.Expr // what source.* takes along: see starTwins

	// bounds, lo and hi limit the time of a joined stream: see settleRange.
	bounds []timeBound
	lo, hi windows.Tick
	// lag is how much older than a joined row its part from this stream can be.
	lag windows.Tick
}

func (s *joinSource) spelled() string { return syntax.QuoteName(syntax.Clip(s.name)) }

// has reports whether the source is known to have a column, and whether it may have the column.
func (s *joinSource) has(column string) (surely, maybe bool) {
	if s.step == nil {
		return s.devices && strings.HasPrefix(column, "$"), !s.apply
	}
	items := s.step.queries[0].Items
	surely = slices.ContainsFunc(items, func(i syntax.SelectItem) bool { return !i.Star && syntax.EqualNames(i.Alias, column) })
	return surely, surely || slices.ContainsFunc(items, func(i syntax.SelectItem) bool { return i.Star }) ||
		s.step.table && builtinOf(column, true) != noBuiltin
}

// joinScope has the sources of a SELECT with joins, in the order of the text.
type joinScope struct {
	*compilation
	sources []*joinSource
}

func (s *joinScope) source(name string) *joinSource {
	for _, source := range s.sources {
		if syntax.EqualNames(source.name, name) {
			return source
		}
	}
	return nil
}

// stream returns the stream that an expression consists of the name of, or nil.
func (s *joinScope) stream(x syntax.Expr) *joinSource {
	if r, ok := x.(*syntax.ColumnRef); ok && len(r.Path) == 1 {
		if source := s.source(r.Path[0]); source != nil && source.stream {
			return source
		}
	}
	return nil
}

func (s *joinScope) enter(source *joinSource) *joinSource {
	if s.source(source.name) != nil {
		s.faults.add(syntax.ErrorAt(source.pos, "", "the query has two sources named %s; give each source its own alias with AS", source.spelled()))
	}
	s.sources = append(s.sources, source)
	return source
}

func (s *joinScope) enterItem(item *syntax.SourceItem, stream bool) *joinSource {
	source := &joinSource{name: cmp.Or(item.Alias, item.Name), pos: item.Pos, stream: stream}
	if stream {
		topic, _ := boundTo(s.o.Inputs, item.Name)
		source.step, source.devices = s.find(item.Name), s.o.holdsMessages(topic)
		source.twin = s.twinOfStar(item, source.step, source.name)
	}
	return s.enter(source)
}

// qualify collects the sources of a query, and returns a copy of the query in which each column
// after the first stream join begins with the name of its source. Time bounds move from the ON
// clauses to the sources.
func (s *joinScope) qualify(q *syntax.Select) *syntax.Select {
	c := *q
	c.Joins, c.Applies = nil, nil
	s.enterItem(q.From, true)
	joined := false
	applies := q.Applies
	enterApplies := func(until *syntax.Join) {
		for ; len(applies) > 0 && (until == nil || applies[0].Pos.Before(until.Pos)); applies = applies[1:] {
			a := *applies[0]
			if joined {
				a.Arg = s.qualified(a.Arg, nil)
			}
			c.Applies = append(c.Applies, &a)
			s.enter(&joinSource{name: a.Alias, pos: a.Pos, apply: true})
		}
	}
	for _, typed := range q.Joins {
		enterApplies(typed)
		j := *typed
		if source := s.enterItem(j.Item, !s.isReference(typed)); source.stream {
			joined = true
			j.On = s.takeBounds(source, j.On)
			s.settleRange(source, typed)
		}
		if joined {
			j.On = s.qualified(j.On, nil)
		}
		c.Joins = append(c.Joins, &j)
	}
	enterApplies(nil)

	c.Items = s.items(q)
	c.Where = s.qualified(q.Where, nil)
	c.Having = s.qualified(q.Having, q)
	grouping, _ := syntax.RewriteClauses(&syntax.Select{From: &syntax.SourceItem{}, Group: q.Group},
		func(x syntax.Expr) (syntax.Expr, bool) { return s.qualified(x, nil), true }, syntax.KeepColumn, syntax.KeepColumn)
	c.Group = grouping.Group
	return &c
}

// items qualifies the select list and gives each item its name.
func (s *joinScope) items(q *syntax.Select) (items []syntax.SelectItem) {
	taken := map[string]bool{}
	for i, item := range q.Items {
		if !item.Star {
			taken[strings.ToLower(cmp.Or(item.Alias, syntax.DefaultName(item.Expr, i)))] = true
		}
	}
	for i, item := range q.Items {
		switch {
		case !item.Star:
			items = append(items, syntax.SelectItem{Pos: item.Pos, Alias: cmp.Or(item.Alias, syntax.DefaultName(item.Expr, i)), Expr: s.qualified(item.Expr, nil)})
		case len(item.Qualifier) == 0 && len(q.Group) > 0:
			s.faults.add(syntax.ErrorAt(item.Pos, "grouping columns and aggregates", "SELECT * is not allowed in a query with GROUP BY"))
			items = append(items, syntax.SelectItem{Pos: item.Pos, Alias: "*", Expr: &syntax.Literal{Pos: item.Pos}})
		case len(item.Qualifier) == 0:
			items = append(items, s.everything(item.Pos, taken)...)
		case len(item.Qualifier) == 1 && s.source(item.Qualifier[0]) != nil:
			items = append(items, s.source(item.Qualifier[0]).columns(item.Pos, taken)...)
		default:
			items = append(items, syntax.SelectItem{Pos: item.Pos, Star: true, Expr: s.qualified(item.QualifierColumn(), nil)})
		}
	}
	return items
}

// everything returns the items that * stands for.
func (s *joinScope) everything(at syntax.Pos, taken map[string]bool) (items []syntax.SelectItem) {
	for _, source := range s.sources {
		if !source.apply {
			items = append(items, source.columns(at, taken)...)
		} else if name := strings.ToLower(source.name); !taken[name] {
			taken[name] = true
			items = append(items, syntax.SelectItem{Pos: at, Alias: source.name, Expr: &syntax.ColumnRef{Pos: at, Path: []string{source.name}}})
		}
	}
	return items
}

// columns returns the items that source.* stands for. The columns of a step keep their names and
// types, unless one of the names is taken. Then the row decides: its leftmost column of a name counts.
func (s *joinSource) columns(at syntax.Pos, taken map[string]bool) (items []syntax.SelectItem) {
	unknown := func(i syntax.SelectItem) bool { return i.Star || taken[strings.ToLower(i.Alias)] }
	if s.step == nil || len(s.step.queries) > 1 || slices.ContainsFunc(s.step.queries[0].Items, unknown) {
		return []syntax.SelectItem{{Pos: at, Star: true, Expr: &syntax.ColumnRef{Pos: at, Path: []string{s.name}}, Twin: s.twin}}
	}
	for _, of := range s.step.queries[0].Items {
		taken[strings.ToLower(of.Alias)] = true
		items = append(items, syntax.SelectItem{Pos: at, Alias: of.Alias, Expr: &syntax.ColumnRef{Pos: at, Path: []string{s.name, of.Alias}}})
	}
	return items
}

// qualified returns an expression in which each column begins with the name of its source. Outside
// of aggregates, it leaves the names alone that are aliases of the items of having, which may be nil.
func (s *joinScope) qualified(x syntax.Expr, having *syntax.Select) syntax.Expr {
	exact := map[syntax.Expr]bool{} // the operands of comparisons
	y, _ := syntax.RewriteWhole(x, func(x syntax.Expr) (syntax.Expr, bool) {
		if e, ok := s.elapsed(x); ok {
			return e.value(exact[x]), true
		}
		switch x := x.(type) {
		case *syntax.Between:
			exact[x.X] = true
		case *syntax.BinaryExpr:
			exact[x.X], exact[x.Y] = isCondition(x), isCondition(x)
		case *syntax.Call:
			if syntax.EqualNames(x.Name, "COUNT") && len(x.Args) == 1 && !x.Distinct && x.Over == nil && s.isWhole(x.Args[0]) {
				return &syntax.Call{Pos: x.Pos, Name: x.Name, Args: []syntax.Expr{timeOf(x.Pos, s.stream(x.Args[0]).name)}}, true
			}
			if having != nil && syntax.IsAggregate(x) {
				return s.qualified(x, nil), true
			}
		}
		return nil, false
	}, func(x *syntax.ColumnRef) (syntax.Expr, error) {
		if having != nil && having.Aliased(x) != nil {
			return x, nil
		}
		return s.column(x), nil
	})
	return y
}

// isWhole reports whether an expression means the whole record of a stream.
func (s *joinScope) isWhole(x syntax.Expr) bool {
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
func (s *joinScope) column(x *syntax.ColumnRef) syntax.Expr {
	if len(x.Path) == 0 { // the record that Collect() implies
		return &syntax.RecordExpr{Pos: x.Pos, Items: s.everything(x.Pos, map[string]bool{})}
	}
	owners := s.owners(x.Path[0], true)
	if s.source(x.Path[0]) != nil && (len(x.Path) > 1 || len(owners) == 0) {
		return &syntax.ColumnRef{Pos: x.Pos, Path: x.Path, Bracketed: x.Bracketed}
	}
	if len(owners) == 0 {
		owners = s.owners(x.Path[0], false)
	}
	if len(owners) == 0 {
		s.faults.add(syntax.ErrorAt(x.Pos, "", "none of the joined steps has a column named %s", syntax.Clip(x.Path[0])))
		return &syntax.Literal{Pos: x.Pos}
	}
	var choices []syntax.Expr
	for _, source := range owners {
		choices = append(choices, &syntax.ColumnRef{Pos: x.Pos, Path: append([]string{source.name}, x.Path...)})
	}
	if len(choices) > 1 {
		s.warnings = append(s.warnings, syntax.WarningAt(x.Pos, "the column "+syntax.Clip(syntax.PathText(x.Path))+
			" can come from several sources of the JOIN, and the first value that is not NULL counts; name the source, as in "+syntax.Clip(syntax.PrintExpr(choices[0]))))
	}
	return firstOfAll(choices...)
}
