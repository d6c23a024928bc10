package sql

import (
	"cmp"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows/errkind"
)

// relation is the rows of a block under some column names: a table, or a SELECT that is being bound.
type relation struct {
	block   *block
	alias   string
	columns []column
	// keys are the conditions inner = outer by which a subquery refers to the query around it.
	keys []correlation
	// empty has the values of the columns for keys without rows, if the subquery aggregates all of its rows.
	empty []syntax.Expr
	// order and distinctOn are clauses that have been bound, and not yet applied.
	order      []syntax.OrderKey
	distinctOn []syntax.Expr
}

// column is a column of a relation, or the fields of records that have no schema.
type column struct {
	name string
	x    syntax.Expr
	// path is the member of the records that the column is, if the column has another name.
	path []string
	// hidden columns can be named, but are not in the result of *.
	hidden bool
	// open is set for the fields of records, and returns the field at a path. x is then the whole record, or
	// nil if the column is hidden.
	open func(at syntax.Pos, path []string) syntax.Expr
	// ofTwins marks the fields of twins, which an unknown name means only if no other table has fields.
	ofTwins bool
}

type correlation struct{ inner, outer syntax.Expr }

// outerRef is an expression of the query around a subquery.
type outerRef struct {
	syntax.Pos
	x syntax.Expr
}

func isOuterRef(x syntax.Expr) bool {
	_, ok := x.(*outerRef)
	return ok
}

func (r *relation) visible() []column {
	return slices.DeleteFunc(slices.Clone(r.columns), func(c column) bool { return c.hidden })
}

// move replaces each expression of a relation, including the fields that are named only later.
func (b *binder) move(r *relation, to *block, f func(syntax.Expr) syntax.Expr) {
	typed := func(x syntax.Expr) syntax.Expr {
		y := b.passingOn(f(x), x)
		b.types[y] = b.types[x]
		if original := b.originals[x]; original != nil && y != x {
			b.originals[y] = func() syntax.Expr { return f(original()) }
		}
		return y
	}
	if b.charge(syntax.Pos{Line: 1, Column: 1}, len(r.columns)/4); b.err != nil {
		r.block = to
		return
	}
	r.block, r.columns = to, slices.Clone(r.columns)
	for i := range r.columns {
		c := &r.columns[i]
		if c.x != nil {
			c.x = typed(c.x)
		}
		if open := c.open; open != nil {
			c.open = func(at syntax.Pos, path []string) syntax.Expr { return typed(open(at, path)) }
		}
	}
	for i := range r.keys {
		r.keys[i].inner = typed(r.keys[i].inner)
	}
	for i := range r.order {
		r.order[i].X = typed(r.order[i].X)
	}
	for i := range r.distinctOn {
		r.distinctOn[i] = typed(r.distinctOn[i])
	}
}

// exportTo moves a relation to a block that reads the rows of the relation's block.
func (b *binder) exportTo(r *relation, to *block) {
	from := r.block
	b.move(r, to, func(x syntax.Expr) syntax.Expr { return b.export(from, x) })
}

// plain gives a relation a block that only filters, so that a query can add its own clauses to that block.
func (b *binder) plain(r *relation) *relation {
	if k := r.block; k.grouped || k.streams || !k.ordering.IsZero() {
		b.exportTo(r, b.newBlock(k.pos, k))
	}
	return r
}

// scope is what the names in the expressions of a SELECT can mean.
type scope struct {
	subqueryScope
	outer  *scope
	block  *block
	tables []*relation
	// merged are the columns of USING, which stand for those of both tables.
	merged *relation
	// applies are the aliases of APPLY, which the compiler resolves.
	applies []string
	// aliases are the columns of the SELECT itself, where they can be named.
	aliases []column
	// items are those columns as they are written.
	items []syntax.SelectItem
}

// named returns the column of a name, or nil. The exact name comes first, and hidden columns last.
func (b *binder) named(columns []column, at syntax.Pos, name string) (found *column) {
	if b.charge(at, len(columns)/64); b.err != nil {
		return nil
	}
	name = syntax.WrittenAs(name)
	for _, matches := range [...]func(c *column) bool{
		func(c *column) bool { return !c.hidden && c.name == name },
		func(c *column) bool { return !c.hidden && syntax.EqualNames(c.name, name) },
		func(c *column) bool { return found == nil && syntax.EqualNames(c.name, name) },
	} {
		for i := range columns {
			if c := &columns[i]; c.open == nil && matches(c) {
				if found != nil && fullText(found.x) != fullText(c.x) {
					b.fail(ambiguous(at, name))
				}
				found = c
			}
		}
		if found != nil {
			return found
		}
	}
	return nil
}

func ambiguous(at syntax.Pos, name string) error {
	return syntax.ErrorOf(errkind.AmbiguousColumn, at, "the alias of a table before the name, or different names with AS",
		"the column %s is ambiguous", syntax.Clip(syntax.WrittenAs(name)))
}

// listed returns the value at a path that begins with the name of one of some columns, or nil.
func (b *binder) listed(columns []column, at syntax.Pos, path []string) syntax.Expr {
	for _, c := range columns { // so that a member has the type of its column
		if len(path) > 1 && slices.EqualFunc(c.path, path, syntax.EqualNames) {
			return b.shared(c.x)
		}
	}
	c := b.named(columns, at, path[0])
	switch {
	case c == nil:
		return nil
	case len(path) > 1:
		return memberAt(b.shared(b.original(c.x)), at, path[1:])
	case b.isOtherSpelling(c, at, path[0]):
		if x := b.field(columns, at, path); x != nil {
			return b.passingOn(b.listedField(x, b.types[c.x]), c.x)
		}
	}
	return b.passingOn(b.placed(c.x, at), c.x)
}

// placed returns a column at the place of its name, so that errors and warnings point there.
func (b *binder) placed(x syntax.Expr, at syntax.Pos) syntax.Expr {
	switch x := x.(type) {
	case *syntax.ColumnRef:
		moved := *x
		moved.Pos = at
		b.originals[&moved] = b.originals[x]
		return b.typed(&moved, b.types[x])
	case *syntax.Call:
		if b.originals[x] != nil && strings.HasPrefix(x.Name, string(ofField)) {
			return b.listedField(b.placed(x.Args[0], at), b.types[x])
		}
	}
	return b.shared(x)
}

// isOtherSpelling reports whether a name in double quotes differs in case from the listed field that it has
// found. A table lists only one spelling of a name, but its records can have both.
func (b *binder) isOtherSpelling(c *column, at syntax.Pos, name string) bool {
	return b.parsed.ExactNames[at] && c.name != name && len(c.path) == 1 && c.path[0] == c.name && !IsBuiltin(name)
}

// field returns the value at a path in the records of some columns, or nil if there are no such records.
func (b *binder) field(columns []column, at syntax.Pos, path []string) syntax.Expr {
	var found []syntax.Expr
	for _, ofTwins := range [...]bool{false, true} {
		for _, c := range columns {
			if c.open != nil && c.ofTwins == ofTwins {
				found = append(found, c.open(at, path))
			}
		}
		if len(found) > 0 {
			return firstOfAll(found...)
		}
	}
	return nil
}

// column binds a name. It looks for the alias of a table first, because records can have any field.
func (b *binder) column(x *syntax.ColumnRef, sc *scope) syntax.Expr {
	if x.Own || slices.ContainsFunc(sc.applies, func(name string) bool { return syntax.EqualNames(name, x.Path[0]) }) {
		return x
	}
	if b.postgres && len(x.Path) > 2 && syntax.EqualNames(x.Path[0], "public") && sc.table(x.Path[1]) != nil {
		x = &syntax.ColumnRef{Pos: x.Pos, Path: x.Path[1:]}
	}
	listed := func(s *scope) syntax.Expr { return b.listedIn(s, x) }
	alias := func(s *scope) syntax.Expr {
		if s != sc || len(x.Path) > 1 {
			return nil
		}
		return b.listed(sc.aliases, x.Pos, x.Path)
	}
	passes := []func(*scope) syntax.Expr{func(s *scope) syntax.Expr { return b.qualified(s, x) }, alias}
	if b.postgres { // the tables list their columns, which go before aliases
		passes = slices.Insert(passes, 1, listed)
	}
	passes = append(passes, func(s *scope) syntax.Expr {
		if y := listed(s); y != nil {
			return y
		}
		if b.postgres && s == sc && !IsBuiltin(x.Path[0]) {
			b.checkUnlisted(x, sc)
		}
		return b.fieldIn(s, x)
	})
	for _, find := range passes {
		for s, depth := sc, 0; s != nil; s, depth = s.outer, depth+1 {
			if y := find(s); y != nil {
				for range depth {
					y = b.typed(&outerRef{x.Pos, y}, b.types[y])
				}
				return y
			}
		}
	}
	if y := b.sessionWord(x); y != nil {
		return y
	}
	return b.fail(noColumn(x, sc.tables))
}

// checkUnlisted fails if a name that no table lists is a name that the query itself gives to something else. As
// a field, it would be NULL, and the result would be empty.
func (b *binder) checkUnlisted(x *syntax.ColumnRef, sc *scope) {
	b.charge(x.Pos, (len(b.around)+len(sc.items))/64)
	name := syntax.Clip(x.Path[0])
	isName := func(s string) bool { return syntax.EqualNames(s, x.Path[0]) }
	refuse := func(kind errkind.Kind, format string, args ...any) {
		b.fail(syntax.ErrorOf(kind, x.Pos, "", format+"; for a field of that name, put its table's alias before it", args...))
	}
	if len(x.Path) > 1 {
		for _, item := range b.around {
			if isName(cmp.Or(item.Alias, item.Name)) {
				refuse(errkind.UnknownTable, "the table %s cannot be named here; join it earlier, and write LATERAL before a subquery that uses it", name)
			} else if isName(item.Name) {
				refuse(errkind.UnknownTable, "the table %s cannot be named here; use its alias %s", name, syntax.Clip(item.Alias))
			}
		}
		return
	}
	if sc.table(x.Path[0]) != nil {
		refuse(errkind.NotSupported, "%s is a table, and a whole row is not supported here; name one of its columns", name)
	}
	usesName := func(y syntax.Expr) bool { return slices.ContainsFunc(syntax.ColumnPath(y), isName) }
	for _, item := range sc.items {
		if isName(item.Alias) && !item.Implied && b.err == nil && !syntax.ContainsExpr(b.shared(item.Expr), usesName) {
			refuse(errkind.UnknownColumn, "the column %s does not exist yet, because this SELECT defines it; repeat its expression, or use a subquery", name)
		}
	}
}

func noColumn(x *syntax.ColumnRef, tables []*relation) error {
	var names []string
	for _, t := range tables {
		for _, c := range t.visible() {
			names = append(names, c.name)
		}
	}
	if len(names) == 0 {
		return syntax.ErrorOf(errkind.UnknownColumn, x.Pos, "FROM with a table, or single quotes around a string",
			"the column %s does not exist", syntax.Clip(syntax.PrintExpr(x)))
	}
	return syntax.ErrorOf(errkind.UnknownColumn, x.Pos, "one of "+syntax.ClipTo(strings.Join(names, ", "), 200),
		"the column %s does not exist", syntax.Clip(syntax.PrintExpr(x)))
}

func (s *scope) table(alias string) *relation {
	if i := slices.IndexFunc(s.tables, func(t *relation) bool { return syntax.EqualNames(t.alias, alias) }); i >= 0 {
		return s.tables[i]
	}
	return nil
}

// qualified binds a name that begins with the alias of a table, and returns nil for any other name.
func (b *binder) qualified(s *scope, x *syntax.ColumnRef) syntax.Expr {
	t := s.table(x.Path[0])
	if t == nil || len(x.Path) == 1 {
		return nil
	}

	path, columns := x.AfterSource(), t.columns
	if x.Bracketed && !b.postgres { // SQL tools put every name in quotes, also that of the built-in column
		columns = slices.DeleteFunc(slices.Clone(columns), func(c column) bool { return c.hidden && c.name == syntax.MeasuredText })
	}

	if y := b.listed(columns, x.Pos, path); y != nil {
		return y
	}
	if y := b.field(t.columns, x.Pos, path); y != nil {
		return y
	}
	return b.fail(noColumn(x, []*relation{t}))
}

// listedIn binds the name of a column that a table is known to have, and returns nil for any other name.
func (b *binder) listedIn(s *scope, x *syntax.ColumnRef) (found syntax.Expr) {
	if y := b.listed(s.merged.columns, x.Pos, x.Path); y != nil {
		return y
	}
	for _, t := range s.tables {
		if y := b.listed(t.columns, x.Pos, x.Path); y != nil && found != nil {
			return b.fail(ambiguous(x.Pos, x.Path[0]))
		} else if y != nil {
			found = y
		}
	}
	return found
}

// fieldIn binds a name as a field of the only table whose records can have it, or returns nil if there is none.
func (b *binder) fieldIn(s *scope, x *syntax.ColumnRef) syntax.Expr {
	for _, ofTwins := range [...]bool{false, true} {
		open := slices.DeleteFunc(slices.Clone(s.tables), func(t *relation) bool {
			return !slices.ContainsFunc(t.columns, func(c column) bool { return c.open != nil && c.ofTwins == ofTwins })
		})
		if len(open) > 1 {
			return b.fail(ambiguous(x.Pos, x.Path[0]))
		} else if len(open) == 1 {
			return b.field(open[0].columns, x.Pos, x.Path)
		}
	}
	return nil
}

// star returns the columns of *, alias.* or column.*.
func (b *binder) star(item syntax.SelectItem, sc *scope) (columns []column) {
	if len(item.Qualifier) == 0 {
		if len(sc.tables) == 0 {
			b.fail(syntax.ErrorAt(item.Pos, "FROM", "SELECT * has no table"))
		}
		columns = slices.Clone(sc.merged.columns)
		for _, t := range sc.tables {
			for _, c := range t.columns {
				if c.open != nil || b.named(sc.merged.columns, item.Pos, c.name) == nil {
					columns = append(columns, c)
				}
			}
		}
	} else if t := sc.table(item.Qualifier[0]); t != nil && len(item.Qualifier) == 1 {
		columns = slices.Clone(t.columns)
	} else if b.postgres {
		b.fail(syntax.ErrorOf(errkind.NotSupported, item.Pos, "the alias of a table, or the members by their names",
			"%s.* is not supported", syntax.Clip(syntax.PathText(item.Qualifier))))
	} else {
		record := b.bind(item.QualifierColumn(), sc)
		columns = []column{{x: record, open: func(at syntax.Pos, path []string) syntax.Expr { return memberAt(b.shared(record), at, path) }}}
	}
	if b.charge(item.Pos, len(columns)); b.err != nil {
		return nil
	}

	for _, c := range columns {
		b.shared(c.x)
		if b.err != nil { // each further column would only build the same error again
			break
		}
	}
	return columns
}
