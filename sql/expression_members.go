package sql

import (
	"math"
	"slices"

	"github.com/gemello/gemello/windows"
)

// ReadsMember reports whether a query that reads records uses the payload's member with a name, or the
// column $time if that is the name. The empty name stands for any member.
func (q *Query) ReadsMember(name string) bool {
	return slices.ContainsFunc(q.fields, func(f field) bool {
		if name == measuredText {
			return f.builtin == builtinMeasured
		}
		return f.builtin == noBuiltin && !isTwin(f.path) && (name == "" || len(f.path) == 0 || equalNames(f.path[0], name))
	})
}

// Member returns the name of the payload's member if the expression is nothing but that member, and otherwise "".
func (x *Expression) Member() string { return memberName(x.parsed) }

func memberName(x expr) string {
	c, ok := released(x).(*columnRef)
	switch {
	case !ok:
	case len(c.path) == 2 && equalNames(c.path[0], "payload"):
		return c.path[1]
	case len(c.path) == 1 && !IsBuiltin(c.path[0]) && c.path[0] != twinColumn && c.path[0] != measuredColumn:
		return c.path[0]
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

func intervals(x expr, negated bool) []Interval {
	switch x := released(x).(type) {
	case *unaryExpr:
		if x.op == "NOT" {
			return intervals(x.x, !negated)
		}
	case *between:
		name, low, high := memberName(x.x), constantOf(x.lo), constantOf(x.hi)
		if name != "" && x.not != negated {
			return []Interval{{name, math.Inf(-1), low}, {name, high, math.Inf(1)}}
		} else if name != "" {
			return []Interval{{name, low, high}}
		}
	case *binaryExpr:
		if x.op == "AND" || x.op == "OR" {
			return append(intervals(x.x, negated), intervals(x.y, negated)...)
		}
		name, bound, flipped := memberName(x.x), constantOf(x.y), negated
		if name == "" {
			name, bound, flipped = memberName(x.y), constantOf(x.x), !negated
		}
		switch greater := x.op == ">" || x.op == ">="; {
		case name == "":
		case x.op == "=" && !negated:
			return []Interval{{name, bound, bound}}
		case !greater && x.op != "<" && x.op != "<=":
		case greater != flipped:
			return []Interval{{name, bound, math.Inf(1)}}
		default:
			return []Interval{{name, math.Inf(-1), bound}}
		}
	}
	return nil
}

// constantOf returns the value of a number literal with any sign, or NaN.
func constantOf(x expr) float64 {
	switch x := released(x).(type) {
	case *literal:
		if v := windows.Unquoted(x.value); isNumber(&v) {
			return asFloat(&v)
		}
	case *unaryExpr:
		if x.op == "-" {
			return -constantOf(x.x)
		}
	}
	return math.NaN()
}
