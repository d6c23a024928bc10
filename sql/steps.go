package sql

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// steps puts the named steps of a script (WITH) into the queries that read them, so that no
// row is built between the two:
//
//	WITH hot AS (SELECT deviceId, temp * 1.8 + 32 AS f FROM devices WHERE temp > 80)
//	SELECT deviceId, MAX(f) AS top INTO peaks FROM hot WHERE f < 400 GROUP BY deviceId, TumblingWindow(minute, 1)
//
// is compiled as
//
//	SELECT deviceId, MAX(temp * 1.8 + 32) AS top INTO peaks FROM devices
//	WHERE temp > 80 AND temp * 1.8 + 32 < 400 GROUP BY deviceId, TumblingWindow(minute, 1)
//
// # Steps
//
//  1. The columns of a query are resolved: each begins in the record of the source or in
//     what an APPLY gives, so that no alias is needed to understand it.
//  2. In the query that reads the step, each column becomes the expression that the step
//     selects under this name.
//  3. Conditions are joined by AND. On a step with windows they are about its rows: they
//     go to HAVING.
//
// A SELECT in brackets after FROM is a step without a name. A step that is a union gives a query for each of its parts, with one output. CREATE TABLE
// is a step, too: it selects its columns, cast to their types.
//
// The expression of a step's column is not copied: all of its uses refer to the same node, which
// stepColumns knows. Nothing rewrites such a node again, and whatever walks a query must stop
// there or remember it (see sharing and spellings), or its cost doubles with each step.
//
// A step that needs an operator is lowered first (see carrier). Only what comes after its operator
// is put into the queries that read it.
//
// Why not an operator for each step: nearly all steps rename, cast and filter, and a row
// between two operators costs more than what they do.
type steps struct {
	byName  map[string]*step
	applies int // numbered so far
	// tables has the aliases of the APPLYs that join reference data, by their numbers.
	tables map[int]string
	// stepColumns are the expressions with operands that steps select, with names such as step.column.
	stepColumns map[expr]string
	starTwins   starTwins
}

type step struct {
	name    string
	table   bool // of CREATE TABLE: the source of that name with its types
	queries []*selectStmt
	twins   *starTwins // of the script
}

// columns are the names that a step selects, for error messages.
func (st *step) columns() string {
	var names []string
	for _, item := range st.queries[0].items {
		if !item.star {
			names = append(names, item.alias)
		}
	}
	return strings.Join(names, ", ")
}

func (ss *steps) find(name string) *step { return ss.byName[strings.ToLower(name)] }

// stepOf returns the step that a query reads by name, or nil.
func (ss *steps) stepOf(q *selectStmt) *step {
	if q.input != nil {
		return nil
	}
	return ss.find(q.from.name)
}

// define adds a step of WITH. Its queries may read those before it.
func (u *compilation) define(c *cte) error {
	if old := u.find(c.name); old != nil && !old.table {
		return errorAt(c.pos, "a different name", "a step named %s already exists", clip(c.name))
	}
	st := &step{name: c.name}
	for _, q := range c.queries {
		if q.into != nil {
			return errorAt(q.into.pos, "", "INTO is not allowed inside the step %s; move INTO to the query that reads the step", clip(c.name))
		}
		expanded, err := u.expand(q)
		if err != nil {
			return err
		}
		if err := u.manyQueries(q.pos, len(st.queries)+len(expanded)); err != nil {
			return err
		}
		for _, part := range expanded {
			if part, err = u.resolve(part); err != nil {
				return err
			}
			if len(q.group) > 0 {
				u.bindAliases(part)
			}
			st.queries = append(st.queries, part)
		}
	}
	u.add(st)
	return nil
}

// add makes a step known to the queries after it.
func (ss *steps) add(st *step) {
	ss.byName[strings.ToLower(st.name)], st.twins = st, &ss.starTwins
	for _, q := range st.queries {
		for _, item := range q.items {
			for _, x := range [...]expr{item.expr, released(item.expr)} {
				if _, known := ss.stepColumns[x]; !known && x != nil && !isLeaf(x) {
					ss.stepColumns[x] = quoteName(clip(st.name)) + "." + quoteName(clip(cmp.Or(item.alias, "*")))
				}
			}
		}
	}
}

// bindAliases ties the aliases in the HAVING of a step to its own items. The query that reads the
// step brings other items, which may lack these names or use them for something else.
func (ss *steps) bindAliases(q *selectStmt) {
	settled := func(x expr) (expr, bool) {
		f, isCall := x.(*call)
		_, ofStep := ss.stepColumns[x]
		return x, ofStep || isCall && aggregates(f)
	}
	q.having, _ = rewriteWhole(q.having, settled, func(x *columnRef) (expr, error) {
		if item := q.aliased(x); item != nil && !x.own {
			return &columnRef{Pos: x.Pos, path: x.path, item: item}, nil
		}
		return x, nil
	})
}

// aliased returns the expression of the item that a column names by its alias, or nil.
func (s *selectStmt) aliased(x *columnRef) expr {
	for _, item := range slices.Backward(s.items) {
		if len(x.path) == 1 && !item.star && !item.added && equalNames(item.alias, x.path[0]) {
			return item.expr
		}
	}
	return nil
}

// declare adds a table.
func (ss *steps) declare(t *createTable) error {
	if ss.find(t.name) != nil {
		return errorAt(t.pos, "one CREATE TABLE per input", "a table named %s already exists", clip(t.name))
	}
	q := &selectStmt{pos: t.pos, from: &sourceItem{pos: t.pos, name: t.name}}
	for _, c := range t.columns {
		x := &castExpr{Pos: t.pos, x: &columnRef{Pos: t.pos, path: []string{c.name}, own: true}, typ: c.typ}
		if slices.ContainsFunc(q.items, func(i selectItem) bool { return equalNames(i.alias, c.name) }) {
			return errorAt(t.pos, "", "the table %s has two columns named %s; rename or remove one of them", clip(t.name), clip(c.name))
		}
		q.items = append(q.items, selectItem{pos: t.pos, expr: x, alias: c.name})
		q.fits = append(q.fits, x)
	}
	ss.add(&step{name: t.name, table: true, queries: []*selectStmt{q}})
	return nil
}

// named makes a step of a SELECT in brackets, and returns a source that names the step.
func (u *compilation) named(item *sourceItem) (*sourceItem, error) {
	if item.sub == nil {
		return item, nil
	}
	c := cte{pos: item.pos, name: fmt.Sprintf("(SELECT at %d:%d)", item.pos.Line, item.pos.Column), queries: item.sub}
	if item.match() != nil {
		c.name = strings.Replace(c.name, "SELECT", "MATCH_RECOGNIZE", 1)
	}
	from := *item
	from.name, from.sub = c.name, nil
	return &from, u.define(&c)
}

// expand returns queries that read sources and together are what q is.
func (u *compilation) expand(q *selectStmt) ([]*selectStmt, error) {
	if q.hold != nil && q.hold.written == nil {
		q.hold.written, u.hasHold = q, true
	}
	if q.match != nil {
		return u.lowerMatch(q)
	}
	if u.joinsStreams(q) {
		return u.lowerJoins(q)
	}
	if q.from.sub != nil {
		from, err := u.named(q.from)
		if err != nil {
			return nil, err
		}
		named := *q
		named.from = from
		q = &named
	}
	q, err := u.joinReferences(q)
	if err != nil {
		return nil, err
	}
	if parts, err := u.expandWindows(q); parts != nil || err != nil {
		return parts, err
	}
	st := u.stepOf(q)
	size, err := u.prepare(q, st)
	if err != nil {
		return nil, err
	}
	if rest, err := u.lower(q, st); err != nil {
		return nil, err
	} else if rest != nil {
		return u.expand(rest)
	}
	if st == nil {
		if len(q.applies) > 0 || slices.ContainsFunc(q.items, q.membersOfColumn) {
			r, err := u.resolve(q)
			return []*selectStmt{r}, err
		}
		return []*selectStmt{q}, nil
	}
	if t := q.from.timestamp; t != nil && !st.table && slices.ContainsFunc(st.queries, (*selectStmt).needsTime) {
		return nil, errorAt(t.position(), "", "TIMESTAMP BY cannot be applied to the step %s; move TIMESTAMP BY into the step, after its source", clip(st.name))
	}
	outer, err := u.resolve(q)
	if err != nil {
		return nil, err
	}
	windows := len(q.group) > 0 && len(st.queries) > 1
	if windows {
		if outer, err = placed(outer); err != nil {
			return nil, err
		}
	}
	var all []*selectStmt
	for i, inner := range st.queries {
		if err := u.spend(q.pos, size+len(inner.items)*(1+size/64)/8); err != nil {
			return nil, err
		}
		m, err := merge(u.withoutMissingKeys(outer, inner, st), inner, st)
		if err != nil {
			return nil, err
		}
		m.union, m.branches = m.union || i > 0, u.branchesOf(outer, inner, i)
		if windows {
			m.parts = len(st.queries)
		}
		all = append(all, m)
	}
	return all, nil
}

// needsTime reports whether a step does more than hand on or repartition its records, so that
// their time must be known before it.
func (s *selectStmt) needsTime() bool {
	return s.where != nil || len(s.applies)+len(s.group)+len(s.joins) > 0 || s.input != nil || s.from.timestamp != nil ||
		!s.passesAll() && len(s.from.partition) == 0
}
