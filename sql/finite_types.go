package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// Column is a column of a table or of a result.
type Column struct {
	Name string
	Type syntax.Type
	// Path is the member of the records that a table's column is; nil means the member called Name.
	Path []string

	isClock bool // the column is the time of the record
}

// SourceTable is what a name after FROM means.
type SourceTable struct {
	// Source is [DevicesSource], [syntax.TwinsSource] or a topic. It is empty if the table is given by its Rows.
	Source string
	// Columns are those of SELECT * in PostgreSQL's dialect. A query can also name any other field of a source.
	Columns []Column
	Rows    [][]windows.Value
}

// NewSourceTable returns the table of a source whose records are known to have some fields. Its columns are those
// fields after the built-in columns of PostgreSQL's dialect: time, and for the devices deviceId. These hide
// the fields of a device's message with the same names, but a topic's own time wins.
func NewSourceTable(source string, fields []Column) SourceTable {
	t := SourceTable{Source: source}
	isTime := func(c Column) bool { return syntax.EqualNames(c.Name, "time") }
	switch {
	case source == DevicesSource:
		t.Columns = []Column{{Name: "time", Type: syntax.TypeTimestamp, isClock: true}, {Name: builtinNames[builtinDevice], Type: syntax.TypeText}}
		fields = slices.DeleteFunc(slices.Clone(fields), func(c Column) bool { return isTime(c) || IsBuiltin(c.Name) })
	case source != syntax.TwinsSource && !slices.ContainsFunc(fields, isTime):
		t.Columns = []Column{{Name: "time", Type: syntax.TypeTimestamp, isClock: true}}
	}
	t.Columns = append(t.Columns, fields...)
	return t
}

// Postgres selects PostgreSQL's dialect for a finite script, and describes the session. Where the dialects
// differ, PostgreSQL's meaning wins: docs/reference/postgres.md lists the differences. The records must have
// their $time as their timestamp: see [Options.Measured].
type Postgres struct {
	// Zone is the name of the session's time zone, as package timezone knows it; "" is UTC.
	Zone string
	// Parameters are $1, $2 and so on. Those that are missing are NULL, so a script can be described before
	// it has values.
	Parameters []Parameter
	// Session returns the value of a function such as version() or current_setting('TimeZone'), or false for
	// any other function. The name is in lower case. Session may be nil.
	Session func(name string, args []string) (string, bool)
}

// Parameter is the value of $n. A string is converted to the Type, or if that is unknown, to the type that
// the parameter's place in the script needs. The array after ANY or ALL can be an array or its text.
type Parameter struct {
	Value windows.Value
	Type  syntax.Type
}

// ParameterType is the type that a script needs for a parameter.
type ParameterType struct {
	Type    syntax.Type
	IsArray bool // of elements of any type
}
