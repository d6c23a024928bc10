package sql

import (
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// mayBeText reports whether an expression can be a string, judging by its outermost operation.
func mayBeText(x syntax.Expr) bool {
	switch x := x.(type) {
	case *syntax.Literal:
		return x.Value.Kind() == windows.String
	case *syntax.CastExpr:
		return x.Kind == windows.String
	case *syntax.BinaryExpr:
		return x.Op == "+" && !isNumberLiteral(x.X) && !isNumberLiteral(x.Y)
	case *syntax.UnaryExpr:
		return false
	case *syntax.Call:
		if kind, ok := syntax.AggregateOf(x.Name); ok {
			return kind == windows.Min || kind == windows.Max
		}
		if f := functionOf(x.Name); f != nil && f.numeric {
			return false
		}
		kind := (&compiler{}).kindOfCall(&syntax.Call{Name: x.Name}) // without arguments, only the name counts
		return kind == anyKind || kind == windows.String
	}
	return !isCondition(x)
}

func isNumberLiteral(x syntax.Expr) bool {
	l, ok := x.(*syntax.Literal)
	return ok && isNumber(&l.Value)
}

// mayBeTimeText reports whether an expression can be a string that is compared as a time.
func mayBeTimeText(x syntax.Expr) bool {
	if l, ok := x.(*syntax.Literal); ok {
		return l.InPlan != nil || mayBeTime(l.Value.Str()) // plans treat true and false as columns
	}
	return mayBeText(x) && !castsToText(x)
}
