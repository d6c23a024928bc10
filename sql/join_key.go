package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// addKey adds an equality of the two sides to the keys of the join.
//
// Keys are not cast, with one exception. JSON has no type for times, so a column that holds a time is
// text, while the end of a window is a datetime. If either key is known to be a time, both keys are
// therefore compared as datetimes. In Azure Stream Analytics, TIMESTAMP BY gives its column that type.
// For other keys, see matchesTimes.
func (l *joinLowering) addKey(at syntax.Pos, left, right syntax.Expr) {
	keys := [2]syntax.Expr{l.within(left), l.within(right)}
	times := l.isTime(l.carriers[0], keys[0]) || l.isTime(l.carriers[1], keys[1])
	for side, x := range keys {
		if times {
			x = &syntax.CastExpr{Pos: x.Position(), X: x, Kind: windows.Datetime, Try: true}
		}
		l.carriers[side].key(x)
	}
	l.plan.Keys++
	l.keyPos = append(l.keyPos, at)
}

// isTime reports whether an expression over the source of a carrier is known to be a time.
func (l *joinLowering) isTime(c *carrier, x syntax.Expr) bool {
	if r, ok := x.(*syntax.ColumnRef); ok && c.step != nil && !c.step.table && c.query.From.Timestamp == nil {
		return selectsTime(c.step.queries[0], unqualified(c.query.From, r))
	}
	return isTimeIn(c.query, x)
}

// unqualified returns the path of a column without the name of its source.
func unqualified(s *syntax.SourceItem, x *syntax.ColumnRef) []string {
	if !x.Own && len(x.Path) > 1 && s.IsCalled(x.Path[0]) {
		return x.Path[1:]
	}
	return x.Path
}

// isTimeIn reports whether an expression of a query is a datetime or the column of TIMESTAMP BY.
func isTimeIn(q *syntax.Select, x syntax.Expr) bool {
	switch x := syntax.InPlan(x).(type) {
	case *syntax.CastExpr:
		return x.Kind == windows.Datetime
	case *syntax.Call:
		switch strings.ToUpper(x.Name) {
		case "SYSTEM.TIMESTAMP", "SYSTEM.WINDOWSTART", "SYSTEM.WINDOWEND", "DATEADD", "DATETIMEFROMPARTS":
			return true
		case "MIN", "MAX":
			return len(x.Args) == 1 && isTimeIn(q, x.Args[0])
		}
	case *syntax.ColumnRef:
		if q.Input != nil {
			return selectsTime(q.Input, x.Path)
		}
		by, ok := syntax.InPlan(q.From.Timestamp).(*syntax.ColumnRef)
		if !ok || x.Apply > 0 {
			return false
		}

		onlyOneIsMember := len(by.Path) == len(x.Path) && by.Bracketed != x.Bracketed // as with a.$time and a.[$time]
		return !onlyOneIsMember && slices.EqualFunc(unqualified(q.From, by), unqualified(q.From, x), syntax.EqualNames)
	}
	return false
}

// selectsTime reports whether a column of a query's rows is known to be a time.
func selectsTime(q *syntax.Select, path []string) bool {
	if q.Operation != nil {
		return slices.ContainsFunc(q.Operation.Sides, func(parts []*syntax.Select) bool { return selectsTime(parts[0], path) })
	}
	for _, item := range q.Items {
		if !item.Star && len(path) == 1 && syntax.EqualNames(item.Alias, path[0]) {
			return isTimeIn(q, item.Expr)
		}
	}
	all := slices.ContainsFunc(q.Items, func(i syntax.SelectItem) bool { return i.Star && i.Expr == nil })
	return all && isTimeIn(q, &syntax.ColumnRef{Path: path, Own: true})
}

// checkTimelines requires the keys of TIMESTAMP BY … OVER to be keys of the join (semantics 2.5).
func (l *joinLowering) checkTimelines(c *carrier) {
	from := c.query.From
	spell := func(x syntax.Expr) string {
		y, _ := syntax.Rewrite(x, func(x *syntax.ColumnRef) (syntax.Expr, error) {
			return &syntax.ColumnRef{Pos: x.Pos, Path: unqualified(from, x)}, nil
		})
		return syntax.PrintExpr(y)
	}
	for _, over := range from.Over {
		if !slices.ContainsFunc(c.query.Items[:l.plan.Keys], func(key syntax.SelectItem) bool { return syntax.EqualNames(spell(key.Expr), spell(over)) }) {
			l.faults.add(syntax.ErrorAt(over.Position(), "", "the OVER key %s is not a key of the JOIN; add an equality of that key and a column of the other source to ON", syntax.PrintExpr(over)))
		}
	}
}

// checkKeyTypes warns about keys whose types are known and can never be equal (semantics 6.3).
func (l *joinLowering) checkKeyTypes(c *compiler) {
	for i, at := range l.keyPos {
		a := c.kindOf(rowColumn(at, l.carriers[0].query.Items[i].Alias))
		b := c.kindOf(rowColumn(at, l.carriers[1].query.Items[i].Alias))
		if slices.Contains(l.plan.TimeKeys, i) && (a == windows.String && b == windows.Datetime || a == windows.Datetime && b == windows.String) {
			continue
		}
		if a != b && a != anyKind && b != anyKind && (numberKind(a) == anyKind || numberKind(b) == anyKind) {
			l.warnings = append(l.warnings, syntax.WarningAt(at, "the join keys have the types "+a.String()+" and "+b.String()+", so they are never equal; CAST one key to the type of the other"))
		}
	}
}
