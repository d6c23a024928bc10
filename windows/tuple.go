package windows

import (
	"encoding/binary"
	"errors"
	"math"
	"strings"
	"unsafe"
)

// ErrTuple is wrapped by the errors of DecodeTuple: the bytes are not a tuple.
var ErrTuple = errors.New("the stored key is damaged")

// Tags of the tuple encoding. They are part of the stored format and of the
// order of rows: append, never renumber (semantics 9.4). Tag 0 is kept free,
// it ends strings and nested values.
const (
	tagEnd       = 0x00
	tagNull      = 0x02
	tagBitFalse  = 0x04
	tagBitTrue   = 0x05
	tagBelow     = 0x08 // a float below the range of bigint, or -Inf
	tagNumber    = 0x09 // floor as a bigint, then the fraction
	tagAbove     = 0x0a // a float above the range of bigint, or +Inf
	tagNaN       = 0x0b
	tagDatetime  = 0x10
	tagString    = 0x18
	tagRecord    = 0x20
	tagArray     = 0x28
	escapeOfZero = 0xff

	integral   = 0x00
	fractional = 0x01
)

// AppendTuple appends the order-preserving encoding of values to dst: bytes
// of two tuples compare as the tuples do, value by value, NULL first, then
// bit, number, datetime, nvarchar, record, array. Equal numbers have equal
// bytes: 1 and 1.0 are one key (and come back as the bigint 1), -0.0 is 0 and
// all NaN are one. The encoding of a tuple is a prefix of the encoding of
// every tuple that starts with its values, and of no other.
func AppendTuple(dst []byte, vals ...Value) []byte {
	for i := range vals {
		dst = appendKey(dst, &vals[i], false)
	}
	return dst
}

// AppendTupleWithout appends a tuple without the values whose places have a bit in a set. A malformed rest is kept.
func AppendTupleWithout(dst, tuple []byte, places uint64) []byte {
	text, at := unsafe.String(unsafe.SliceData(tuple), len(tuple)), 0

	for ; places != 0; places >>= 1 {
		end := skipKey(text, at, 0, false)
		if end < 0 {
			break
		}

		if places&1 == 0 {
			dst = append(dst, tuple[at:end]...)
		}
		at = end
	}
	return append(dst, tuple[at:]...)
}

// AppendStringTuple is AppendTuple for one string, which is the usual group key.
func AppendStringTuple(dst []byte, s string) []byte {
	return appendStringKey(append(dst, tagString), s)
}

// AppendTouchKey is AppendStringTuple without the search for zero bytes. The tuple of a string that has
// zero bytes is wrong, so the result is good only for [Operator.Touch].
func AppendTouchKey(dst, text []byte) []byte {
	return append(append(append(dst, tagString), text...), tagEnd)
}

// appendKey appends one value. With floats, a float without a fraction is written like one with
// a fraction, so that it comes back as a float.
func appendKey(dst []byte, v *Value, floats bool) []byte {
	switch v.kind {
	case Bigint:
		dst = append(dst, tagNumber)
		dst = binary.BigEndian.AppendUint64(dst, v.num^1<<63)
		return append(dst, integral)
	case Float:
		return appendFloatKey(dst, v.Float(), floats)
	case String:
		return appendStringKey(append(dst, tagString), v.Str())
	case Datetime:
		return binary.BigEndian.AppendUint64(append(dst, tagDatetime), v.num^1<<63)
	case Bit:
		if v.num != 0 {
			return append(dst, tagBitTrue)
		}
		return append(dst, tagBitFalse)
	case Record:
		dst = append(dst, tagRecord)
		if o := v.Record(); o != nil {
			for i := range o.Fields {
				dst = appendStringKey(append(dst, tagString), o.Fields[i].Name)
				dst = appendKey(dst, &o.Fields[i].Value, floats)
			}
		}
		return append(dst, tagEnd)
	case Array:
		dst = append(dst, tagArray)
		a := v.Array()
		for i := range a {
			dst = appendKey(dst, &a[i], floats)
		}
		return append(dst, tagEnd)
	}
	return append(dst, tagNull)
}

func appendStringKey(dst []byte, s string) []byte {
	for {
		i := strings.IndexByte(s, 0)
		if i < 0 {
			dst = append(dst, s...)
			return append(dst, tagEnd)
		}
		dst = append(dst, s[:i]...)
		dst = append(dst, 0, escapeOfZero)
		s = s[i+1:]
	}
}

func appendFloatKey(dst []byte, f float64, floats bool) []byte {
	switch {
	case f != f:
		return append(dst, tagNaN)
	case f < -1<<63:
		return binary.BigEndian.AppendUint64(append(dst, tagBelow), orderedFloat(f))
	case f >= 1<<63:
		return binary.BigEndian.AppendUint64(append(dst, tagAbove), orderedFloat(f))
	}
	floor := math.Floor(f)
	dst = append(dst, tagNumber)
	dst = binary.BigEndian.AppendUint64(dst, uint64(int64(floor))^1<<63)
	if f == floor && !floats {
		return append(dst, integral)
	}
	dst = append(dst, fractional)
	return binary.BigEndian.AppendUint64(dst, orderedFloat(f))
}

// orderedFloat maps a float to bits that order as unsigned integers.
func orderedFloat(f float64) uint64 {
	b := math.Float64bits(f)
	if b>>63 != 0 {
		return ^b
	}
	return b | 1<<63
}

func floatOfOrdered(b uint64) float64 {
	if b>>63 != 0 {
		return math.Float64frombits(b &^ (1 << 63))
	}
	return math.Float64frombits(^b)
}
