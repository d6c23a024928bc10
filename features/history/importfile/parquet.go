package importfile

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"math/big"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"

	"github.com/gemello/gemello/sql/jsontext"
)

const (
	localTime = "2006-01-02T15:04:05.999999999"
	// julianEpoch is the Julian day of 1970-01-01, from which the timestamps of Spark and Impala count.
	julianEpoch = 2_440_588
	maxScale    = 76
)

// guard turns a panic of the Parquet library, which a damaged file can cause, into an error.
func guard(read func() error) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("%v", cause)
		}
		if err != nil && !errors.Is(err, io.EOF) {
			err = fmt.Errorf("the Parquet file is damaged or incomplete: %w", err)
		}
	}()
	return read()
}

func openParquet(data []byte) (*table, error) {
	var file *parquet.File
	var fields []parquet.Field
	err := guard(func() (err error) {
		if file, err = parquet.OpenFile(bytes.NewReader(data), int64(len(data)), parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true)); err == nil {
			fields = file.Schema().Fields()
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	t := &table{columns: []string{}}
	for _, f := range fields {
		if !f.Leaf() || f.Repeated() {
			return nil, fmt.Errorf("the column %.60q is a list or has nested columns; flatten it, or convert the file to JSON lines", f.Name())
		}
		t.columns = append(t.columns, f.Name())
	}
	t.each = func(visit func(*record) error) error {
		number := 0
		var r record
		for _, group := range file.RowGroups() {
			err := eachParquetRow(group, func(row parquet.Row) error {
				number++
				r.place, r.members = "row "+strconv.Itoa(number), r.members[:0]
				for _, v := range row {
					if !v.IsNull() {
						r.members = appendValue(r.members, fields[v.Column()], v)
					}
				}
				return visit(&r)
			})
			if err != nil {
				return err
			}
		}
		return nil
	}
	return t, nil
}

func eachParquetRow(group parquet.RowGroup, visit func(parquet.Row) error) error {
	var rows parquet.Rows
	if err := guard(func() error { rows = group.Rows(); return nil }); err != nil {
		return err
	}
	defer rows.Close()
	buffer := make([]parquet.Row, 256)
	for {
		n := 0
		err := guard(func() (err error) { n, err = rows.ReadRows(buffer); return err })
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		for _, row := range buffer[:n] {
			if err := visit(row); err != nil {
				return err
			}
		}
		if err != nil || n == 0 {
			return nil
		}
	}
}

// appendValue appends a value that is not null as JSON. Bytes that are not text become base64.
func appendValue(members []Field, f parquet.Field, v parquet.Value) []Field {
	text := func(s string) []byte { return jsontext.AppendString(nil, []byte(s)) }
	var value []byte
	switch logical := logicalOf(f); {
	case logical.unit > 0 && v.Kind() == parquet.Int64:
		perSecond := int64(time.Second / logical.unit)
		value = text(time.Unix(v.Int64()/perSecond, v.Int64()%perSecond*int64(logical.unit)).UTC().Format(localTime) + logical.zone)
	case logical.date:
		value = text(time.Unix(int64(v.Int32())*86400, 0).UTC().Format(time.DateOnly))
	case logical.decimal:
		value = decimalText(v, logical.scale)
	case v.Kind() == parquet.Int96:
		n := v.Int96()
		value = text(time.Unix((int64(n[2])-julianEpoch)*86400, int64(n[1])<<32|int64(n[0])).UTC().Format(time.RFC3339Nano))
	case v.Kind() == parquet.Boolean:
		value = strconv.AppendBool(nil, v.Boolean())
	case v.Kind() == parquet.Int32 && logical.unsigned:
		value = strconv.AppendUint(nil, uint64(v.Uint32()), 10)
	case v.Kind() == parquet.Int64 && logical.unsigned:
		value = strconv.AppendUint(nil, v.Uint64(), 10)
	case v.Kind() == parquet.Int32:
		value = strconv.AppendInt(nil, int64(v.Int32()), 10)
	case v.Kind() == parquet.Int64:
		value = strconv.AppendInt(nil, v.Int64(), 10)
	case v.Kind() == parquet.Float:
		value = floatText(float64(v.Float()), 32)
	case v.Kind() == parquet.Double:
		value = floatText(v.Double(), 64)
	case logical.json && json.Valid(v.ByteArray()) && utf8.Valid(v.ByteArray()):
		value = bytes.Clone(bytes.TrimSpace(v.ByteArray()))
	case utf8.Valid(v.ByteArray()):
		value = jsontext.AppendString(nil, v.ByteArray())
	default:
		value = text(base64.StdEncoding.EncodeToString(v.ByteArray()))
	}
	if value == nil {
		return members
	}
	return append(members, Field{Name: f.Name(), JSON: value})
}

// logicalType is what a column's annotation says about its values.
type logicalType struct {
	unit                          time.Duration // of a timestamp
	zone                          string        // "Z" unless a timestamp is local
	scale                         int           // of a decimal
	date, decimal, json, unsigned bool
}

func logicalOf(f parquet.Field) (l logicalType) {
	annotation := f.Type().LogicalType()
	if annotation == nil {
		return l
	}
	switch t := annotation.Value.(type) {
	case *format.TimestampType:
		if t.Unit.Value != nil {
			l.unit = t.Unit.Value.Duration()
		}
		if t.IsAdjustedToUTC {
			l.zone = "Z"
		}
	case *format.DecimalType:
		l.decimal, l.scale = true, min(max(int(t.Scale), 0), maxScale)
	case *format.DateType:
		l.date = true
	case *format.JsonType:
		l.json = true
	case *format.IntType:
		l.unsigned = !t.IsSigned
	}
	return l
}

// floatText returns nil for NaN, with which pandas marks a missing value, and for the infinities.
func floatText(f float64, bits int) []byte {
	if math.IsNaN(f) || math.IsInf(f, 0) {
		return nil
	}
	notation := byte('f')
	if size := math.Abs(f); size >= 1e19 || size != 0 && size < 1e-6 {
		notation = 'e'
	}
	text := strconv.AppendFloat(nil, f, notation, -1, bits)
	if !bytes.ContainsAny(text, ".e") { // SQL would divide a whole number without a remainder
		text = append(text, ".0"...)
	}
	return text
}

func decimalText(v parquet.Value, scale int) []byte {
	n := new(big.Int)
	switch v.Kind() {
	case parquet.Int32:
		n.SetInt64(int64(v.Int32()))
	case parquet.Int64:
		n.SetInt64(v.Int64())
	default: // big-endian two's complement
		b := v.ByteArray()
		if n.SetBytes(b); len(b) > 0 && b[0] >= 0x80 {
			n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(b))))
		}
	}
	divisor := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(scale)), nil)
	return []byte(new(big.Rat).SetFrac(n, divisor).FloatString(scale))
}
