package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// follows reports whether the script is compiled by a version of the rules or a newer one. If it
// is not, follows notes what that version would change, for [Query.NewerRules]. change is a clause
// for users, such as "MIN and MAX return a text unchanged". Call follows only where the script has
// a construct that the version changes.
func (u *compilation) follows(version windows.Rules, change string) bool {
	if u.o.Rules.OrNewest() >= version {
		return true
	}
	if !slices.Contains(u.newerRules, change) {
		u.newerRules = append(u.newerRules, change)
	}
	return false
}

// requires returns an error if the script is compiled by rules that are older than a construct. A new
// query gets such rules only during a rolling upgrade, while some nodes could not compile the construct.
func (u *compilation) requires(version windows.Rules, at syntax.Pos, construct string) error {
	if u.o.Rules.OrNewest() >= version {
		return nil
	}
	return syntax.ErrorAt(at, "", "%s needs version %d of the SQL rules, and cannot be used until all nodes are upgraded; finish the upgrade, then try again", construct, version)
}

// legacy reports whether the script is compiled by the first version of the rules.
func (u *compilation) legacy() bool { return u.o.Rules == windows.Rules1 }

// unquotesExtreme returns [windows.Aggregate.Unquotes] for MIN or MAX of an argument.
func (u *compilation) unquotesExtreme(arg syntax.Expr) bool {
	switch {
	case castsToText(arg) || !mayBeText(arg):
		return u.o.Rules.OrNewest() < windows.Rules4
	case u.legacy():
		return !u.follows(windows.Rules2, "MIN and MAX order timestamps that are strings by time")
	}
	return !u.follows(windows.Rules4, `MIN and MAX return a string such as "1.10" unchanged instead of as a number`)
}

// prefersNumbers returns [windows.Aggregate.NumbersFirst] for MIN or MAX of an argument.
func (u *compilation) prefersNumbers(kind windows.AggregateKind, arg syntax.Expr) bool {
	return u.numbersFirst(syntax.Order{X: arg, Desc: kind == windows.Max}, "MAX returns text only if the group has no number")
}

// ranksNumbersFirst reports whether a sort order of TopOne or CollectTop uses [windows.Tier].
func (u *compilation) ranksNumbersFirst(by syntax.Order) bool {
	return u.numbersFirst(by, "TopOne and CollectTop put text after the numbers with DESC too")
}

// numbersFirst reports whether the script follows Rules5, and notes the change if it affects an order.
func (u *compilation) numbersFirst(by syntax.Order, change string) bool {
	if by.Desc && mayBeText(by.X) && !castsToText(by.X) {
		return u.follows(windows.Rules5, change)
	}
	return u.o.Rules.OrNewest() >= windows.Rules5
}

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
		return mayBeTime(l.Value.Str())
	}
	return mayBeText(x) && !castsToText(x)
}

// checkRules returns an error if the script has a construct that its version of the rules lacks.
func checkRules(n *syntax.Notes, o *Options) error {
	if n.Everyday == nil {
		return nil
	}
	return (&compilation{o: o}).requires(windows.Rules5, n.Everyday.Pos, n.Everyday.Name)
}
