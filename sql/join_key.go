package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/windows"
)

// addKey adds an equality of the two sides to the keys of the join.
//
// Keys are not cast, with one exception. JSON has no type for times, so a column that holds a time is
// text, while the end of a window is a datetime. If either key is known to be a time, both keys are
// therefore compared as datetimes. In Azure Stream Analytics, TIMESTAMP BY gives its column that type.
// For other keys, see matchesTimes.
func (l *joinLowering) addKey(at Pos, left, right expr) {
	keys := [2]expr{l.within(left), l.within(right)}
	times := l.isTime(l.carriers[0], keys[0]) || l.isTime(l.carriers[1], keys[1])
	for side, x := range keys {
		if times {
			x = &castExpr{Pos: x.position(), x: x, typ: windows.Datetime, try: true}
		}
		l.carriers[side].key(x)
	}
	l.plan.Keys++
	l.keyPos = append(l.keyPos, at)
}

// isTime reports whether an expression over the source of a carrier is known to be a time.
func (l *joinLowering) isTime(c *carrier, x expr) bool {
	if r, ok := x.(*columnRef); ok && c.step != nil && !c.step.table && c.query.from.timestamp == nil {
		return selectsTime(c.step.queries[0], c.query.from.unqualified(r))
	}
	return isTimeIn(c.query, x)
}

// unqualified returns the path of a column without the name of its source.
func (s *sourceItem) unqualified(x *columnRef) []string {
	if !x.own && len(x.path) > 1 && s.isCalled(x.path[0]) {
		return x.path[1:]
	}
	return x.path
}

// isTimeIn reports whether an expression of a query is a datetime or the column of TIMESTAMP BY.
func isTimeIn(q *selectStmt, x expr) bool {
	switch x := released(x).(type) {
	case *castExpr:
		return x.typ == windows.Datetime
	case *call:
		switch strings.ToUpper(x.name) {
		case "SYSTEM.TIMESTAMP", "SYSTEM.WINDOWSTART", "SYSTEM.WINDOWEND", "DATEADD", "DATETIMEFROMPARTS":
			return true
		case "MIN", "MAX":
			return len(x.args) == 1 && isTimeIn(q, x.args[0])
		}
	case *columnRef:
		if q.input != nil {
			return selectsTime(q.input, x.path)
		}
		by, ok := released(q.from.timestamp).(*columnRef)
		return ok && x.apply == 0 && slices.EqualFunc(q.from.unqualified(by), q.from.unqualified(x), equalNames)
	}
	return false
}

// selectsTime reports whether a column of a query's rows is known to be a time.
func selectsTime(q *selectStmt, path []string) bool {
	if q.operation != nil {
		return slices.ContainsFunc(q.operation.sides, func(parts []*selectStmt) bool { return selectsTime(parts[0], path) })
	}
	for _, item := range q.items {
		if !item.star && len(path) == 1 && equalNames(item.alias, path[0]) {
			return isTimeIn(q, item.expr)
		}
	}
	all := slices.ContainsFunc(q.items, func(i selectItem) bool { return i.star && i.expr == nil })
	return all && isTimeIn(q, &columnRef{path: path, own: true})
}

// checkTimelines requires the keys of TIMESTAMP BY … OVER to be keys of the join (semantics 2.5).
func (l *joinLowering) checkTimelines(c *carrier) {
	from := c.query.from
	spell := func(x expr) string {
		y, _ := rewrite(x, func(x *columnRef) (expr, error) { return &columnRef{Pos: x.Pos, path: from.unqualified(x)}, nil })
		return printExpr(y)
	}
	for _, over := range from.over {
		if !slices.ContainsFunc(c.query.items[:l.plan.Keys], func(key selectItem) bool { return equalNames(spell(key.expr), spell(over)) }) {
			l.faults.add(errorAt(over.position(), "", "the OVER key %s is not a key of the JOIN; add an equality of that key and a column of the other source to ON", printExpr(over)))
		}
	}
}

// checkKeyTypes warns about keys whose types are known and can never be equal (semantics 6.3).
func (l *joinLowering) checkKeyTypes(c *compiler) {
	for i, at := range l.keyPos {
		a := c.kindOf(rowColumn(at, l.carriers[0].query.items[i].alias))
		b := c.kindOf(rowColumn(at, l.carriers[1].query.items[i].alias))
		if slices.Contains(l.plan.TimeKeys, i) && (a == windows.String && b == windows.Datetime || a == windows.Datetime && b == windows.String) {
			continue
		}
		if a != b && a != anyKind && b != anyKind && (numberKind(a) == anyKind || numberKind(b) == anyKind) {
			l.warnings = append(l.warnings, Warning{at, "the join keys have the types " + a.String() + " and " + b.String() + ", so they are never equal; CAST one key to the type of the other"})
		}
	}
}
