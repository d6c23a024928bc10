package history

// A Page is a stretch of consecutive rows in a file that has columns for fields. It reads each column only
// when the column is first used. So a caller that finds no matching row, often by the [Bounds] alone,
// never pays for the other columns.
//
// A column is an index in [Filter.Fields], or one of the negative constants. Every error is a [*FileError].
// What a method returns is valid until the visit of the batch ends, and must not be changed.
type Page interface {
	// Rows returns the number of rows, including those that [Batch.Selected] lacks.
	Rows() int
	// Bounds returns the statistics of any column but KeyColumn. It reads nothing.
	Bounds(column int) Bounds
	// IsWhole reports whether the bounds of numbers and times are values of the page's own rows.
	IsWhole() bool
	// HasModules reports whether a module can have sent one of the rows. It reads nothing.
	HasModules() bool
	// HasTopics reports whether one of the first rows has an MQTT topic. The filter must have the properties, which
	// are read only if there are any. Call it before Row.
	HasTopics() (bool, error)

	// Vector returns the values of a column.
	Vector(column int) (*Vector, error)
	// Positions returns the partition and the offset of each row. The filter must have those columns.
	Positions() (partitions []int32, offsets []int64, err error)

	// AddUnstored adds the rows for which the vectors do not have the true value of one of the columns.
	// The value must then come from the row's payload. Even for no columns, AddUnstored adds the rows that
	// are not a single JSON object.
	AddUnstored(rows *RowSet, columns ...int) error
	// Row sets r to some of the filter's columns of a row. No later call may ask for an earlier row, except
	// after calls for Partition alone. The row's bytes are valid until the next call.
	Row(i int, columns Columns, r *Row) error
}

// The columns of a [Page] that are not fields.
const (
	// KeyColumn is a Text column with Row.Key.
	KeyColumn = -1 - iota
	// TimeColumn is an Integer column with Row.Time.
	TimeColumn
	// LagColumn is an Integer column with the time of measurement minus the arrival time, in units of 100 ns.
	// In a topic, it does not reflect a member $time of the payload. See also [TableFilter].
	LagColumn

	// SpanColumn is an Integer column with the length of a row's window, in units of 100 ns. CurrentColumn is a
	// Boolean column: see [Currency]. Only the files of topics have the two, unless an earlier release wrote them.
	SpanColumn
	CurrentColumn
)

// Vector has the values of one column of a [Page], with one element for each row.
type Vector struct {
	// Type is 0 if the file has no column for the field. The field is then missing in all rows.
	Type FieldType
	// Present has the rows that have a value.
	Present RowSet

	Floats []float64 // of a Number column
	// Integers is nil, or has the rows of a Number column whose value was sent as 21 and not as 21.0.
	Integers *RowSet
	Ints     []int64 // of an Integer column
	// Codes are the values of a Text column as indexes in Texts, or 0 and 1 for false and true. A row without
	// a value has the code NullCode, and no code is greater. Equal texts can have different codes.
	Codes    []int32
	NullCode int32
	Texts    [][]byte
}

// Bounds are what is known about a column of a [Page] before the column is read.
type Bounds struct {
	Type FieldType // as in Vector
	// Empty says that no row has a value, and Full says that all rows have one.
	Empty, Full bool
	// No value lies outside the two limits for the column's type.
	MinFloat, MaxFloat float64
	MinInt, MaxInt     int64
	MinText, MaxText   []byte
}
