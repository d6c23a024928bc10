package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
)

// A carrier is the projection that feeds one side of an operator. With carriers, a SELECT that
// needs an operator is lowered to queries that the compiler already knows:
//
//	SELECT deviceId, temp - LAG(temp) OVER (PARTITION BY deviceId LIMIT DURATION(minute, 5)) AS rise
//	FROM devices TIMESTAMP BY t WHERE temp > 20
//
// becomes
//
//	carrier    SELECT deviceId, temp FROM devices TIMESTAMP BY t
//	operator   appends the column [LAG(temp)] to each row; its key is the first column
//	rest       SELECT deviceId, temp - [LAG(temp)] AS rise FROM (the operator) WHERE temp > 20
//
// # Steps
//
//  1. compilation.resolve frees the columns of the SELECT from aliases.
//  2. compilation.carrier starts a projection over the SELECT's FROM and APPLY clauses.
//  3. key adds the operator's keys, which must come first. add adds its arguments.
//  4. lift and liftQuery rewrite the rest of the SELECT, and add the columns that it uses.
//  5. compilation.operate makes the operator's node, and syntax.Select.reading puts the rest on top.
//
// The carrier is expanded like any query, so steps are inlined into it, and a UNION gives the
// operator several inputs. Only the columns that are used get stored or shuffled.
//
// Why not let operators evaluate expressions: each of them would have to know records, steps and
// APPLY, and rows could not be shuffled before their keys are known.
type carrier struct {
	// query is the projection. A lowering may set its WHERE to filter rows before they are stored.
	query *syntax.Select
	// prefix starts the names of the columns, such as "a." for one side of a join.
	prefix string
	// foldCase makes columns that differ only in case one column, as GROUP BY does.
	foldCase bool

	step   *step          // that the query reads, or nil
	byText map[string]int // places of the items
	names  map[string]bool
	twin   []syntax.Expr // what * takes along: see starTwins
}

// carrier starts the carrier for a resolved query.
func (u *compilation) carrier(q *syntax.Select, prefix string) *carrier {
	return &carrier{
		query:  &syntax.Select{Pos: q.Pos, From: q.From, Input: q.Input, Applies: q.Applies, Resolved: true},
		prefix: prefix, foldCase: len(q.Group) > 0, step: u.stepOf(q), byText: map[string]int{}, names: map[string]bool{},
		twin: u.twinOfStar(q.From, u.stepOf(q)),
	}
}

// identity is the text by which equal expressions are recognized.
func (c *carrier) identity(x syntax.Expr) string {
	text := syntax.PrintExpr(x)
	if r, ok := x.(*syntax.ColumnRef); ok {
		text = appliedName(r.Apply, r.Path)
		if r.OrRecord {
			text += " or the record"
		}
		if r.Bracketed {
			text += " in brackets"
		}
	} else {
		_, _ = syntax.Rewrite(x, func(r *syntax.ColumnRef) (syntax.Expr, error) {
			text += " " + decimal(r.Apply)
			return r, nil
		})
	}
	if _, isColumn := x.(*syntax.ColumnRef); isColumn && c.foldCase {
		return strings.ToLower(text)
	}
	return text
}

// key appends a column even if the carrier has the same one already, and returns its place.
func (c *carrier) key(x syntax.Expr) int {
	at, text := len(c.query.Items), c.identity(x)
	name := syntax.PrintAsName(x)
	if r, ok := x.(*syntax.ColumnRef); ok {
		if name = strings.Join(r.Path, "."); len(r.Path) == 0 && r.Apply == 0 {
			// The record of the source has the built-in columns too, as * does.
			name, x = "*", &syntax.RecordExpr{Pos: r.Pos, Items: []syntax.SelectItem{{Pos: r.Pos, Star: true, Expr: r}}}
		}
	}
	if _, known := c.byText[text]; !known {
		c.byText[text] = at
	}
	c.query.Items = append(c.query.Items, syntax.SelectItem{Pos: x.Position(), Expr: x, Alias: c.name(name)})
	return at
}

// name returns an unused column name. Names appear in errors and in explain, so they are the
// user's own text.
func (c *carrier) name(text string) string {
	base := c.prefix + syntax.Clip(strings.NewReplacer(syntax.TwinColumn, syntax.TwinText, syntax.TagsColumn, syntax.TagsText, syntax.MeasuredColumn, syntax.MeasuredText).Replace(text))
	name := base
	for n := 2; name == "" || c.names[strings.ToLower(name)]; n++ {
		name = base + " " + decimal(n)
	}
	c.names[strings.ToLower(name)] = true
	return name
}

// add returns the place of the column that has the value of an expression, and appends that column
// if it is new.
func (c *carrier) add(x syntax.Expr) int {
	if at, known := c.byText[c.identity(x)]; known {
		return at
	}
	return c.key(x)
}

// columns returns the names of the columns in their order.
func (c *carrier) columns() (names []string) {
	for _, item := range c.query.Items {
		names = append(names, item.Alias)
	}
	return names
}

// rowColumn refers to a column of an operator's rows.
func rowColumn(at syntax.Pos, name string) *syntax.ColumnRef {
	return &syntax.ColumnRef{Pos: at, Path: []string{name}, Own: true}
}

// carried returns what stands for an expression after the operator.
func (c *carrier) carried(x syntax.Expr) *syntax.ColumnRef {
	for whole, rest := range prefixes(x) {
		if at, known := c.byText[c.identity(whole)]; known { // a member of a group key must stay one
			r := rowColumn(whole.Pos, c.query.Items[at].Alias)
			r.Path = append(r.Path, rest...)
			return r
		}
	}
	at := c.add(x)
	return rowColumn(x.Position(), c.query.Items[at].Alias)
}

// A replacer returns what stands for an expression after an operator, such as the column that has
// the result of LAG, or false for the expressions that it leaves to the carrier.
type replacer func(syntax.Expr) (syntax.Expr, bool)

// lifting returns the two functions with which syntax.RewriteWhole lifts an expression. replace may be nil.
func (c *carrier) lifting(replace replacer) (whole replacer, column func(*syntax.ColumnRef) (syntax.Expr, error)) {
	whole = func(x syntax.Expr) (syntax.Expr, bool) {
		if replace != nil {
			if y, ok := replace(x); ok {
				return y, true
			}
		}
		f, ok := x.(*syntax.Call)
		switch {
		case ok && strings.EqualFold(f.Name, "GetMetadataPropertyValue"): // only records have metadata
			return c.carried(x), true
		case ok && countsSource(f):
			return &syntax.Call{Pos: f.Pos, Name: f.Name, Star: true}, true
		}
		return nil, false
	}
	return whole, func(x *syntax.ColumnRef) (syntax.Expr, error) {
		if !x.Own {
			return x, nil // an alias in HAVING
		}
		return c.carried(x), nil
	}
}

// countsSource reports whether a call is COUNT with the name of the source, which counts all rows.
func countsSource(f *syntax.Call) bool {
	if !strings.EqualFold(f.Name, "COUNT") || len(f.Args) != 1 || f.Distinct || f.Over != nil {
		return false
	}
	r, ok := f.Args[0].(*syntax.ColumnRef)
	return ok && r.NamesSource
}

// lift rewrites an expression over the carrier's source into one over the operator's rows.
func (c *carrier) lift(x syntax.Expr, replace replacer) syntax.Expr {
	whole, column := c.lifting(replace)
	y, _ := syntax.RewriteWhole(x, whole, column) // column returns no errors
	return y
}

// liftQuery lifts all clauses of a query after FROM and APPLY.
func (c *carrier) liftQuery(q *syntax.Select, replace replacer) *syntax.Select {
	rest := *q
	rest.From, rest.Applies, rest.Items = &syntax.SourceItem{Pos: q.From.Pos, Name: q.From.Name}, nil, nil
	for _, item := range q.Items {
		if item.Star && item.Expr == nil {
			rest.Items = append(rest.Items, c.star(item.Pos, q.Items)...)
		} else {
			item.Added, item.Hidden = false, false
			rest.Items = append(rest.Items, item)
		}
	}
	for _, g := range q.Group { // first, so that the members of a key find it
		c.lift(g.Expr, replace)
	}
	whole, column := c.lifting(replace)
	lifted, _ := syntax.RewriteClauses(&rest, whole, column, column)
	return lifted
}

// star returns the items that * stands for, before they are lifted. If the columns of a step are
// known, they keep their names and types, except for those that another item selects.
func (c *carrier) star(at syntax.Pos, others []syntax.SelectItem) []syntax.SelectItem {
	record := []syntax.SelectItem{{Pos: at, Star: true, Expr: &syntax.ColumnRef{Pos: at, Own: true}, Twin: c.twin}}
	if c.step == nil || len(c.step.queries) > 1 {
		return record
	}
	var items []syntax.SelectItem
	for _, of := range c.step.queries[0].Items {
		if of.Star || slices.ContainsFunc(others, func(i syntax.SelectItem) bool { return syntax.EqualNames(i.Alias, of.Alias) }) {
			return record
		}
		items = append(items, syntax.SelectItem{Pos: at, Alias: of.Alias, Expr: rowColumn(at, of.Alias)})
	}
	return items
}
