package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/windows"
)

// Most differences between the first two versions of the rules are decided for each record, by
// Env.Legacy, so the compiler does not come across them. The functions in this file find them for
// [Query.NewerRules].
//
// They leave out the changes that only turn a dead letter into a row, such as arithmetic on a
// number in quotes. Nearly every query could be affected by those, and its dead letters show it.

// noteLegacy notes what the second version of the rules would change in the rows of a query.
func (c *compiler) noteLegacy(s *selectStmt) {
	if !c.legacy() || c.checking {
		return
	}
	note := func(change string) {
		if change != "" {
			c.follows(windows.Rules2, change)
		}
	}
	note(legacyColumns(s.items))
	seen := map[expr]bool{}
	visitQuery(s, func(x expr) bool {
		if seen[x] {
			return false
		}
		seen[x] = true
		note(c.legacyExpr(x))
		return true
	})
}

// legacyColumns returns what changes about the columns of a select list, or "".
func legacyColumns(items []selectItem) string {
	switch star := slices.IndexFunc(items, func(i selectItem) bool { return i.star }); {
	case slices.ContainsFunc(items, func(i selectItem) bool { return i.added }):
		return "* includes the column that APPLY adds"
	case star >= 0 && star < len(items)-1:
		return "a column of * hides a later column of the same name"
	case star >= 0 && slices.ContainsFunc(items, selectItem.changesCase):
		return "a column hides a column of * whose name differs only in case"
	}
	return ""
}

// changesCase reports whether an item's alias is the name of one of its columns in another case.
func (i selectItem) changesCase() (found bool) {
	walk(i.expr, func(x expr) {
		if path := columnPath(x); len(path) > 0 {
			name := path[len(path)-1]
			found = found || name != i.alias && equalNames(name, i.alias)
		}
	})
	return found
}

// legacyExpr returns what changes about the outermost operation of an expression, or "".
func (c *compiler) legacyExpr(x expr) string {
	switch x := x.(type) {
	case *columnRef:
		if x.orRecord {
			return "the alias of an input stands for its whole record"
		}
	case *recordExpr:
		return legacyColumns(x.items)
	case *castExpr:
		if x.try && x.typ == windows.Datetime {
			return "TRY_CAST reads times such as 20260315T103000Z"
		}
	case *between:
		return legacyComparison(x.x, x.lo, x.hi)
	case *inList:
		return legacyComparison(x.x, x.list...)
	case *caseExpr:
		if x.operand != nil && len(x.whens) > 0 {
			return legacyComparison(x.operand, x.whens[0].cond)
		}
	case *binaryExpr:
		if comparisonOf(x.op) != 0 {
			return legacyComparison(x.x, x.y)
		}
		if x.op == "/" && (c.losesFloat(x.x) || c.losesFloat(x.y)) {
			return "a value such as 8.0 from GROUP BY, TopOne, Collect or PERCENTILE_DISC stays a float in a division"
		}
	case *call:
		return c.legacyCall(x)
	}
	return ""
}

func (c *compiler) legacyCall(x *call) string {
	switch strings.ToUpper(x.name) {
	case "REGEXMATCH":
		return "REGEXMATCH ignores case and returns the position of the match instead of 1"
	case "JSON_PARSE":
		return "JSON_PARSE returns NULL for invalid JSON"
	case "TOPONE", "COLLECTTOP":
		if x.over != nil && slices.ContainsFunc(x.over.order, func(by order) bool { return mayBeTimeText(by.x) }) {
			return "TopOne and CollectTop order strings that are numbers or timestamps by their value"
		}
	case "NULLIF":
		if len(x.args) == 2 {
			return legacyComparison(x.args[0], x.args[1])
		}
	}
	return ""
}

func legacyComparison(x expr, with ...expr) string {
	if mayBeTimeText(x) && slices.ContainsFunc(with, mayBeTimeText) {
		return "two strings that are timestamps are compared by time"
	}
	return ""
}

// losesFloat reports whether the first version of the rules can turn an operand such as 8.0 into a bigint.
func (c *compiler) losesFloat(x expr) bool {
	switch x := x.(type) {
	case *groupRef:
		return true
	case *memberExpr:
		return c.losesFloat(x.x)
	case *columnRef:
		if c.q.Input != nil {
			return true
		}
	case *call:
		if equalNames(x.name, "TopOne") || equalNames(x.name, "PERCENTILE_DISC") {
			return true
		}
	}
	_, isKey := c.groups[c.folded(x)]
	return isKey
}
