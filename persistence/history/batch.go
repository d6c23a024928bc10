package history

import "github.com/gemello/gemello/windows"

// Columns is a set of the history's columns.
type Columns uint8

// The columns of the history. Every source has the same columns.
const (
	Key Columns = 1 << iota
	Module
	Time
	Partition
	Offset
	Properties
	Body
	Readings

	AllColumns = Key | Module | Time | Partition | Offset | Properties | Body | Readings
)

// Row is one record of a source.
type Row struct {
	Key       []byte // the device ID, or the key of a topic's record
	Module    []byte // empty unless a module sent the message
	Time      int64  // the arrival time, in Unix milliseconds
	Partition int32
	Offset    int64
	// Properties is a JSON object with the message's properties or the record's headers. It is empty
	// if there are none. See [AppendProperties].
	Properties []byte
	Body       []byte // exactly as it was received
	// Readings are the device.Readings that a driver has made of the body. They are empty unless the
	// sender had a type.
	Readings []byte
}

// Batch holds rows column by column. Each column that was requested has Len values, and the other
// columns are empty. The bytes belong to the producer of the batch, who reuses them for the next batch.
type Batch struct {
	Len                           int
	Key, Module, Properties, Body [][]byte
	Time, Offset                  []int64
	Partition                     []int32
	// Readings may also be empty if no row has any, so use [Batch.ReadingsAt].
	Readings [][]byte
	// Window is empty unless package table has made the batch. It has the end of each row's window, or
	// windows.Unset for a row without a label.
	Window []windows.Tick

	// Page is nil unless the filter is Paged. If Page is set, it has the rows, and all columns above are
	// empty. Selected then has the Len rows of the page that belong to the batch.
	Page     Page
	Selected RowSet
}

// Row returns the row at an index. The columns that the batch lacks have their zero values.
func (b *Batch) Row(i int) Row {
	return Row{
		Key: at(b.Key, i), Module: at(b.Module, i), Time: at(b.Time, i), Partition: at(b.Partition, i), Offset: at(b.Offset, i),
		Properties: at(b.Properties, i), Body: at(b.Body, i), Readings: b.ReadingsAt(i),
	}
}

// ReadingsAt returns the readings of the row at an index.
func (b *Batch) ReadingsAt(i int) []byte { return at(b.Readings, i) }

func at[T any](column []T, i int) (v T) {
	if len(column) > 0 {
		v = column[i]
	}
	return v
}

// Append adds a row with all columns. It does not copy the row's bytes.
func (b *Batch) Append(r *Row) {
	b.Len++
	b.Key, b.Module = append(b.Key, r.Key), append(b.Module, r.Module)
	b.Time, b.Partition, b.Offset = append(b.Time, r.Time), append(b.Partition, r.Partition), append(b.Offset, r.Offset)
	b.Properties, b.Body, b.Readings = append(b.Properties, r.Properties), append(b.Body, r.Body), append(b.Readings, r.Readings)
}

// Reset empties the batch and keeps its memory.
func (b *Batch) Reset() {
	*b = Batch{
		Key: b.Key[:0], Module: b.Module[:0], Properties: b.Properties[:0], Body: b.Body[:0],
		Time: b.Time[:0], Offset: b.Offset[:0], Partition: b.Partition[:0], Readings: b.Readings[:0], Window: b.Window[:0],
	}
}
