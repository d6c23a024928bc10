package pipeline

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// ColumnType is the declared type of a column of reference data.
type ColumnType string

// The types that a column can be declared with.
const (
	TextColumn   ColumnType = "text"
	NumberColumn ColumnType = "number"
)

// Limits of the declarations of one reference, which are stored with the pipeline.
const maxDeclaredColumns, maxColumnName = 200, 128

// ColumnTypes are the declared types of a reference, by the column's name in lower case.
type ColumnTypes map[string]ColumnType

// ParseColumnType returns the type of a name, which may also be that of an SQL type.
func ParseColumnType(name string) (ColumnType, bool) {
	switch strings.ToLower(name) {
	case "text", "string", "nvarchar(max)":
		return TextColumn, true
	case "number", "float", "bigint":
		return NumberColumn, true
	}
	return "", false
}

// Declare adds the type of a column.
func (t *ColumnTypes) Declare(column, typeName string) error {
	kind, known := ParseColumnType(typeName)
	switch {
	case !known:
		return fmt.Errorf("the column %.60q has the unknown type %.40q; write text or number", column, typeName)
	case column == "" || len(column) > maxColumnName || len(*t) >= maxDeclaredColumns:
		return fmt.Errorf("types can be declared for at most %d columns, with names of 1 to %d bytes", maxDeclaredColumns, maxColumnName)
	case t.Of(column) != "":
		return fmt.Errorf("the type of the column %.60q is declared twice; names ignore case", column)
	case *t == nil:
		*t = ColumnTypes{}
	}
	(*t)[strings.ToLower(column)] = kind
	return nil
}

// Of returns the declared type of a column, or "".
func (t ColumnTypes) Of(column string) ColumnType { return t[strings.ToLower(column)] }

// UnmarshalJSON reads an object with the names of types.
func (t *ColumnTypes) UnmarshalJSON(b []byte) error {
	return t.UnmarshalYAML(func(into any) error { return json.Unmarshal(b, into) })
}

// UnmarshalYAML reads a mapping with the names of types.
func (t *ColumnTypes) UnmarshalYAML(decode func(any) error) error {
	var names map[string]string
	if decode(&names) != nil {
		return errors.New(`types must map columns to text or number, such as {"deviceId": "text"}`)
	}
	for _, column := range slices.Sorted(maps.Keys(names)) {
		if err := t.Declare(column, names[column]); err != nil {
			return err
		}
	}
	return nil
}

// convert gives the members of a compact JSON object their declared types. It adds the declared columns
// that the object has to seen.
func (t ColumnTypes) convert(row []byte, seen map[string]bool) ([]byte, error) {
	d := json.NewDecoder(bytes.NewReader(row))
	if _, err := d.Token(); err != nil {
		return nil, err
	}
	var out []byte
	var value json.RawMessage
	copied := 0
	for d.More() {
		token, err := d.Token()
		if err == nil {
			err = d.Decode(&value)
		}
		if err != nil {
			return nil, err
		}
		column, _ := token.(string)
		if kind := t.Of(column); kind != "" {
			converted, ok := kind.convert(string(value))
			if !ok {
				return nil, fmt.Errorf("the column %.60q is declared as %s, but has the value %.40s; correct the value or the type", column, kind, value)
			}
			end := int(d.InputOffset())
			out, copied = append(append(out, row[copied:end-len(value)]...), converted...), end
			seen[strings.ToLower(column)] = true
		}
	}
	return append(out, row[copied:]...), nil
}

// convert returns a JSON value as one of the type, and whether that is possible. A number keeps its
// spelling as a text.
func (t ColumnType) convert(value string) (string, bool) {
	switch {
	case value == "null", t == TextColumn && value[0] == '"':
		return value, true
	case t == TextColumn:
		return `"` + value + `"`, value[0] != '{' && value[0] != '['
	}
	if value = strings.Trim(value, `" `); value == "" {
		return "null", true
	}
	return value, strings.ContainsAny(value[:1], "-0123456789") && json.Valid([]byte(value))
}
