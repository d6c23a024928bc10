package sql

import (
	"slices"

	"github.com/gemello/gemello/windows"
)

// Type is the type of a column or an expression of a finite script, as far as it is known before the script
// runs. Several types share a windows.Kind. A field of a payload can still have values of any kind.
type Type uint8

// The types. Among the numbers and among the times, an expression with several types has the greatest.
const (
	TypeUnknown Type = iota
	TypeBoolean
	TypeInteger // a bigint that PostgreSQL would call an integer
	TypeBigint
	TypeNumeric // a float or a bigint that PostgreSQL would call a numeric
	TypeDouble  // a float or a bigint
	TypeText
	TypeDate           // a datetime at midnight
	TypeLocalTimestamp // a datetime with the clock reading of some zone
	TypeTimestamp      // a point in time
	TypeTime           // a float of seconds since midnight
	TypeInterval       // a float of seconds
	TypeJSON           // a record or an array
)

var typeInfos = [...]struct {
	name, label string
	kind        windows.Kind
}{
	{"unknown", "", anyKind}, {"boolean", "bool", windows.Bit}, {"integer", "int4", windows.Bigint}, {"bigint", "int8", windows.Bigint},
	{"numeric", "numeric", windows.Float}, {"double precision", "float8", windows.Float}, {"text", "text", windows.String},
	{"date", "date", windows.Datetime}, {"timestamp", "timestamp", windows.Datetime}, {"timestamptz", "timestamptz", windows.Datetime},
	{"time", "time", windows.Float}, {"interval", "interval", windows.Float}, {"json", "json", windows.Record},
}

// String returns the type's name in PostgreSQL.
func (t Type) String() string { return typeInfos[t].name }

// label is the name that PostgreSQL gives to the column of a constant that is cast to the type.
func (t Type) label() string      { return typeInfos[t].label }
func (t Type) kind() windows.Kind { return typeInfos[t].kind }
func (t Type) isInteger() bool    { return t == TypeInteger || t == TypeBigint }
func (t Type) isNumber() bool     { return TypeInteger <= t && t <= TypeDouble }
func (t Type) isTime() bool       { return TypeDate <= t && t <= TypeTimestamp }
func (t Type) isLocal() bool      { return t == TypeDate || t == TypeLocalTimestamp }
func (t Type) isLength() bool     { return t == TypeTime || t == TypeInterval }

// TypeOf returns the type that has all values of a kind.
func TypeOf(k windows.Kind) Type {
	return [...]Type{
		windows.Null: TypeUnknown, windows.Bigint: TypeBigint, windows.Float: TypeDouble, windows.String: TypeText,
		windows.Datetime: TypeTimestamp, windows.Bit: TypeBoolean, windows.Record: TypeJSON, windows.Array: TypeJSON,
	}[k]
}

// TwinsSource is the name of the source that has one record for each device.
const TwinsSource = "$twins"

// Column is a column of a table or of a result.
type Column struct {
	Name string
	Type Type
	// Path is the member of the records that a table's column is; nil means the member called Name.
	Path []string

	isClock bool // the column is the time of the record
}

// SourceTable is what a name after FROM means.
type SourceTable struct {
	// Source is [DevicesSource], [TwinsSource] or a topic. It is empty if the table is given by its Rows.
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
	isTime := func(c Column) bool { return equalNames(c.Name, "time") }
	switch {
	case source == DevicesSource:
		t.Columns = []Column{{Name: "time", Type: TypeTimestamp, isClock: true}, {Name: builtinNames[builtinDevice], Type: TypeText}}
		fields = slices.DeleteFunc(slices.Clone(fields), func(c Column) bool { return isTime(c) || IsBuiltin(c.Name) })
	case source != TwinsSource && !slices.ContainsFunc(fields, isTime):
		t.Columns = []Column{{Name: "time", Type: TypeTimestamp, isClock: true}}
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
	Type  Type
}

// ParameterType is the type that a script needs for a parameter.
type ParameterType struct {
	Type    Type
	IsArray bool // of elements of any type
}
