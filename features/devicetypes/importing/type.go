package importing

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/internal/jsonscan"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// namePattern finds the quoted and unquoted names in an expression.
var namePattern = regexp.MustCompile(`\[[^]]*]|"[^"]*"|[\pL\pN_$]+`)

// Type is the type of some senders of a file. It implements editapi.SenderType.
type Type struct {
	definition.Type
}

// TypeName returns the name of the type.
func (t *Type) TypeName() string { return t.Name }

// HasPairs reports whether a driver reads rows that have one value each.
func (t *Type) HasPairs() bool {
	return slices.ContainsFunc(t.Drivers, func(d definition.Driver) bool { return d.Pairs != nil })
}

// Fit returns the name and the JSON value that a column gets in a reading. cell is the text of a CSV cell, or
// empty. The result is nil if the value does not fit the column's field.
func (t *Type) Fit(column string, json []byte, cell string) (name string, fitted []byte) {
	at := slices.IndexFunc(t.Fields, func(field definition.Field) bool { return strings.EqualFold(field.Name, column) })
	if at < 0 {
		return column, json
	}

	field := &t.Fields[at]
	if field.Kind == definition.Text && jsonscan.IsNonFinite(cell) {
		json = jsontext.AppendString(nil, []byte(cell))
	}
	if string(json) == "null" {
		return column, json
	}

	value, _ := jsontext.Parse(json) // a value that SQL cannot hold is NULL, which fits no field
	if cell != "" && field.Kind == definition.Text && json[0] != '"' {
		value = windows.StringOf(cell)
	}
	fitted, problem := driver.AppendValue(nil, field, value)
	if problem != "" {
		return field.Name, nil
	}
	return field.Name, fitted
}

// Warning says why the rows may not give the readings that the senders' own messages give, or returns "".
// columns has the names of the rows' columns in lower case. tabular says that some raw rows are JSON objects
// that were made of those columns.
func (t *Type) Warning(raw, tabular bool, columns map[string]bool) string {
	hasColumn := func(name string) bool { return columns[strings.ToLower(strings.Trim(name, `[]"`))] }
	converted := slices.DeleteFunc(t.FieldNames(), func(name string) bool { return !t.converts(name, hasColumn) })

	const remedy = "; if the rows are messages as the devices send them, import them with --raw instead, after undoing any import without it"
	switch {
	case tabular && len(t.Drivers) > 0 && !slices.ContainsFunc(t.Drivers, readsJSON):
		return fmt.Sprintf("the drivers of the type %s get each row as a JSON object; if they expect other bytes, give the file the columns time, body and encoding", t.Name)
	case !raw && len(converted) > 0:
		return fmt.Sprintf("a driver of the type %s would convert %s, but the file's values stay as they are", t.Name, strings.Join(converted, ", ")) + remedy
	case !raw && !slices.ContainsFunc(t.FieldNames(), hasColumn):
		return fmt.Sprintf("no column fills a field of the type %s (%s)", t.Name, strings.Join(t.FieldNames(), ", ")) + remedy
	}
	return ""
}

// readsJSON reports whether a driver expects each message to be JSON.
func readsJSON(d definition.Driver) bool {
	hasJSONFormat := d.Format == "" || d.Format == "json"
	return d.Envelope != "" || (d.Decoder == "" && hasJSONFormat)
}

// converts reports whether a driver could compute a field from a column, instead of copying the field's own column.
func (t *Type) converts(field string, hasColumn func(string) bool) bool {
	return slices.ContainsFunc(t.Drivers, func(d definition.Driver) bool {
		for name, expression := range d.Select {
			if strings.EqualFold(name, field) && !strings.EqualFold(expression, field) {
				return slices.ContainsFunc(namePattern.FindAllString(expression, -1), hasColumn)
			}
		}
		return d.Decoder != "" && hasColumn(field)
	})
}
