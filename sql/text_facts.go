package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/syntax"
)

// MayBeUncastText reports whether an expression can be a string that the query has not cast to text.
func MayBeUncastText(x syntax.Expr) bool { return mayBeText(x) && !castsToText(x) }

// MayBeTimeText reports whether an expression can be a string that is compared as a time.
func MayBeTimeText(x syntax.Expr) bool { return mayBeTimeText(x) }

// JoinsOnTimes reports whether a node joins streams or reference data by keys that may be strings with a time.
func (q *Query) JoinsOnTimes() bool {
	if j, isJoin := q.Operator.(*Join); isJoin && len(j.TimeKeys) > 0 {
		return true
	}
	return slices.ContainsFunc(q.applies, func(a apply) bool { return a.table != nil && a.table.timeKeys })
}
