package rows

import (
	"fmt"
	"slices"
	"strings"
)

// Limits on the columns that gemello creates. A device chooses the member names of its messages,
// so the number of names in a topic has no bound.
const (
	// MaxColumns is the number of columns after which a table or a file gets no further columns
	// from the data. The columns of the query and of the user do not count against the limit.
	MaxColumns = 200
	// OtherColumn is the name of a JSON column that holds the members which have no column.
	OtherColumn = "_other"
)

// Type is the type of a column.
type Type uint8

// The column types. A column is Unknown until its first value that is not null.
const (
	Unknown Type = iota
	Bigint
	Double
	Boolean
	Text
	Timestamp
	JSON
)

// typeNames has the spellings of each type. The first spelling is the one that gemello prints.
var typeNames = [...][]string{
	Unknown:   {"unknown"},
	Bigint:    {"bigint", "int8", "int64", "int", "integer", "long"},
	Double:    {"double", "double precision", "float8", "float64", "float"},
	Boolean:   {"boolean", "bool", "bit"},
	Text:      {"text", "string", "varchar", "nvarchar(max)"},
	Timestamp: {"timestamptz", "timestamp with time zone", "timestamp", "datetime"},
	JSON:      {"jsonb", "json", "record", "array"},
}

func (t Type) String() string { return typeNames[t][0] }

// MarshalText returns the name of the type.
func (t Type) MarshalText() ([]byte, error) { return []byte(t.String()), nil }

// UnmarshalText sets the type from any of its names.
func (t *Type) UnmarshalText(text []byte) error {
	name := strings.ToLower(strings.Join(strings.Fields(string(text)), " "))
	for candidate, names := range typeNames {
		if slices.Contains(names, name) {
			*t = Type(candidate)
			return nil
		}
	}
	return fmt.Errorf("unknown column type %.40q; use bigint, double, boolean, text, timestamptz or jsonb", text)
}

// Column is a named column.
type Column struct {
	Name string `json:"name"`
	Type Type   `json:"type"`
}

// ParseColumns parses a user's list of columns, such as "n:bigint,time:timestamptz". An equals
// sign or a space may stand for the colon.
func ParseColumns(list string) ([]Column, error) {
	if strings.TrimSpace(list) == "" {
		return nil, nil
	}
	var columns []Column
	for item := range strings.SplitSeq(list, ",") {
		item = strings.TrimSpace(item)
		at := strings.LastIndexAny(item, ":=")
		if at < 0 {
			at = strings.IndexByte(item, ' ')
		}
		if at <= 0 {
			return nil, fmt.Errorf("column %.80q needs a name and a type; write NAME:TYPE, such as n:bigint", item)
		}
		c := Column{Name: strings.TrimSpace(item[:at])}
		if err := c.Type.UnmarshalText([]byte(item[at+1:])); err != nil {
			return nil, fmt.Errorf("column %.80q: %w", c.Name, err)
		}
		if Index(columns, c.Name) >= 0 {
			return nil, fmt.Errorf("column %.80q is listed twice; remove one of the entries", c.Name)
		}
		columns = append(columns, c)
	}
	return columns, nil
}

// Index returns the position of the column with a name, or -1. A column whose name differs in
// case matches only if no column has the exact name.
func Index(columns []Column, name string) int {
	if i := slices.IndexFunc(columns, func(c Column) bool { return c.Name == name }); i >= 0 {
		return i
	}
	return slices.IndexFunc(columns, func(c Column) bool { return strings.EqualFold(c.Name, name) })
}

// Override returns the columns with the types that the user specified. A user's column that is
// not among the columns is appended.
func Override(columns, user []Column) []Column {
	columns = slices.Clone(columns)
	for _, c := range user {
		if i := Index(columns, c.Name); i >= 0 {
			columns[i].Type = c.Type
		} else {
			columns = append(columns, c)
		}
	}
	return columns
}
