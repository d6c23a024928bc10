package sql

import (
	"slices"
	"strings"
)

// merge puts a step into the query that reads it; both are resolved.
func merge(outer, inner *selectStmt, st *step) (*selectStmt, error) {
	if windowed := len(inner.group) > 0 || inner.input != nil; windowed && (len(outer.group) > 0 || len(outer.applies) > 0) {
		return over(outer, inner, st)
	}
	column := func(x *columnRef) (expr, error) {
		if x.apply > 0 {
			return x, nil
		}
		return inner.column(x, st)
	}
	m, err := rewriteQuery(outer, column, func(x *columnRef) (expr, error) {
		if !x.own {
			return x, nil // an alias of outer
		}
		return column(x)
	})
	if err != nil {
		return nil, err
	}
	m.items = starred(m.items, inner)
	from := *inner.from
	if len(m.from.partition) > 0 {
		from.partition, from.partPos, from.partCount = m.from.partition, m.from.partPos, m.from.partCount
	}
	if m.from.timestamp != nil {
		from.timestamp, from.over, from.overPos = m.from.timestamp, m.from.over, m.from.overPos
	}
	if from.dedup, err = m.from.dedup.into(inner, st); err != nil {
		return nil, err
	}
	m.from, m.joins, m.fits = &from, inner.joins, inner.fits
	if inner.top != nil {
		m.top = inner.top
	}
	if len(inner.group) == 0 && inner.input == nil {
		m.applies = append(slices.Clone(inner.applies), guarded(m.applies, inner.where)...)
		m.where = and(inner.where, m.where)
		return m, nil
	}
	m.input, m.group, m.parts, m.applies = inner.input, inner.group, inner.parts, inner.applies
	if len(inner.group) > 0 {
		m.having, m.where = and(inner.having, m.where), inner.where
	} else {
		m.where = and(inner.where, m.where)
	}
	if m.hold != nil {
		return nil, m.needsWindow()
	}
	m.emit, m.grace, m.bounds, m.hold = inner.emit, inner.grace, inner.bounds, inner.hold
	return m, nil
}

// over has a query read the rows of a step with windows, since it has windows of its own or
// multiplies the rows. Its columns are those of the step.
func over(outer, inner *selectStmt, st *step) (*selectStmt, error) {
	if _, err := outer.from.dedup.into(inner, st); err != nil {
		return nil, err
	}
	check := func(x *columnRef) (expr, error) {
		if x.apply == 0 && x.own && len(x.path) > 0 {
			if isTwin(x.path) && slices.ContainsFunc(inner.items, func(i selectItem) bool { return i.star }) {
				return x, nil // compiler.inputColumn refuses it with its whole path
			}
			_, err := inner.column(&columnRef{Pos: x.Pos, path: x.path[:1], own: true}, st)
			if err != nil && x.namesSource {
				return &columnRef{Pos: x.Pos, own: true}, nil
			} else if err != nil {
				return nil, err
			}
		}
		return x, nil
	}
	m, err := rewriteQuery(outer, check, check)
	if err != nil {
		return nil, err
	}
	m.input = inner
	return m, nil
}

// starred replaces * by the items of the step. A name that is also selected beside * appears once,
// in that place, and with the value of the leftmost of the two.
func starred(items []selectItem, inner *selectStmt) []selectItem {
	items = slices.Clone(items)
	named := map[string]int{}
	for i, item := range items {
		if !item.star && !item.added {
			named[strings.ToLower(item.alias)] = i
		}
	}
	var all []selectItem
	for at := range items {
		if item := items[at]; !item.star || item.expr != nil {
			all = append(all, item)
			continue
		}
		for _, of := range inner.items {
			i, twice := named[strings.ToLower(of.alias)]
			switch {
			case !twice || of.star:
				all = append(all, of)
			case i > at && (items[i].hidden || len(inner.group) == 0):
				// An aggregate that no item uses is not in the plan, and stored windows don't have it.
				items[i].expr, items[i].hidden = correct(items[i].expr, of.expr), false
			}
		}
	}
	return all
}

// column is what a step selects under the name that x begins with.
func (s *selectStmt) column(x *columnRef, st *step) (expr, error) {
	if len(x.path) == 0 {
		return s.whole(x), nil
	}
	name, rest := writtenAs(x.path[0]), x.path[1:]
	var named, added *selectItem
	var stars []expr // what each star would give
	var first expr   // the one star that the old rules looked at
	for i := range s.items {
		item := &s.items[i]
		switch {
		case item.star:
			stars = append(stars, starMember(item, x))
			if _, isColumn := released(item.expr).(*columnRef); first == nil && (item.expr == nil || isColumn) {
				first = stars[len(stars)-1]
			}
		case !equalNames(item.alias, name):
		case item.added:
			added = item
		case named == nil || item.alias == name:
			named = item
		}
	}
	if isTwin(x.path) && len(stars) > 0 && !slices.Contains(stars, expr(x)) {
		if y, err := st.twins.column(s, x); y != nil || err != nil {
			return y, err
		}
	}
	switch {
	case named != nil && named.hidden && len(stars) > 0:
		y := memberAt(named.expr, x.Pos, rest)
		return correct(y, firstOfAll(stars[0], y)), nil
	case named != nil:
		return memberAt(named.expr, x.Pos, rest), nil
	case added != nil:
		return correct(first, memberAt(added.expr, x.Pos, rest)), nil
	case x.orRecord && len(stars) > 0 && (len(s.items) > 1 || !s.passesAll()):
		member := *x
		member.orRecord = false
		y, err := s.column(&member, st)
		return correct(released(y), firstOfAll(y, s.whole(&columnRef{Pos: x.Pos, own: true}))), err
	case len(stars) > 0:
		return correct(first, firstOfAll(stars...)), nil
	}
	if b := builtinOf(name, st.table); b == builtinPartition || st.table && b != noBuiltin || (name == twinColumn || x.path[0] == measuredColumn) && len(s.group) == 0 && s.input == nil {
		return x, nil
	}
	if x.namesSource {
		return s.whole(&columnRef{Pos: x.Pos, own: true}), nil
	}
	what := "step"
	if st.table {
		what = "table"
	}
	return nil, errorAt(x.Pos, "one of "+clip(st.columns()), "the %s %s has no column %s", what, clip(st.name), clip(name))
}

// starMember is the column x among those that a star gives.
func starMember(star *selectItem, x *columnRef) expr {
	if star.expr != nil {
		return memberAt(star.expr, x.Pos, x.path)
	}
	return x
}

// memberAt is the member of y at the end of a path, which may be empty.
func memberAt(y expr, at Pos, path []string) expr {
	if len(path) == 0 {
		return y
	}
	switch y := y.(type) {
	case *columnRef:
		member := &columnRef{Pos: at, path: append(slices.Clone(y.path), path...), own: true, apply: y.apply}
		if y.orRecord {
			return correct(member, &memberExpr{at, y, path})
		}
		return member
	case *corrected:
		if old, ok := released(y).(*columnRef); ok {
			return correct(released(memberAt(old, at, path)), &memberExpr{at, y, path})
		}
	}
	return &memberExpr{at, y, path}
}

func and(a, b expr) expr {
	switch {
	case a == nil:
		return b
	case b == nil:
		return a
	}
	return &binaryExpr{Pos: b.position(), op: "AND", x: a, y: b}
}
