package sql

import (
	"slices"
	"strings"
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
//  5. compilation.operate makes the operator's node, and selectStmt.reading puts the rest on top.
//
// The carrier is expanded like any query, so steps are inlined into it, and a UNION gives the
// operator several inputs. Only the columns that are used get stored or shuffled.
//
// Why not let operators evaluate expressions: each of them would have to know records, steps and
// APPLY, and rows could not be shuffled before their keys are known.
type carrier struct {
	// query is the projection. A lowering may set its WHERE to filter rows before they are stored.
	query *selectStmt
	// prefix starts the names of the columns, such as "a." for one side of a join.
	prefix string
	// foldCase makes columns that differ only in case one column, as GROUP BY does.
	foldCase bool

	step   *step          // that the query reads, or nil
	byText map[string]int // places of the items
	names  map[string]bool
	twin   []expr // what * takes along: see starTwins
}

// carrier starts the carrier for a resolved query.
func (u *compilation) carrier(q *selectStmt, prefix string) *carrier {
	return &carrier{
		query:  &selectStmt{pos: q.pos, from: q.from, input: q.input, applies: q.applies, resolved: true},
		prefix: prefix, foldCase: len(q.group) > 0, step: u.stepOf(q), byText: map[string]int{}, names: map[string]bool{},
		twin: u.twinOfStar(q.from, u.stepOf(q)),
	}
}

// identity is the text by which equal expressions are recognized.
func (c *carrier) identity(x expr) string {
	text := printExpr(x)
	if r, ok := x.(*columnRef); ok {
		text = appliedName(r.apply, r.path)
		if r.orRecord {
			text += " or the record"
		}
	} else {
		_, _ = rewrite(x, func(r *columnRef) (expr, error) {
			text += " " + decimal(r.apply)
			return r, nil
		})
	}
	if _, isColumn := x.(*columnRef); isColumn && c.foldCase {
		return strings.ToLower(text)
	}
	return text
}

// key appends a column even if the carrier has the same one already, and returns its place.
func (c *carrier) key(x expr) int {
	at, text := len(c.query.items), c.identity(x)
	name := printExpr(x)
	if r, ok := x.(*columnRef); ok {
		if name = strings.Join(r.path, "."); len(r.path) == 0 && r.apply == 0 {
			// The record of the source has the built-in columns too, as * does.
			name, x = "*", &recordExpr{r.Pos, []selectItem{{pos: r.Pos, star: true, expr: r}}}
		}
	}
	if _, known := c.byText[text]; !known {
		c.byText[text] = at
	}
	c.query.items = append(c.query.items, selectItem{pos: x.position(), expr: x, alias: c.name(name)})
	return at
}

// name returns an unused column name. Names appear in errors and in explain, so they are the
// user's own text.
func (c *carrier) name(text string) string {
	base := c.prefix + clip(strings.NewReplacer(twinColumn, twinText, measuredColumn, measuredText).Replace(text))
	name := base
	for n := 2; name == "" || c.names[strings.ToLower(name)]; n++ {
		name = base + " " + decimal(n)
	}
	c.names[strings.ToLower(name)] = true
	return name
}

// add returns the place of the column that has the value of an expression, and appends that column
// if it is new.
func (c *carrier) add(x expr) int {
	if at, known := c.byText[c.identity(x)]; known {
		return at
	}
	return c.key(x)
}

// columns returns the names of the columns in their order.
func (c *carrier) columns() (names []string) {
	for _, item := range c.query.items {
		names = append(names, item.alias)
	}
	return names
}

// rowColumn refers to a column of an operator's rows.
func rowColumn(at Pos, name string) *columnRef {
	return &columnRef{Pos: at, path: []string{name}, own: true}
}

// carried returns what stands for an expression after the operator.
func (c *carrier) carried(x expr) *columnRef {
	for whole, rest := range prefixes(x) {
		if at, known := c.byText[c.identity(whole)]; known { // a member of a group key must stay one
			r := rowColumn(whole.Pos, c.query.items[at].alias)
			r.path = append(r.path, rest...)
			return r
		}
	}
	at := c.add(x)
	return rowColumn(x.position(), c.query.items[at].alias)
}

// A replacer returns what stands for an expression after an operator, such as the column that has
// the result of LAG, or false for the expressions that it leaves to the carrier.
type replacer func(expr) (expr, bool)

// lifting returns the two functions with which rewriteWhole lifts an expression. replace may be nil.
func (c *carrier) lifting(replace replacer) (whole replacer, column func(*columnRef) (expr, error)) {
	whole = func(x expr) (expr, bool) {
		if replace != nil {
			if y, ok := replace(x); ok {
				return y, true
			}
		}
		f, ok := x.(*call)
		switch {
		case ok && strings.EqualFold(f.name, "GetMetadataPropertyValue"): // only records have metadata
			return c.carried(x), true
		case ok && countsSource(f):
			return &call{Pos: f.Pos, name: f.name, star: true}, true
		}
		return nil, false
	}
	return whole, func(x *columnRef) (expr, error) {
		if !x.own {
			return x, nil // an alias in HAVING
		}
		return c.carried(x), nil
	}
}

// countsSource reports whether a call is COUNT with the name of the source, which counts all rows.
func countsSource(f *call) bool {
	if !strings.EqualFold(f.name, "COUNT") || len(f.args) != 1 || f.distinct || f.over != nil {
		return false
	}
	r, ok := f.args[0].(*columnRef)
	return ok && r.namesSource
}

// lift rewrites an expression over the carrier's source into one over the operator's rows.
func (c *carrier) lift(x expr, replace replacer) expr {
	whole, column := c.lifting(replace)
	y, _ := rewriteWhole(x, whole, column) // column returns no errors
	return y
}

// liftQuery lifts all clauses of a query after FROM and APPLY.
func (c *carrier) liftQuery(q *selectStmt, replace replacer) *selectStmt {
	rest := *q
	rest.from, rest.applies, rest.items = &sourceItem{pos: q.from.pos, name: q.from.name}, nil, nil
	for _, item := range q.items {
		if item.star && item.expr == nil {
			rest.items = append(rest.items, c.star(item.pos, q.items)...)
		} else {
			item.added, item.hidden = false, false
			rest.items = append(rest.items, item)
		}
	}
	for _, g := range q.group { // first, so that the members of a key find it
		c.lift(g.expr, replace)
	}
	whole, column := c.lifting(replace)
	lifted, _ := rewriteClauses(&rest, whole, column, column)
	return lifted
}

// star returns the items that * stands for, before they are lifted. If the columns of a step are
// known, they keep their names and types, except for those that another item selects.
func (c *carrier) star(at Pos, others []selectItem) []selectItem {
	record := []selectItem{{pos: at, star: true, expr: &columnRef{Pos: at, own: true}, twin: c.twin}}
	if c.step == nil || len(c.step.queries) > 1 {
		return record
	}
	var items []selectItem
	for _, of := range c.step.queries[0].items {
		if of.star || slices.ContainsFunc(others, func(i selectItem) bool { return equalNames(i.alias, of.alias) }) {
			return record
		}
		items = append(items, selectItem{pos: at, alias: of.alias, expr: rowColumn(at, of.alias)})
	}
	return items
}
