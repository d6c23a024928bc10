package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
)

// RowKey returns the output columns that identify a row of a query with a window: the GROUP BY
// expressions, the end of the window and, with Windows(…), the window's id. It returns nil if the
// query does not select all of them.
func (q *Query) RowKey() []string {
	if q.Window == nil {
		return nil
	}
	var texts, names []string
	for _, key := range q.Keys {
		texts = append(texts, key.text)
	}
	if q.windowNames.listed {
		if q.windowNames.id.IsNull() {
			return nil
		}
		texts = append(texts, syntax.WindowIDText)
	}
	for _, text := range append(texts, "System.Timestamp()") {
		i := slices.IndexFunc(q.outputs, func(out output) bool { return !out.star && strings.EqualFold(out.expr.text, text) })
		if i < 0 {
			return nil
		}
		if !slices.Contains(names, q.outputs[i].name) {
			names = append(names, q.outputs[i].name)
		}
	}
	return names
}
