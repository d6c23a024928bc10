package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows/errkind"
)

// merge puts a step into the query that reads it; both are resolved.
func merge(outer, inner *syntax.Select, st *step) (*syntax.Select, error) {
	if windowed := len(inner.Group) > 0 || inner.Input != nil; windowed && (len(outer.Group) > 0 || len(outer.Applies) > 0) {
		return over(outer, inner, st)
	}
	column := func(x *syntax.ColumnRef) (syntax.Expr, error) {
		if x.Apply > 0 {
			return x, nil
		}
		return selectedColumn(inner, x, st)
	}
	m, err := syntax.RewriteQuery(outer, column, func(x *syntax.ColumnRef) (syntax.Expr, error) {
		if !x.Own {
			return x, nil // an alias of outer
		}
		return column(x)
	})
	if err != nil {
		return nil, err
	}
	m.Items = starred(m.Items, inner)
	from := *inner.From
	if len(m.From.Partition) > 0 {
		from.Partition, from.PartPos, from.PartCount = m.From.Partition, m.From.PartPos, m.From.PartCount
	}
	if m.From.Timestamp != nil {
		from.Timestamp, from.Over, from.OverPos = m.From.Timestamp, m.From.Over, m.From.OverPos
	}
	if from.Dedup, err = dedupInto(m.From.Dedup, inner, st); err != nil {
		return nil, err
	}
	m.From, m.Joins, m.Fits = &from, inner.Joins, inner.Fits
	if inner.Top != nil {
		m.Top = inner.Top
	}
	if len(inner.Group) == 0 && inner.Input == nil {
		m.Applies = append(slices.Clone(inner.Applies), guarded(m.Applies, inner.Where)...)
		m.Where = and(inner.Where, m.Where)
		return m, nil
	}
	m.Input, m.Group, m.Parts, m.Applies = inner.Input, inner.Group, inner.Parts, inner.Applies
	if len(inner.Group) > 0 {
		m.Having, m.Where = and(inner.Having, m.Where), inner.Where
	} else {
		m.Where = and(inner.Where, m.Where)
	}
	if m.Hold != nil {
		return nil, needsWindow(m)
	}
	m.Emit, m.Grace, m.Bounds, m.Hold = inner.Emit, inner.Grace, inner.Bounds, inner.Hold
	return m, nil
}

// over has a query read the rows of a step with windows, since it has windows of its own or
// multiplies the rows. Its columns are those of the step.
func over(outer, inner *syntax.Select, st *step) (*syntax.Select, error) {
	if _, err := dedupInto(outer.From.Dedup, inner, st); err != nil {
		return nil, err
	}
	check := func(x *syntax.ColumnRef) (syntax.Expr, error) {
		if x.Apply == 0 && x.Own && len(x.Path) > 0 {
			if isTwin(x.Path) && slices.ContainsFunc(inner.Items, func(i syntax.SelectItem) bool { return i.Star }) {
				return x, nil // compiler.inputColumn refuses it with its whole path
			}
			_, err := selectedColumn(inner, &syntax.ColumnRef{Pos: x.Pos, Path: x.Path[:1], Own: true}, st)
			if err != nil && x.NamesSource {
				return &syntax.ColumnRef{Pos: x.Pos, Own: true}, nil
			} else if err != nil {
				return nil, err
			}
		}
		return x, nil
	}
	m, err := syntax.RewriteQuery(outer, check, check)
	if err != nil {
		return nil, err
	}
	m.Input = inner
	return m, nil
}

// starred replaces * by the items of the step. A name that is also selected beside * appears once,
// in that place, and with the value of the leftmost of the two.
func starred(items []syntax.SelectItem, inner *syntax.Select) []syntax.SelectItem {
	items = slices.Clone(items)
	named := map[string]int{}
	for i, item := range items {
		if !item.Star && !item.Added {
			named[strings.ToLower(item.Alias)] = i
		}
	}
	var all []syntax.SelectItem
	for at := range items {
		if item := items[at]; !item.Star || item.Expr != nil {
			all = append(all, item)
			continue
		}
		for _, of := range inner.Items {
			i, twice := named[strings.ToLower(of.Alias)]
			switch {
			case !twice || of.Star:
				all = append(all, of)
			case i > at && (items[i].Hidden || len(inner.Group) == 0):
				// An aggregate that no item uses is not in the plan, and stored windows don't have it.
				items[i].Expr, items[i].Hidden = syntax.Spell(of.Expr, items[i].Expr), false
			}
		}
	}
	return all
}

// selectedColumn is what a step selects under the name that x begins with.
func selectedColumn(s *syntax.Select, x *syntax.ColumnRef, st *step) (syntax.Expr, error) {
	if len(x.Path) == 0 {
		return wholeRecordOf(s, x), nil
	}
	name, rest := syntax.WrittenAs(x.Path[0]), x.Path[1:]
	var named, added *syntax.SelectItem
	var stars []syntax.Expr // what each star would give
	var first syntax.Expr   // the one star that plans spell
	for i := range s.Items {
		item := &s.Items[i]
		switch {
		case item.Star:
			stars = append(stars, starMember(item, x))
			if _, isColumn := syntax.InPlan(item.Expr).(*syntax.ColumnRef); first == nil && (item.Expr == nil || isColumn) {
				first = stars[len(stars)-1]
			}
		case !syntax.EqualNames(item.Alias, name):
		case item.Added:
			added = item
		case named == nil || item.Alias == name:
			named = item
		}
	}
	if isTwin(x.Path) && len(stars) > 0 && !slices.Contains(stars, syntax.Expr(x)) {
		if y, err := st.twins.column(s, x); y != nil || err != nil {
			return y, err
		}
	}
	switch {
	case named != nil && named.Hidden && len(stars) > 0:
		y := memberAt(named.Expr, x.Pos, rest)
		return syntax.Spell(firstOfAll(stars[0], y), y), nil
	case named != nil:
		return memberAt(named.Expr, x.Pos, rest), nil
	case added != nil:
		return syntax.Spell(memberAt(added.Expr, x.Pos, rest), first), nil
	case x.OrRecord && len(stars) > 0 && (len(s.Items) > 1 || !passesAll(s)):
		member := *x
		member.OrRecord = false
		y, err := selectedColumn(s, &member, st)
		return syntax.Spell(firstOfAll(y, wholeRecordOf(s, &syntax.ColumnRef{Pos: x.Pos, Own: true})), syntax.InPlan(y)), err
	case len(stars) > 0:
		return syntax.Spell(firstOfAll(stars...), first), nil
	}

	b := builtinOf(name, st.table)
	isBuiltin := b == builtinPartition || (st.table && b != noBuiltin)
	isOfMessage := syntax.IsTwinColumn(name) || x.Path[0] == syntax.MeasuredColumn
	passesMessages := len(s.Group) == 0 && s.Input == nil
	if isBuiltin || (isOfMessage && passesMessages) {
		return x, nil
	}
	if x.NamesSource {
		return wholeRecordOf(s, &syntax.ColumnRef{Pos: x.Pos, Own: true}), nil
	}
	what := "step"
	if st.table {
		what = "table"
	}
	return nil, syntax.ErrorOf(errkind.UnknownColumn, x.Pos, "one of "+syntax.Clip(st.columns()),
		"the %s %s has no column %s", what, syntax.Clip(st.name), syntax.Clip(name))
}

// starMember is the column x among those that a star gives.
func starMember(star *syntax.SelectItem, x *syntax.ColumnRef) syntax.Expr {
	if star.Expr != nil {
		return memberAt(star.Expr, x.Pos, x.Path)
	}
	return x
}

// memberAt is the member of y at the end of a path, which may be empty.
func memberAt(y syntax.Expr, at syntax.Pos, path []string) syntax.Expr {
	if len(path) == 0 {
		return y
	}
	switch y := y.(type) {
	case *syntax.ColumnRef:
		member := &syntax.ColumnRef{Pos: at, Path: append(slices.Clone(y.Path), path...), Own: true, Apply: y.Apply}
		if y.OrRecord {
			return syntax.Spell(&syntax.MemberExpr{Pos: at, X: y, Path: path}, member)
		}
		return member
	case *syntax.Spelled, *syntax.Literal:
		if column, ok := syntax.InPlan(y).(*syntax.ColumnRef); ok {
			return syntax.Spell(&syntax.MemberExpr{Pos: at, X: y, Path: path}, syntax.InPlan(memberAt(column, at, path)))
		}
	}
	return &syntax.MemberExpr{Pos: at, X: y, Path: path}
}

func and(a, b syntax.Expr) syntax.Expr {
	switch {
	case a == nil:
		return b
	case b == nil:
		return a
	}
	return &syntax.BinaryExpr{Pos: b.Position(), Op: "AND", X: a, Y: b}
}

// firstOfAll is the first of some expressions that is not NULL.
func firstOfAll(xs ...syntax.Expr) syntax.Expr {
	if len(xs) == 1 {
		return xs[0]
	}
	return &syntax.Call{Pos: xs[0].Position(), Name: "COALESCE", Args: xs}
}
