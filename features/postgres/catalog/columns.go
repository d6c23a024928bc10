package catalog

import (
	"context"
	"slices"
	"strings"

	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/sinks/rows"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/syntax"
)

// maxColumns limits the fields that a table lists, because devices choose the names in their payloads.
const maxColumns = 250

// twinColumns are the listed members that every twin has.
var twinColumns = []sql.Column{
	{Name: "deviceId", Type: syntax.TypeText}, {Name: "status", Type: syntax.TypeText}, {Name: "connectionState", Type: syntax.TypeText},
	{Name: "lastActivityTime", Type: syntax.TypeTimestamp}, {Name: "modelId", Type: syntax.TypeText},
	{Name: "tags", Type: syntax.TypeJSON}, {Name: "properties", Type: syntax.TypeJSON}, {Name: "latest", Type: syntax.TypeJSON},
}

var typeOfResult = map[rows.Type]syntax.Type{
	rows.Bigint: syntax.TypeBigint, rows.Double: syntax.TypeDouble, rows.Boolean: syntax.TypeBoolean,
	rows.Text: syntax.TypeText, rows.Timestamp: syntax.TypeTimestamp, rows.JSON: syntax.TypeJSON,
}

// describe returns the table of a source that the user may read. The declared columns come first, in their
// own order, and then the other fields of the sample, by name.
func (c *Catalog) describe(ctx context.Context, user users.User, source string) (sql.SourceTable, error) {
	edition, err := c.parts.PastEdition(ctx, user, source)
	if err != nil {
		return sql.SourceTable{}, err
	}
	seen, err := c.samples.get(ctx, user, source, edition)
	if err != nil {
		return sql.SourceTable{}, err
	}
	var columns []sql.Column
	taken := map[string]bool{}
	add := func(column sql.Column) {
		if name := strings.ToLower(column.Name); !taken[name] && len(columns) < maxColumns && !strings.HasPrefix(name, "$") {
			columns, taken[name] = append(columns, column), true
		}
	}
	for _, column := range c.declared(source) {
		f, isSeen := seen[pathKey(column.Path, column.Name)]
		if column.Type == syntax.TypeUnknown && isSeen || column.Type == syntax.TypeBigint && f.fractional {
			column.Type = f.commonType()
		}
		// A type may describe only other users' devices.
		if isSeen || source != sql.DevicesSource || !user.Limited() {
			add(column)
		}
	}
	declared := len(columns)
	for _, f := range seen.ranked() {
		if name := columnName(source, f); name != "" {
			add(sql.Column{Name: name, Type: f.commonType(), Path: f.path})
		}
	}
	slices.SortFunc(columns[declared:], func(a, b sql.Column) int { return strings.Compare(strings.ToLower(a.Name), strings.ToLower(b.Name)) })
	return sql.NewSourceTable(source, columns), nil
}

// declared returns the columns that are known without reading a record.
func (c *Catalog) declared(source string) (columns []sql.Column) {
	switch source {
	case syntax.TwinsSource:
		return twinColumns
	case sql.DevicesSource:
		at := map[string]int{}
		for _, f := range c.parts.TypeFields() {
			if i, ok := at[strings.ToLower(f.Name)]; !ok {
				at[strings.ToLower(f.Name)] = len(columns)
				columns = append(columns, sql.Column{Name: f.Name, Type: syntax.TypeOf(f.Kind)})
			} else if columns[i].Type != syntax.TypeOf(f.Kind) {
				columns[i].Type = syntax.TypeUnknown // the types disagree, so the data decides
			}
		}
	default:
		for _, column := range c.parts.ResultColumns(source) {
			columns = append(columns, sql.Column{Name: column.Name, Type: typeOfResult[column.Type]})
		}
	}
	return columns
}

// columnName returns the name under which a field is listed, or "". A nested field of a record has dots in
// its name, so that it hides no other field. A latest value has a prefix, or its name would be ambiguous in
// every join of twins and devices.
func columnName(source string, f field) string {
	switch {
	case len(f.path) > 1 && f.commonType() == syntax.TypeJSON, source == sql.DevicesSource && sql.IsBuiltin(f.path[0]):
		return ""
	case source != syntax.TwinsSource:
		return strings.Join(f.path, ".")
	case f.path[0] == "tags" && !slices.ContainsFunc(twinColumns, func(c sql.Column) bool { return len(f.path) == 2 && strings.EqualFold(c.Name, f.path[1]) }):
		return strings.Join(f.path[1:], "_")
	}
	return strings.Join(f.path, "_")
}
