package rows

import (
	"bytes"
	"strconv"
	"time"
	"unsafe"

	"github.com/gemello/gemello/windows"
)

// Kind is the kind of a JSON value.
type Kind uint8

// The kinds of JSON values. Nested stands for both objects and arrays.
const (
	Null Kind = iota
	Number
	String
	Bool
	Nested
)

// Value is the value of one member of a row. The zero Value is null. Its bytes point into the
// record or into the Scanner, and are valid until the next Scan.
type Value struct {
	Kind Kind
	// JSON is the value as it is written in the record.
	JSON []byte
	// Text is the content of a string, without quotes and escapes. It is valid UTF-8 and may
	// contain NUL. For all other kinds, Text is the same as JSON.
	Text []byte
}

// Type returns the type of a column whose first value is v. A number is a Double, unless it is an
// integer that a double would round, such as a 64-bit ID.
func (v *Value) Type() Type {
	switch v.Kind {
	case Null:
		return Unknown
	case String:
		return Text
	case Bool:
		return Boolean
	case Number:
		if _, ok := v.Float64(); ok {
			return Double
		}
		if _, ok := v.Int64(); ok {
			return Bigint
		}
	case Nested:
	}
	return JSON
}

// Fits reports whether a column of type t can hold the value without changing it. Null fits every
// column, and every value fits a JSON column.
func (v *Value) Fits(t Type) (ok bool) {
	switch {
	case v.Kind == Null || t == JSON:
		return true
	case t == Bigint:
		_, ok = v.Int64()
	case t == Double:
		_, ok = v.Float64()
	case t == Timestamp:
		_, ok = v.Time()
	default:
		ok = v.Type() == t
	}
	return ok
}

// exactIntegers is the largest number up to which every integer is a double.
const exactIntegers = 1 << 53

// Int64 returns the value of a number that is an integer within the range of a bigint. The
// integer may be written as 20.0 or 2e1.
func (v *Value) Int64() (int64, bool) {
	if v.Kind != Number {
		return 0, false
	}
	if v.isInteger() {
		n, err := strconv.ParseInt(v.text(), 10, 64)
		return n, err == nil
	}
	f, ok := v.Float64()
	return int64(f), ok && -exactIntegers < f && f < exactIntegers && float64(int64(f)) == f
}

// Float64 returns the value of a number. It fails for a number beyond the range of a double, and
// for an integer whose digits a double does not keep.
func (v *Value) Float64() (float64, bool) {
	if v.Kind != Number {
		return 0, false
	}
	f, err := strconv.ParseFloat(v.text(), 64)
	if err != nil {
		return 0, false
	}
	if -exactIntegers < f && f < exactIntegers || !v.isInteger() {
		return f, true
	}
	// A large double is written either with all its digits, or with the fewest digits that
	// identify it, followed by zeros.
	return f, strconv.FormatFloat(f, 'f', -1, 64) == v.text() || strconv.FormatFloat(f, 'f', 0, 64) == v.text()
}

// Time returns the value of a string that is a date or a time in ISO 8601 format. A time without
// an offset is in UTC, as it is in a query.
func (v *Value) Time() (time.Time, bool) {
	if v.Kind != String {
		return time.Time{}, false
	}
	t, ok := windows.ParseExtendedTime(v.text())
	if !ok {
		return time.Time{}, false
	}
	return t.Time(), true
}

// True reports whether the value is the boolean true.
func (v *Value) True() bool { return v.Kind == Bool && v.Text[0] == 't' }

func (v *Value) isInteger() bool { return !bytes.ContainsAny(v.Text, ".eE") }

// text returns Text without copying it. The string must not be kept.
func (v *Value) text() string { return unsafe.String(unsafe.SliceData(v.Text), len(v.Text)) }
