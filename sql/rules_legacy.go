package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// Most differences between the first two versions of the rules are decided for each record, by
// Env.Legacy, so the compiler does not come across them. The functions in this file find them for
// [Query.NewerRules].
//
// They leave out the changes that only turn a dead letter into a row, such as arithmetic on a
// number in quotes. Nearly every query could be affected by those, and its dead letters show it.

// noteLegacy notes what the second version of the rules would change in the rows of a query.
func (c *compiler) noteLegacy(s *syntax.Select) {
	if !c.legacy() || c.checking {
		return
	}
	note := func(change string) {
		if change != "" {
			c.follows(windows.Rules2, change)
		}
	}
	note(legacyColumns(s.Items))
	seen := map[syntax.Expr]bool{}
	syntax.VisitQuery(s, func(x syntax.Expr) bool {
		if seen[x] {
			return false
		}
		seen[x] = true
		note(c.legacyExpr(x))
		return true
	})
}

// legacyColumns returns what changes about the columns of a select list, or "".
func legacyColumns(items []syntax.SelectItem) string {
	switch star := slices.IndexFunc(items, func(i syntax.SelectItem) bool { return i.Star }); {
	case slices.ContainsFunc(items, func(i syntax.SelectItem) bool { return i.Added }):
		return "* includes the column that APPLY adds"
	case star >= 0 && star < len(items)-1:
		return "a column of * hides a later column of the same name"
	case star >= 0 && slices.ContainsFunc(items, changesCase):
		return "a column hides a column of * whose name differs only in case"
	}
	return ""
}

// changesCase reports whether an item's alias is the name of one of its columns in another case.
func changesCase(i syntax.SelectItem) (found bool) {
	walk(i.Expr, func(x syntax.Expr) {
		if path := syntax.ColumnPath(x); len(path) > 0 {
			name := path[len(path)-1]
			found = found || name != i.Alias && syntax.EqualNames(name, i.Alias)
		}
	})
	return found
}

// legacyExpr returns what changes about the outermost operation of an expression, or "".
func (c *compiler) legacyExpr(x syntax.Expr) string {
	switch x := x.(type) {
	case *syntax.ColumnRef:
		if x.OrRecord {
			return "the alias of an input stands for its whole record"
		}
	case *syntax.RecordExpr:
		return legacyColumns(x.Items)
	case *syntax.CastExpr:
		if x.Try && x.Kind == windows.Datetime {
			return "TRY_CAST reads times such as 20260315T103000Z"
		}
	case *syntax.Between:
		return legacyComparison(x.X, x.Lo, x.Hi)
	case *syntax.InList:
		return legacyComparison(x.X, x.List...)
	case *syntax.CaseExpr:
		if x.Operand != nil && len(x.Whens) > 0 {
			return legacyComparison(x.Operand, x.Whens[0].Cond)
		}
	case *syntax.BinaryExpr:
		if comparisonOf(x.Op) != 0 {
			return legacyComparison(x.X, x.Y)
		}
		if x.Op == "/" && (c.losesFloat(x.X) || c.losesFloat(x.Y)) {
			return "a value such as 8.0 from GROUP BY, TopOne, Collect or PERCENTILE_DISC stays a float in a division"
		}
	case *syntax.Call:
		return c.legacyCall(x)
	}
	return ""
}

func (c *compiler) legacyCall(x *syntax.Call) string {
	switch strings.ToUpper(x.Name) {
	case "REGEXMATCH":
		return "REGEXMATCH ignores case and returns the position of the match instead of 1"
	case "JSON_PARSE":
		return "JSON_PARSE returns NULL for invalid JSON"
	case "TOPONE", "COLLECTTOP":
		if x.Over != nil && slices.ContainsFunc(x.Over.Order, func(by syntax.Order) bool { return mayBeTimeText(by.X) }) {
			return "TopOne and CollectTop order strings that are numbers or timestamps by their value"
		}
	case "NULLIF":
		if len(x.Args) == 2 {
			return legacyComparison(x.Args[0], x.Args[1])
		}
	}
	return ""
}

func legacyComparison(x syntax.Expr, with ...syntax.Expr) string {
	if mayBeTimeText(x) && slices.ContainsFunc(with, mayBeTimeText) {
		return "two strings that are timestamps are compared by time"
	}
	return ""
}

// losesFloat reports whether the first version of the rules can turn an operand such as 8.0 into a bigint.
func (c *compiler) losesFloat(x syntax.Expr) bool {
	switch x := x.(type) {
	case *syntax.GroupRef:
		return true
	case *syntax.MemberExpr:
		return c.losesFloat(x.X)
	case *syntax.ColumnRef:
		if c.q.Input != nil {
			return true
		}
	case *syntax.Call:
		if syntax.EqualNames(x.Name, "TopOne") || syntax.EqualNames(x.Name, "PERCENTILE_DISC") {
			return true
		}
	}
	_, isKey := c.groups[c.folded(x)]
	return isKey
}
