package sql

import (
	"math"
	"slices"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// ReadsMember reports whether a query that reads records uses the payload's member with a name, or the
// column $time if that is the name. The empty name stands for any member.
func (q *Query) ReadsMember(name string) bool {
	return slices.ContainsFunc(q.fields, func(f field) bool {
		if name == syntax.MeasuredText {
			return f.builtin == builtinMeasured
		}
		return f.builtin == noBuiltin && !isTwin(f.path) && (name == "" || len(f.path) == 0 || syntax.EqualNames(f.path[0], name))
	})
}

// Member returns the name of the payload's member if the expression is nothing but that member, and otherwise "".
func (x *Expression) Member() string { return memberName(x.parsed) }

// isHubColumn reports whether the hub supplies a column, and not the payload.
func isHubColumn(path []string) bool {
	return IsBuiltin(path[0]) || isTwin(path) || path[0] == syntax.MeasuredColumn
}

func memberName(x syntax.Expr) string {
	c, ok := x.(*syntax.ColumnRef)
	switch {
	case !ok:
	case len(c.Path) == 2 && syntax.EqualNames(c.Path[0], "payload"):
		return c.Path[1]
	case len(c.Path) == 1 && !isHubColumn(c.Path):
		return c.Path[0]
	}
	return ""
}

// Interval is a range of a member's values for which a part of a condition is true.
type Interval struct {
	Member string
	// Low and High are infinite on an open side, and NaN if the bound is not a constant.
	Low, High float64
}

// Intervals returns the ranges that the comparisons of a condition look for.
func (x *Expression) Intervals() []Interval { return intervals(x.parsed, false) }

func intervals(x syntax.Expr, negated bool) []Interval {
	switch x := x.(type) {
	case *syntax.UnaryExpr:
		if x.Op == "NOT" {
			return intervals(x.X, !negated)
		}
	case *syntax.Between:
		name, low, high := memberName(x.X), constantOf(x.Lo), constantOf(x.Hi)
		if name != "" && x.Not != negated {
			return []Interval{{name, math.Inf(-1), low}, {name, high, math.Inf(1)}}
		} else if name != "" {
			return []Interval{{name, low, high}}
		}
	case *syntax.BinaryExpr:
		if x.Op == "AND" || x.Op == "OR" {
			return append(intervals(x.X, negated), intervals(x.Y, negated)...)
		}
		name, bound, flipped := memberName(x.X), constantOf(x.Y), negated
		if name == "" {
			name, bound, flipped = memberName(x.Y), constantOf(x.X), !negated
		}
		switch greater := x.Op == ">" || x.Op == ">="; {
		case name == "":
		case x.Op == "=" && !negated:
			return []Interval{{name, bound, bound}}
		case !greater && x.Op != "<" && x.Op != "<=":
		case greater != flipped:
			return []Interval{{name, bound, math.Inf(1)}}
		default:
			return []Interval{{name, math.Inf(-1), bound}}
		}
	}
	return nil
}

// constantOf returns the value of a number literal with any sign, or NaN.
func constantOf(x syntax.Expr) float64 {
	switch x := x.(type) {
	case *syntax.Literal:
		if v := windows.Ordering(&x.Value); isNumber(&v) {
			return asFloat(&v)
		}
	case *syntax.UnaryExpr:
		if x.Op == "-" {
			return -constantOf(x.X)
		}
	}
	return math.NaN()
}
