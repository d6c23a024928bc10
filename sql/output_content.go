package sql

import "slices"

// Content says what a column of a query with GROUP BY contains.
type Content uint8

// The contents of a column.
const (
	OtherContent       Content = iota
	KeyContent                 // one of the GROUP BY expressions
	WindowStartContent         // System.WindowStart()
	WindowEndContent           // System.WindowEnd() or System.Timestamp()
)

// ContentOf returns what an output column contains.
func (q *Query) ContentOf(column string) Content {
	i := slices.IndexFunc(q.outputs, func(out output) bool { return !out.star && out.name == column })
	if i < 0 || q.Window == nil {
		return OtherContent
	}
	switch x := q.outputs[i].expr; {
	case x.key > 0:
		return KeyContent
	case x.text == "System.WindowStart()":
		return WindowStartContent
	case x.text == "System.WindowEnd()", x.text == "System.Timestamp()":
		return WindowEndContent
	}
	return OtherContent
}
