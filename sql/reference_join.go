package sql

import (
	"cmp"
	"slices"
	"strings"
)

// A referenceJoin is the part of an APPLY that makes it a JOIN with reference data. Such a join
// keeps no state: it multiplies each record by the rows that match, as an APPLY does by the elements
// of an array. So it is lowered to an APPLY whose argument is the ON condition, and works wherever
// an APPLY works:
//
//	SELECT d.temp, site FROM devices d LEFT JOIN sites s ON d.deviceId = s.id
//
// is compiled like
//
//	SELECT d.temp, COALESCE(d.site, s.site) AS site FROM devices d OUTER APPLY (rows of sites with d.deviceId = s.id) AS s
//
// A step that reads reference data is a query without a source, whose first APPLY gives all rows of
// the table. Steps over that step are inlined as usual. The join runs the result once for each
// version of the data, and looks its rows up like those of a table.
//
// Why the plan does not know the table's columns: a new version may have other columns, and must
// not change the plan, or the pipeline would lose its windows.
type referenceJoin struct {
	name  string        // of the reference or the step
	steps []*selectStmt // nil if the join reads the reference itself
}

// findReferences settles which names of a script mean reference data. Tables must be declared.
func (u *compilation) findReferences(s *script) {
	u.references = map[string]bool{}
	for _, name := range u.o.References {
		u.references[strings.ToLower(name)] = true
	}
	if u.o.Assume {
		u.assumeReferences(s)
	}
	for _, t := range s.tables {
		if st := u.find(t.name); st != nil && st.queries[0].from.reference == "" && u.references[strings.ToLower(t.name)] {
			if q, err := u.resolve(readingTable(st.queries[0])); err == nil {
				q.fits = nil // a value of another type is NULL, as after any error in a step over reference data
				u.add(&step{name: st.name, queries: []*selectStmt{q}})
			}
		}
	}
}

// isReference reports whether a join reads reference data, directly or through steps.
func (u *compilation) isReference(j *join) bool { return u.isTable(j.item) }

func (u *compilation) isTable(item *sourceItem) bool {
	if item.sub != nil {
		return !slices.ContainsFunc(item.sub, func(q *selectStmt) bool { return len(q.group) > 0 || q.actor != "" || !u.isTable(q.from) })
	}
	if st := u.find(item.name); st != nil {
		return !slices.ContainsFunc(st.queries, func(q *selectStmt) bool { return q.from.reference == "" || len(q.group) > 0 || q.input != nil })
	}
	return u.references[strings.ToLower(item.name)]
}

// joinReferences turns the reference joins that a query begins with into APPLYs, and leaves the
// other joins in place. It returns q itself if q does not use reference data.
func (u *compilation) joinReferences(q *selectStmt) (*selectStmt, error) {
	if q.from.dedup.keys != nil && u.isTable(q.from) {
		return nil, q.from.dedup.onReference(q.from.name)
	}
	n := 0
	for n < len(q.joins) && u.isReference(q.joins[n]) {
		n++
	}
	scans := q.input == nil && u.find(q.from.name) == nil && u.references[strings.ToLower(q.from.name)]
	if n == 0 && !scans {
		return q, nil
	}
	u.usesNew("reference data")
	c := *q
	c.joins, c.applies, c.resolved = q.joins[n:], slices.Clone(q.applies), false
	if scans {
		c = *readingTable(&c)
	}
	for _, j := range q.joins[:n] {
		a, err := u.referenceApply(&c, j)
		if err != nil {
			return nil, err
		}
		// An APPLY that stands after the join may use its columns.
		at := slices.IndexFunc(c.applies, func(b *applyClause) bool { return a.pos.before(b.pos) })
		if at < 0 {
			at = len(c.applies)
		}
		c.applies = slices.Insert(c.applies, at, a)
	}
	lowered := u.qualified(&c)
	if q.resolved {
		return u.resolve(lowered)
	}
	return lowered, nil
}

// readingTable returns a query over reference data as one whose first APPLY gives the table's rows.
func readingTable(q *selectStmt) *selectStmt {
	alias := cmp.Or(q.from.alias, q.from.name)
	c, _ := rewriteQuery(q, func(x *columnRef) (expr, error) {
		if x.own { // of CREATE TABLE
			return &columnRef{Pos: x.Pos, path: append([]string{alias}, x.path...)}, nil
		}
		return x, nil
	}, keepColumn)
	c.from = &sourceItem{pos: q.from.pos, reference: q.from.name}
	c.applies = slices.Insert(c.applies, 0, &applyClause{pos: q.from.pos, alias: alias, reference: &referenceJoin{name: q.from.name}})
	return c
}

// referenceApply returns the APPLY that stands for a join of q.
func (u *compilation) referenceApply(q *selectStmt, j *join) (*applyClause, error) {
	item, err := u.named(j.item)
	if err != nil {
		return nil, err
	}
	alias := cmp.Or(item.alias, item.name)
	switch {
	case item.timestamp != nil:
		return nil, errorAt(item.timestamp.position(), "", "the reference data %s has no time; remove its TIMESTAMP BY", clip(item.name))
	case item.dedup.keys != nil:
		return nil, item.dedup.onReference(item.name)
	case timeBoundOf(j) != nil:
		return nil, errorAt(timeBoundOf(j).Pos, "", "the reference data %s has no time, so a join with it takes no DATEDIFF of the two sides; remove that condition", clip(item.name))
	case q.input == nil && q.from.isCalled(alias) || slices.ContainsFunc(q.applies, func(a *applyClause) bool { return equalNames(a.alias, alias) }):
		return nil, errorAt(item.pos, "a different alias", "the name %s is used twice in FROM", clip(alias))
	}
	r := &referenceJoin{name: item.name}
	if st := u.find(item.name); st != nil {
		r.steps = st.queries
	}
	return &applyClause{pos: j.pos, outer: j.left, arg: j.on, alias: alias, reference: r}, nil
}

// timeBoundOf returns the DATEDIFF(unit, a, b) of a join, in which a or b names the joined side.
func timeBoundOf(j *join) (bound *call) {
	joined := func(x expr) bool {
		r, ok := x.(*columnRef)
		return ok && len(r.path) == 1 && j.item.isCalled(r.path[0])
	}
	walk(j.on, func(x expr) {
		if f, ok := x.(*call); ok && equalNames(f.name, "DATEDIFF") && len(f.args) == 3 && (joined(f.args[1]) || joined(f.args[2])) {
			bound = f
		}
	})
	return bound
}

// walk calls visit once for each node of an expression.
func walk(x expr, visit func(expr)) {
	seen := map[expr]bool{}
	_, _ = rewriteWhole(x, func(x expr) (expr, bool) {
		if seen[x] {
			return x, true
		}
		seen[x] = true
		visit(x)
		return nil, false
	}, keepColumn)
}

// assumeReferences takes the sources that joins without a time bound read for reference data,
// unless the script shows that they are streams.
func (u *compilation) assumeReferences(s *script) {
	a := assumption{steps: map[string][]*selectStmt{}, streams: map[string]bool{strings.ToLower(DevicesSource): true}, seen: map[*selectStmt]bool{}}
	for name := range u.o.Inputs {
		a.streams[strings.ToLower(name)] = true
	}
	for _, st := range s.statements {
		for _, c := range st.with {
			a.steps[strings.ToLower(c.name)] = c.queries
		}
	}
	for _, st := range s.statements {
		for _, q := range st.queries {
			a.stream(q)
		}
	}
	for _, j := range a.joined {
		roots := a.roots(nil, j.item, map[*selectStmt]bool{})
		if slices.ContainsFunc(roots, func(r *sourceItem) bool { return r == nil || a.streams[strings.ToLower(r.name)] }) {
			continue
		}
		for _, r := range roots {
			if name := strings.ToLower(r.name); !u.references[name] {
				u.references[name] = true
				u.warnings = append(u.warnings, Warning{r.pos, "assuming that " + clip(r.name) + " is reference data, because its join has no DATEDIFF; to run the script, list " + clip(r.name) + " under references"})
			}
		}
	}
}

// assumption is the state of assumeReferences.
type assumption struct {
	steps   map[string][]*selectStmt
	streams map[string]bool // sources that are read as streams
	joined  []*join         // without a time bound
	seen    map[*selectStmt]bool
}

// queriesOf returns the queries of the step that a source names, and nil for an input.
func (a *assumption) queriesOf(item *sourceItem) []*selectStmt {
	if item.sub != nil {
		return item.sub
	}
	return a.steps[strings.ToLower(item.name)]
}

// stream notes the sources of a query whose rows are a stream.
func (a *assumption) stream(q *selectStmt) {
	if a.seen[q] {
		return
	}
	a.seen[q] = true
	sides := []*sourceItem{q.from}
	for _, j := range q.joins {
		if timeBoundOf(j) != nil {
			sides = append(sides, j.item)
		} else {
			a.joined = append(a.joined, j)
		}
	}
	for _, item := range sides {
		if item.sub == nil { // a step may be named like the input that it reads
			a.streams[strings.ToLower(item.name)] = true
		}
		for _, inner := range a.queriesOf(item) {
			a.stream(inner)
		}
	}
}

// roots appends the inputs that a source comes from, and nil for each part that needs time.
func (a *assumption) roots(dst []*sourceItem, item *sourceItem, seen map[*selectStmt]bool) []*sourceItem {
	queries := a.queriesOf(item)
	switch {
	case item.timestamp != nil, item.dedup.keys != nil:
		return append(dst, nil)
	case queries == nil || len(queries) == 1 && queries[0].from == item:
		return append(dst, item)
	}
	for _, q := range queries {
		if seen[q] {
			continue
		}
		if seen[q] = true; len(q.group) > 0 {
			return append(dst, nil)
		}
		dst = a.roots(dst, q.from, seen)
		for _, j := range q.joins {
			if dst = a.roots(dst, j.item, seen); timeBoundOf(j) != nil {
				return append(dst, nil)
			}
		}
	}
	return dst
}

// referenceJoin writes the APPLY of a reference join as the JOIN that it stands for.
func (p *printer) referenceJoin(a *applyClause) {
	if a.outer {
		p.put(" LEFT")
	}
	if p.put(" JOIN ", quoteName(a.reference.name), " AS ", quoteName(a.alias)); a.arg != nil {
		p.put(" ON ")
		p.expr(a.arg, levelOr)
	}
}
