package encodetest

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"time"

	"github.com/parquet-go/parquet-go"
)

// Table is the content of a Parquet file.
type Table struct {
	Columns   []string // each as NAME:TYPE, with the library's name of the type
	RowGroups int
	// Rows have the values that are not null, as int64, float64, bool, string, time.Time or
	// json.RawMessage.
	Rows []map[string]any
}

// ReadParquet decodes a whole file.
func ReadParquet(content []byte) (t Table, err error) {
	file, err := parquet.OpenFile(bytes.NewReader(content), int64(len(content)))
	if err != nil {
		return t, err
	}
	fields := file.Schema().Fields()
	types := make([]string, len(fields))
	for i, f := range fields {
		types[i] = f.Type().String()
		t.Columns = append(t.Columns, f.Name()+":"+types[i])
	}
	t.RowGroups = len(file.RowGroups())
	reader := parquet.NewReader(file)
	defer reader.Close()
	for batch := make([]parquet.Row, 256); err == nil; {
		var n int
		n, err = reader.ReadRows(batch)
		for _, values := range batch[:n] {
			row := map[string]any{}
			for i, v := range values {
				if !v.IsNull() {
					row[fields[i].Name()] = goValue(v, types[i])
				}
			}
			t.Rows = append(t.Rows, row)
		}
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return t, err
}

// TimestampType is the type of a timestamptz column in Table.Columns.
const TimestampType = "TIMESTAMP(isAdjustedToUTC=true,unit=MICROS)"

func goValue(v parquet.Value, columnType string) any {
	switch {
	case columnType == TimestampType:
		return time.UnixMicro(v.Int64()).UTC()
	case columnType == "JSON":
		return json.RawMessage(bytes.Clone(v.ByteArray()))
	case v.Kind() == parquet.Int64:
		return v.Int64()
	case v.Kind() == parquet.Double:
		return v.Double()
	case v.Kind() == parquet.Boolean:
		return v.Boolean()
	}
	return string(v.ByteArray())
}
