package sql

import (
	"slices"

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
func (u *compilation) requires(version windows.Rules, at Pos, construct string) error {
	if u.o.Rules.OrNewest() >= version {
		return nil
	}
	return errorAt(at, "", "%s needs version %d of the SQL rules, and cannot be used until all nodes are upgraded; finish the upgrade, then try again", construct, version)
}

// legacy reports whether the script is compiled by the first version of the rules.
func (u *compilation) legacy() bool { return u.o.Rules == windows.Rules1 }

// unquotesExtreme returns [windows.Aggregate.Unquotes] for MIN or MAX of an argument.
func (u *compilation) unquotesExtreme(arg expr) bool {
	switch {
	case castsToText(arg) || !mayBeText(arg):
		return u.o.Rules.OrNewest() < windows.Rules4
	case u.legacy():
		return !u.follows(windows.Rules2, "MIN and MAX order timestamps that are strings by time")
	}
	return !u.follows(windows.Rules4, `MIN and MAX return a string such as "1.10" unchanged instead of as a number`)
}

// prefersNumbers returns [windows.Aggregate.NumbersFirst] for MIN or MAX of an argument.
func (u *compilation) prefersNumbers(kind windows.AggregateKind, arg expr) bool {
	return u.numbersFirst(order{arg, kind == windows.Max}, "MAX returns text only if the group has no number")
}

// ranksNumbersFirst reports whether a sort order of TopOne or CollectTop uses [windows.Tier].
func (u *compilation) ranksNumbersFirst(by order) bool {
	return u.numbersFirst(by, "TopOne and CollectTop put text after the numbers with DESC too")
}

// numbersFirst reports whether the script follows Rules5, and notes the change if it affects an order.
func (u *compilation) numbersFirst(by order, change string) bool {
	if by.desc && mayBeText(by.x) && !castsToText(by.x) {
		return u.follows(windows.Rules5, change)
	}
	return u.o.Rules.OrNewest() >= windows.Rules5
}

// mayBeText reports whether an expression can be a string, judging by its outermost operation.
func mayBeText(x expr) bool {
	switch x := x.(type) {
	case *literal:
		return x.value.Kind() == windows.String
	case *castExpr:
		return x.typ == windows.String
	case *binaryExpr:
		return x.op == "+" && !isNumberLiteral(x.x) && !isNumberLiteral(x.y)
	case *unaryExpr:
		return false
	case *call:
		if kind, ok := aggregateOf(x.name); ok {
			return kind == windows.Min || kind == windows.Max
		}
		if f := functionOf(x.name); f != nil && f.numeric {
			return false
		}
		kind := (&compiler{}).kindOfCall(&call{name: x.name}) // without arguments, only the name counts
		return kind == anyKind || kind == windows.String
	}
	return !isCondition(x)
}

func isNumberLiteral(x expr) bool {
	l, ok := x.(*literal)
	return ok && isNumber(&l.value)
}

// mayBeTimeText reports whether an expression can be a string that is compared as a time.
func mayBeTimeText(x expr) bool {
	if l, ok := x.(*literal); ok {
		return mayBeTime(l.value.Str())
	}
	return mayBeText(x) && !castsToText(x)
}
