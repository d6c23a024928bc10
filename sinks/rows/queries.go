package rows

import (
	"slices"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// OfQueries returns the columns of a topic that the queries write to, in the order of their
// SELECT lists. A column is Unknown if its type depends on the input, or if the queries give it
// different types. The columns of SELECT * depend on each record and are mostly not included.
func OfQueries(queries ...*sql.Query) []Column {
	var columns []Column
	for _, q := range queries {
		for _, out := range q.OutputColumns() {
			c := Column{out.Name, typeOfKind[out.Kind]}
			switch i := slices.IndexFunc(columns, func(d Column) bool { return d.Name == c.Name }); {
			case i < 0:
				columns = append(columns, c)
			case columns[i].Type != c.Type:
				columns[i].Type = Unknown
			}
		}
	}
	return columns
}

var typeOfKind = [...]Type{
	windows.Null:     Unknown,
	windows.Bigint:   Bigint,
	windows.Float:    Double,
	windows.String:   Text,
	windows.Datetime: Timestamp,
	windows.Bit:      Boolean,
	windows.Record:   JSON,
	windows.Array:    JSON,
}
