package sql

import (
	"math"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// A MemberTest is a place where a condition tests a member of the payload as it is.
type MemberTest struct {
	Member string
	// Op is a comparison operator as it was written, LIKE, or "" if the member itself is the condition. IN
	// and CASE give one test with = for each value, and BETWEEN gives two tests.
	Op string
	// Constant is the other operand. It is NULL if Op is "".
	Constant windows.Value
}

// Compares reports whether the test's constant can be compared with a value. If not, the test is NULL.
func (t *MemberTest) Compares(v windows.Value) bool {
	_, ok := new(Env).order(&v, &t.Constant)
	return ok
}

// MemberTests returns the tests of a condition that have a member on one side and a constant on the other,
// and the members that serve as conditions.
func (x *Expression) MemberTests() []MemberTest {
	var tests memberTests
	tests.conditions(x.parsed)
	syntax.FindExpr(x.parsed, func(part syntax.Expr) bool {
		tests.visit(part)
		return false
	})
	return tests
}

type memberTests []MemberTest

// visit adds the tests of one node, without those of its operands.
func (l *memberTests) visit(x syntax.Expr) {
	switch x := x.(type) {
	case *syntax.UnaryExpr:
		if x.Op == "NOT" {
			l.conditions(x.X)
		}
	case *syntax.BinaryExpr:
		if x.Op == "AND" || x.Op == "OR" {
			l.conditions(x.X, x.Y)
		} else if comparisonOf(x.Op) != 0 {
			l.compare(x.X, x.Op, x.Y)
			l.compare(x.Y, x.Op, x.X)
		}
	case *syntax.Between:
		l.compare(x.X, ">=", x.Lo)
		l.compare(x.X, "<=", x.Hi)
	case *syntax.InList:
		for _, item := range x.List {
			l.compare(x.X, "=", item)
		}
	case *syntax.Like:
		l.compare(x.X, "LIKE", x.Pattern)
	case *syntax.CaseExpr:
		for _, w := range x.Whens {
			if x.Operand == nil {
				l.conditions(w.Cond)
			} else {
				l.compare(x.Operand, "=", w.Cond)
			}
		}
	}
}

func (l *memberTests) conditions(all ...syntax.Expr) {
	for _, x := range all {
		if name := memberName(x); name != "" {
			*l = append(*l, MemberTest{Member: name})
		}
	}
}

func (l *memberTests) compare(member syntax.Expr, op string, other syntax.Expr) {
	test := MemberTest{Member: memberName(member), Op: op}
	if literal, ok := other.(*syntax.Literal); ok {
		test.Constant = literal.Value
	} else if n := constantOf(other); !math.IsNaN(n) {
		test.Constant = windows.FloatOf(n)
	}
	if test.Member != "" && !test.Constant.IsNull() {
		*l = append(*l, test)
	}
}
