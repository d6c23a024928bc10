package sql

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows/errkind"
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
	stepColumns map[syntax.Expr]string
	starTwins   starTwins
}

type step struct {
	name    string
	table   bool // of CREATE TABLE: the source of that name with its types
	queries []*syntax.Select
	twins   *starTwins // of the script
}

// columns are the names that a step selects, for error messages.
func (st *step) columns() string {
	var names []string
	for _, item := range st.queries[0].Items {
		if !item.Star {
			names = append(names, item.Alias)
		}
	}
	return strings.Join(names, ", ")
}

func (ss *steps) find(name string) *step { return ss.byName[strings.ToLower(name)] }

// stepOf returns the step that a query reads by name, or nil.
func (ss *steps) stepOf(q *syntax.Select) *step {
	if q.Input != nil {
		return nil
	}
	return ss.find(q.From.Name)
}

// define adds a step of WITH. Its queries may read those before it.
func (u *compilation) define(c *syntax.Step) error {
	if old := u.find(c.Name); old != nil && !old.table {
		return syntax.ErrorAt(c.Pos, "a different name", "a step named %s already exists", syntax.Clip(c.Name))
	}
	st := &step{name: c.Name}
	for _, q := range c.Queries {
		if q.Into != nil {
			return syntax.ErrorAt(q.Into.Pos, "", "INTO is not allowed inside the step %s; move INTO to the query that reads the step", syntax.Clip(c.Name))
		}
		expanded, err := u.expand(q)
		if err != nil {
			return err
		}
		if err := u.manyQueries(q.Pos, len(st.queries)+len(expanded)); err != nil {
			return err
		}
		for _, part := range expanded {
			if part, err = u.resolve(part); err != nil {
				return err
			}
			if len(q.Group) > 0 {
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
		for _, item := range q.Items {
			for _, x := range [...]syntax.Expr{item.Expr, syntax.InPlan(item.Expr)} {
				if _, known := ss.stepColumns[x]; !known && x != nil && !syntax.IsLeaf(x) {
					ss.stepColumns[x] = syntax.QuoteName(syntax.Clip(st.name)) + "." + syntax.QuoteName(syntax.Clip(cmp.Or(item.Alias, "*")))
				}
			}
		}
	}
}

// bindAliases ties the aliases in the HAVING of a step to its own items. The query that reads the
// step brings other items, which may lack these names or use them for something else.
func (ss *steps) bindAliases(q *syntax.Select) {
	settled := func(x syntax.Expr) (syntax.Expr, bool) {
		f, isCall := x.(*syntax.Call)
		_, ofStep := ss.stepColumns[x]
		return x, ofStep || isCall && syntax.IsAggregate(f)
	}
	q.Having, _ = syntax.RewriteWhole(q.Having, settled, func(x *syntax.ColumnRef) (syntax.Expr, error) {
		if item := q.Aliased(x); item != nil && !x.Own {
			return &syntax.ColumnRef{Pos: x.Pos, Path: x.Path, Item: item}, nil
		}
		return x, nil
	})
}

// declare adds a table.
func (ss *steps) declare(t *syntax.CreateTable) error {
	if ss.find(t.Name) != nil {
		return syntax.ErrorAt(t.Pos, "one CREATE TABLE per input", "a table named %s already exists", syntax.Clip(t.Name))
	}
	q := &syntax.Select{Pos: t.Pos, From: &syntax.SourceItem{Pos: t.Pos, Name: t.Name}}
	for _, c := range t.Columns {
		x := &syntax.CastExpr{Pos: t.Pos, X: &syntax.ColumnRef{Pos: t.Pos, Path: []string{c.Name}, Own: true}, Kind: c.Kind}
		if slices.ContainsFunc(q.Items, func(i syntax.SelectItem) bool { return syntax.EqualNames(i.Alias, c.Name) }) {
			return syntax.ErrorAt(t.Pos, "", "the table %s has two columns named %s; rename or remove one of them", syntax.Clip(t.Name), syntax.Clip(c.Name))
		}
		q.Items = append(q.Items, syntax.SelectItem{Pos: t.Pos, Expr: x, Alias: c.Name})
		q.Fits = append(q.Fits, x)
	}
	ss.add(&step{name: t.Name, table: true, queries: []*syntax.Select{q}})
	return nil
}

// named makes a step of a SELECT in brackets, and returns a source that names the step.
func (u *compilation) named(item *syntax.SourceItem) (*syntax.SourceItem, error) {
	if item.Sub == nil {
		return item, nil
	}
	c := syntax.Step{Pos: item.Pos, Name: fmt.Sprintf("(SELECT at %d:%d)", item.Pos.Line, item.Pos.Column), Queries: item.Sub}
	if item.Match() != nil {
		c.Name = strings.Replace(c.Name, "SELECT", "MATCH_RECOGNIZE", 1)
	}
	from := *item
	from.Name, from.Sub = c.Name, nil
	return &from, u.define(&c)
}

// expand returns queries that read sources and together are what q is.
func (u *compilation) expand(q *syntax.Select) ([]*syntax.Select, error) {
	if q.Hold != nil && q.Hold.Written == nil {
		q.Hold.Written, u.hasHold = q, true
	}
	if q.Match != nil {
		return u.lowerMatch(q)
	}
	if u.joinsStreams(q) {
		return u.lowerJoins(q)
	}
	if q.From.Sub != nil {
		from, err := u.named(q.From)
		if err != nil {
			return nil, err
		}
		named := *q
		named.From = from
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
		if len(q.Applies) > 0 || slices.ContainsFunc(q.Items, func(i syntax.SelectItem) bool { return membersOfColumn(q, i) }) {
			r, err := u.resolve(q)
			return []*syntax.Select{r}, err
		}
		return []*syntax.Select{q}, nil
	}
	if t := q.From.Timestamp; t != nil && !st.table && slices.ContainsFunc(st.queries, needsTime) {
		return nil, syntax.ErrorOf(errkind.WrongOperand, t.Position(), "",
			"TIMESTAMP BY cannot be applied to the step %s; move TIMESTAMP BY into the step, after its source", syntax.Clip(st.name))
	}
	outer, err := u.resolve(q)
	if err != nil {
		return nil, err
	}
	windows := len(q.Group) > 0 && len(st.queries) > 1
	if windows {
		if outer, err = placed(outer); err != nil {
			return nil, err
		}
	}
	var all []*syntax.Select
	for i, inner := range st.queries {
		if err := u.spend(q.Pos, size+len(inner.Items)*(1+size/64)/8); err != nil {
			return nil, err
		}
		m, err := merge(u.withoutMissingKeys(outer, inner, st), inner, st)
		if err != nil {
			return nil, err
		}
		m.Union, m.Branches = m.Union || i > 0, u.branchesOf(outer, inner, i)
		if windows {
			m.Parts = len(st.queries)
		}
		all = append(all, m)
	}
	return all, nil
}

// needsTime reports whether a step does more than hand on or repartition its records, so that
// their time must be known before it.
func needsTime(s *syntax.Select) bool {
	return s.Where != nil || len(s.Applies)+len(s.Group)+len(s.Joins) > 0 || s.Input != nil || s.From.Timestamp != nil ||
		!passesAll(s) && len(s.From.Partition) == 0
}
