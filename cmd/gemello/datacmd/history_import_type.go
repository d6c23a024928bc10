package datacmd

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/gemello/gemello/features/devicetypes/definition"
)

// importType is the type of some senders of a file.
type importType struct {
	definition.Type
	columns map[string]bool // of those senders' rows, in lower case
	tabular bool            // some raw rows are JSON objects that the command has made of the file's columns
}

// warning says why the rows may not give the readings that the senders' own messages give, or returns "".
func (t *importType) warning(raw bool) string {
	const remedy = "; if the rows are messages as the devices send them, import them with --raw instead, after undoing any import without it"
	readsJSON := func(d definition.Driver) bool {
		return d.Envelope != "" || (d.Decoder == "" && (d.Format == "" || d.Format == "json"))
	}
	switch converted := slices.DeleteFunc(t.FieldNames(), func(name string) bool { return !t.converts(name) }); {
	case t.tabular && len(t.Drivers) > 0 && !slices.ContainsFunc(t.Drivers, readsJSON):
		return fmt.Sprintf("the drivers of the type %s get each row as a JSON object; if they expect other bytes, give the file the columns time, body and encoding", t.Name)
	case !raw && len(converted) > 0:
		return fmt.Sprintf("a driver of the type %s would convert %s, but the file's values stay as they are", t.Name, strings.Join(converted, ", ")) + remedy
	case !raw && !slices.ContainsFunc(t.FieldNames(), t.hasColumn):
		return fmt.Sprintf("no column fills a field of the type %s (%s)", t.Name, strings.Join(t.FieldNames(), ", ")) + remedy
	}
	return ""
}

func (t *importType) hasColumn(name string) bool {
	return t.columns[strings.ToLower(strings.Trim(name, `[]"`))]
}

// converts reports whether a driver could compute a field from a column, instead of copying the field's own column.
func (t *importType) converts(field string) bool {
	names := regexp.MustCompile(`\[[^]]*]|"[^"]*"|[\pL\pN_$]+`)
	return slices.ContainsFunc(t.Drivers, func(d definition.Driver) bool {
		for name, expression := range d.Select {
			if strings.EqualFold(name, field) && !strings.EqualFold(expression, field) {
				return slices.ContainsFunc(names.FindAllString(expression, -1), t.hasColumn)
			}
		}
		return d.Decoder != "" && t.hasColumn(field)
	})
}
