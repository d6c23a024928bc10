package windows

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"strings"
)

// maxTupleDepth bounds the nesting that DecodeTuple follows. A payload is 64 deep at most, and
// each of eight windows over windows can put its records into lists.
const maxTupleDepth = 128

// DecodeTuple appends the values of a tuple to dst[:0]. Strings are copies.
// Bytes that AppendTuple did not write give an error that wraps ErrTuple.
func DecodeTuple(b []byte, dst []Value) ([]Value, error) {
	dst = dst[:0]
	for len(b) > 0 {
		v, rest, err := decodeKey(b, 0, reading{})
		if err != nil {
			return dst, err
		}
		dst = append(dst, v)
		b = rest
	}
	return dst, nil
}

// CutTuple returns the encoding of the first value of a tuple that is not empty, and the rest.
func CutTuple(b []byte) (first, rest []byte, err error) {
	end := skipKey(alias(b), 0, 0, false)
	if end < 0 {
		return nil, nil, malformed("invalid first value")
	}
	return b[:end], b[end:], nil
}

func malformed(what string) error {
	return fmt.Errorf("cannot decode a GROUP BY key: %s: %w", what, ErrTuple)
}

// reading says how decodeKey reads a value.
type reading struct {
	floats bool // it was written with floats: see appendKey
}

// decodeKey decodes the first value. Its strings are copies of bytes, but parts of a string, which
// saves most allocations for the entries of lists.
func decodeKey[T string | []byte](b T, depth int, how reading) (_ Value, none T, _ error) {
	if depth > maxTupleDepth {
		return Value{}, none, malformed("nested too deeply")
	}
	tag := b[0]
	b = b[1:]
	switch tag {
	case tagNull:
		return Value{}, b, nil
	case tagBitFalse, tagBitTrue:
		return BitOf(tag == tagBitTrue), b, nil
	case tagNaN:
		return FloatOf(math.NaN()), b, nil
	case tagString:
		s, rest, err := decodeStringKey(b)
		return StringOf(s), rest, err
	case tagRecord:
		return decodeRecordKey(b, depth, how)
	case tagArray:
		return decodeArrayKey(b, depth, how)
	case tagNumber, tagDatetime, tagBelow, tagAbove:
	default:
		return Value{}, none, malformed("unknown tag")
	}
	if len(b) < 8 {
		return Value{}, none, malformed("truncated number")
	}
	n := bigEndian(b)
	b = b[8:]
	switch tag {
	case tagDatetime:
		return DatetimeOf(Tick(n ^ 1<<63)), b, nil
	case tagBelow, tagAbove:
		f := floatOfOrdered(n)
		if tag == tagBelow && !(f < -1<<63) || tag == tagAbove && !(f >= 1<<63) {
			return Value{}, none, malformed("float under the wrong tag")
		}
		return FloatOf(f), b, nil
	}
	floor := int64(n ^ 1<<63)
	if len(b) == 0 || b[0] > fractional {
		return Value{}, none, malformed("number without its fraction")
	}
	if b[0] == integral {
		return BigintOf(floor), b[1:], nil
	}
	if len(b) < 9 {
		return Value{}, none, malformed("truncated fraction")
	}
	f := floatOfOrdered(bigEndian(b[1:]))
	if fl := math.Floor(f); !(fl >= -1<<63 && fl < 1<<63) || int64(fl) != floor || fl == f && !how.floats {
		return Value{}, none, malformed("fraction of another number")
	}
	return FloatOf(f), b[9:], nil
}

func bigEndian[T string | []byte](b T) uint64 { return binary.BigEndian.Uint64([]byte(b[:8])) }

func decodeStringKey[T string | []byte](b T) (_ string, none T, _ error) {
	n := 0
	escaped := false
	for {
		zero := indexZero(b[n:])
		if zero < 0 {
			return "", none, malformed("unterminated string")
		}
		if n += zero; n+1 == len(b) || b[n+1] != escapeOfZero {
			break
		}
		escaped, n = true, n+2
	}
	s := string(b[:n])
	if escaped {
		s = strings.ReplaceAll(s, "\x00\xff", "\x00")
	}
	return s, b[n+1:], nil
}

func indexZero[T string | []byte](b T) int {
	if s, ok := any(b).(string); ok {
		return strings.IndexByte(s, 0)
	}
	return bytes.IndexByte([]byte(b), 0)
}

// usualMembers is how many members of a record or array are collected on the stack, so that the
// result takes one allocation of the right size.
const usualMembers = 12

func decodeArrayKey[T string | []byte](b T, depth int, how reading) (_ Value, none T, _ error) {
	a := make([]Value, 0, usualMembers)
	for {
		if len(b) == 0 {
			return Value{}, none, malformed("unterminated array")
		}
		if b[0] == tagEnd {
			return ArrayOf(append([]Value{}, a...)), b[1:], nil
		}
		v, rest, err := decodeKey(b, depth+1, how)
		if err != nil {
			return Value{}, none, err
		}
		a, b = append(a, v), rest
	}
}

func decodeRecordKey[T string | []byte](b T, depth int, how reading) (_ Value, none T, _ error) {
	fields := make([]Field, 0, usualMembers)
	for {
		if len(b) == 0 {
			return Value{}, none, malformed("unterminated record")
		}
		if b[0] == tagEnd {
			return RecordOf(&Object{Fields: append([]Field(nil), fields...)}), b[1:], nil
		}
		if b[0] != tagString {
			return Value{}, none, malformed("member without a name")
		}
		name, rest, err := decodeStringKey(b[1:])
		if err != nil {
			return Value{}, none, err
		}
		if len(rest) == 0 {
			return Value{}, none, malformed("member without a value")
		}
		v, rest, err := decodeKey(rest, depth+1, how)
		if err != nil {
			return Value{}, none, err
		}
		fields, b = append(fields, Field{name, v}), rest
	}
}

// skipKey returns the position after the value at b[at], or -1 if decodeKey would refuse that value.
func skipKey(b string, at, depth int, floats bool) int {
	if at >= len(b) || depth > maxTupleDepth {
		return -1
	}
	switch tag := b[at]; {
	case tag == tagNumber && at+9 < len(b) && b[at+9] == integral:
		return at + 10
	case tag == tagString:
		for {
			zero := strings.IndexByte(b[at:], 0)
			if zero < 0 {
				return -1
			}
			if at += zero + 1; at == len(b) || b[at] != escapeOfZero {
				return at
			}
		}
	case tag == tagArray || tag == tagRecord:
		for at++; at >= 0 && at < len(b); at = skipKey(b, at, depth+1, floats) {
			if b[at] == tagEnd {
				return at + 1
			}
			if tag == tagArray {
				continue
			}
			if b[at] != tagString {
				break
			}
			if at = skipKey(b, at, depth, floats); at < 0 { // the member's name
				break
			}
		}
		return -1
	}
	if _, rest, err := decodeKey(b[at:], depth, reading{floats: floats}); err == nil {
		return len(b) - len(rest)
	}
	return -1
}
