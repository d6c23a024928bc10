package sql

import (
	"cmp"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
)

// findReferences settles which names of a script mean reference data. Tables must be declared.
func (u *compilation) findReferences(s *syntax.Script) {
	u.references = map[string]bool{}
	for _, name := range u.o.References {
		u.references[strings.ToLower(name)] = true
	}
	if u.o.Assume {
		u.assumeReferences(s)
	}
	for _, t := range s.Tables {
		if st := u.find(t.Name); st != nil && st.queries[0].From.Reference == "" && u.references[strings.ToLower(t.Name)] {
			if q, err := u.resolve(readingTable(st.queries[0])); err == nil {
				q.Fits = nil // a value of another type is NULL, as after any error in a step over reference data
				u.add(&step{name: st.name, queries: []*syntax.Select{q}})
			}
		}
	}
}

// isReference reports whether a join reads reference data, directly or through steps.
func (u *compilation) isReference(j *syntax.Join) bool { return u.isTable(j.Item) }

func (u *compilation) isTable(item *syntax.SourceItem) bool {
	if item.Sub != nil {
		return !slices.ContainsFunc(item.Sub, func(q *syntax.Select) bool { return len(q.Group) > 0 || q.Actor != "" || !u.isTable(q.From) })
	}
	if st := u.find(item.Name); st != nil {
		return !slices.ContainsFunc(st.queries, func(q *syntax.Select) bool { return q.From.Reference == "" || len(q.Group) > 0 || q.Input != nil })
	}
	return u.references[strings.ToLower(item.Name)]
}

// joinReferences turns the reference joins that a query begins with into APPLYs, and leaves the
// other joins in place. It returns q itself if q does not use reference data.
func (u *compilation) joinReferences(q *syntax.Select) (*syntax.Select, error) {
	if q.From.Dedup.Keys != nil && u.isTable(q.From) {
		return nil, dedupOnReference(q.From.Dedup, q.From.Name)
	}
	n := 0
	for n < len(q.Joins) && u.isReference(q.Joins[n]) {
		n++
	}
	scans := q.Input == nil && u.find(q.From.Name) == nil && u.references[strings.ToLower(q.From.Name)]
	if n == 0 && !scans {
		return q, nil
	}
	c := *q
	c.Joins, c.Applies, c.Resolved = q.Joins[n:], slices.Clone(q.Applies), false
	if scans {
		c = *readingTable(&c)
	}
	for _, j := range q.Joins[:n] {
		a, err := u.referenceApply(&c, j)
		if err != nil {
			return nil, err
		}
		// An APPLY that stands after the join may use its columns.
		at := slices.IndexFunc(c.Applies, func(b *syntax.ApplyClause) bool { return a.Pos.Before(b.Pos) })
		if at < 0 {
			at = len(c.Applies)
		}
		c.Applies = slices.Insert(c.Applies, at, a)
	}
	lowered := u.qualified(&c)
	if q.Resolved {
		return u.resolve(lowered)
	}
	return lowered, nil
}

// readingTable returns a query over reference data as one whose first APPLY gives the table's rows.
func readingTable(q *syntax.Select) *syntax.Select {
	alias := cmp.Or(q.From.Alias, q.From.Name)
	c, _ := syntax.RewriteQuery(q, func(x *syntax.ColumnRef) (syntax.Expr, error) {
		if x.Own { // of CREATE TABLE
			return &syntax.ColumnRef{Pos: x.Pos, Path: append([]string{alias}, x.Path...)}, nil
		}
		return x, nil
	}, syntax.KeepColumn)
	c.From = &syntax.SourceItem{Pos: q.From.Pos, Reference: q.From.Name}
	c.Applies = slices.Insert(c.Applies, 0, &syntax.ApplyClause{Pos: q.From.Pos, Alias: alias, Reference: &syntax.ReferenceJoin{Name: q.From.Name}})
	return c
}

// referenceApply returns the APPLY that stands for a join of q.
func (u *compilation) referenceApply(q *syntax.Select, j *syntax.Join) (*syntax.ApplyClause, error) {
	item, err := u.named(j.Item)
	if err != nil {
		return nil, err
	}
	alias := cmp.Or(item.Alias, item.Name)
	switch {
	case item.Timestamp != nil:
		return nil, syntax.ErrorAt(item.Timestamp.Position(), "", "the reference data %s has no time; remove its TIMESTAMP BY", syntax.Clip(item.Name))
	case item.Dedup.Keys != nil:
		return nil, dedupOnReference(item.Dedup, item.Name)
	case timeBoundOf(j) != nil:
		return nil, syntax.ErrorAt(timeBoundOf(j).Pos, "", "the reference data %s has no time, so a join with it takes no DATEDIFF of the two sides; remove that condition", syntax.Clip(item.Name))
	case q.Input == nil && q.From.IsCalled(alias) || slices.ContainsFunc(q.Applies, func(a *syntax.ApplyClause) bool { return syntax.EqualNames(a.Alias, alias) }):
		return nil, syntax.ErrorAt(item.Pos, "a different alias", "the name %s is used twice in FROM", syntax.Clip(alias))
	}
	r := &syntax.ReferenceJoin{Name: item.Name}
	if st := u.find(item.Name); st != nil {
		r.Steps = st.queries
	}
	return &syntax.ApplyClause{Pos: j.Pos, Outer: j.Left, Arg: j.On, Alias: alias, Reference: r}, nil
}

// timeBoundOf returns the DATEDIFF(unit, a, b) of a join, in which a or b names the joined side.
func timeBoundOf(j *syntax.Join) (bound *syntax.Call) {
	joined := func(x syntax.Expr) bool {
		r, ok := x.(*syntax.ColumnRef)
		return ok && len(r.Path) == 1 && j.Item.IsCalled(r.Path[0])
	}
	walk(j.On, func(x syntax.Expr) {
		if f, ok := x.(*syntax.Call); ok && syntax.EqualNames(f.Name, "DATEDIFF") && len(f.Args) == 3 && (joined(f.Args[1]) || joined(f.Args[2])) {
			bound = f
		}
	})
	return bound
}

// walk calls visit once for each node of an expression.
func walk(x syntax.Expr, visit func(syntax.Expr)) {
	seen := map[syntax.Expr]bool{}
	_, _ = syntax.RewriteWhole(x, func(x syntax.Expr) (syntax.Expr, bool) {
		if seen[x] {
			return x, true
		}
		seen[x] = true
		visit(x)
		return nil, false
	}, syntax.KeepColumn)
}

// assumeReferences takes the sources that joins without a time bound read for reference data,
// unless the script shows that they are streams.
func (u *compilation) assumeReferences(s *syntax.Script) {
	a := assumption{steps: map[string][]*syntax.Select{}, streams: map[string]bool{strings.ToLower(DevicesSource): true}, seen: map[*syntax.Select]bool{}}
	for name := range u.o.Inputs {
		a.streams[strings.ToLower(name)] = true
	}
	for _, st := range s.Statements {
		for _, c := range st.With {
			a.steps[strings.ToLower(c.Name)] = c.Queries
		}
	}
	for _, st := range s.Statements {
		for _, q := range st.Queries {
			a.stream(q)
		}
	}
	for _, j := range a.joined {
		roots := a.roots(nil, j.Item, map[*syntax.Select]bool{})
		if slices.ContainsFunc(roots, func(r *syntax.SourceItem) bool { return r == nil || a.streams[strings.ToLower(r.Name)] }) {
			continue
		}
		for _, r := range roots {
			if name := strings.ToLower(r.Name); !u.references[name] {
				u.references[name] = true
				u.warnings = append(u.warnings, syntax.WarningAt(r.Pos, "assuming that "+syntax.Clip(r.Name)+" is reference data, because its join has no DATEDIFF; to run the script, list "+syntax.Clip(r.Name)+" under references"))
			}
		}
	}
}

// assumption is the state of assumeReferences.
type assumption struct {
	steps   map[string][]*syntax.Select
	streams map[string]bool // sources that are read as streams
	joined  []*syntax.Join  // without a time bound
	seen    map[*syntax.Select]bool
}

// queriesOf returns the queries of the step that a source names, and nil for an input.
func (a *assumption) queriesOf(item *syntax.SourceItem) []*syntax.Select {
	if item.Sub != nil {
		return item.Sub
	}
	return a.steps[strings.ToLower(item.Name)]
}

// stream notes the sources of a query whose rows are a stream.
func (a *assumption) stream(q *syntax.Select) {
	if a.seen[q] {
		return
	}
	a.seen[q] = true
	sides := []*syntax.SourceItem{q.From}
	for _, j := range q.Joins {
		if timeBoundOf(j) != nil {
			sides = append(sides, j.Item)
		} else {
			a.joined = append(a.joined, j)
		}
	}
	for _, item := range sides {
		if item.Sub == nil { // a step may be named like the input that it reads
			a.streams[strings.ToLower(item.Name)] = true
		}
		for _, inner := range a.queriesOf(item) {
			a.stream(inner)
		}
	}
}

// roots appends the inputs that a source comes from, and nil for each part that needs time.
func (a *assumption) roots(dst []*syntax.SourceItem, item *syntax.SourceItem, seen map[*syntax.Select]bool) []*syntax.SourceItem {
	queries := a.queriesOf(item)
	switch {
	case item.Timestamp != nil, item.Dedup.Keys != nil:
		return append(dst, nil)
	case queries == nil || len(queries) == 1 && queries[0].From == item:
		return append(dst, item)
	}
	for _, q := range queries {
		if seen[q] {
			continue
		}
		if seen[q] = true; len(q.Group) > 0 {
			return append(dst, nil)
		}
		dst = a.roots(dst, q.From, seen)
		for _, j := range q.Joins {
			if dst = a.roots(dst, j.Item, seen); timeBoundOf(j) != nil {
				return append(dst, nil)
			}
		}
	}
	return dst
}
