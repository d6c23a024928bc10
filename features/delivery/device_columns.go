package delivery

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sinks/rows"
	"github.com/gemello/gemello/sql"
)

var typeOfField = map[history.FieldType]rows.Type{
	history.Number: rows.Double, history.Integer: rows.Bigint, history.Text: rows.Text, history.Boolean: rows.Boolean,
}

// withDeviceTypes returns the columns of a topic with the types that device types declare. A column without a
// type gets such a type if all queries copy a field into the column, and all device types agree on the field.
func withDeviceTypes(columns []rows.Column, queries []*sql.Query, fields []history.Field) []rows.Column {
	columns = slices.Clone(columns)
	for i, c := range columns {
		var types []rows.Type
		for _, q := range queries {
			name, before := q.DeviceFieldOf(c.Name), len(types)
			for _, f := range fields {
				if len(f.Path) == 1 && strings.EqualFold(f.Path[0], name) {
					types = append(types, typeOfField[f.Type])
				}
			}
			if len(types) == before {
				types = append(types, rows.Unknown)
			}
		}
		if types = slices.Compact(types); c.Type == rows.Unknown && len(types) == 1 {
			columns[i].Type = types[0]
		}
	}
	return columns
}
