package codec

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"unicode/utf8"
)

// Bounds of what is read at once.
const (
	maxDepth  = 16
	maxValues = 16_384 // with those within lists, arrays and maps
)

// ErrMalformed is the cause of all errors of a reader.
var ErrMalformed = errors.New("malformed AMQP data")

var be = binary.BigEndian

// Reader takes values off the front of a text. Its first error stays: what is
// read afterwards is zero, so callers look at Err once. Binary values share the
// text's memory.
type Reader struct {
	b     []byte
	err   error
	depth int
	read  int // values
}

// Err is the first error.
func (r *Reader) Err() error { return r.err }

// Rest is what was not read yet.
func (r *Reader) Rest() []byte { return r.b }

func (r *Reader) fail(format string, args ...any) {
	if r.err == nil {
		r.err = fmt.Errorf("%w: %s", ErrMalformed, fmt.Sprintf(format, args...))
	}
	r.b = nil
}

// take cuts n bytes off.
func (r *Reader) take(n int) []byte {
	if n < 0 || n > len(r.b) {
		r.fail("the data is truncated: %d bytes are missing", n-len(r.b))
		return nil
	}
	b := r.b[:n:n]
	r.b = r.b[n:]
	return b
}

func (r *Reader) uint(width int) uint64 {
	b := r.take(width)
	if b == nil {
		return 0
	}
	switch width {
	case 1:
		return uint64(b[0])
	case 2:
		return uint64(be.Uint16(b))
	case 4:
		return uint64(be.Uint32(b))
	}
	return be.Uint64(b)
}

// byte reads a constructor, or another single byte.
func (r *Reader) byte() byte {
	if len(r.b) == 0 {
		r.fail("the data is truncated: 1 byte is missing")
		return 0
	}
	c := r.b[0]
	r.b = r.b[1:]
	return c
}

// length reads a length of that width, which the bytes that are left must cover.
func (r *Reader) length(width int) int {
	n := r.uint(width)
	if n > uint64(len(r.b)) {
		r.fail("a value declares %d bytes, but only %d remain", n, len(r.b))
		return 0
	}
	return int(n)
}

// sized cuts off as many bytes as a length of that width says.
func (r *Reader) sized(width int) []byte { return r.take(r.length(width)) }

// Value reads any value.
func (r *Reader) Value() any {
	code := r.byte()
	if r.err != nil {
		return nil
	}
	return r.valueOf(code)
}

// count bounds how many values are read.
func (r *Reader) count() bool {
	if r.read++; r.read > maxValues {
		r.fail("the data contains more than %d values", maxValues)
		return false
	}
	return true
}

// binary reads a binary value where nothing else may be.
func (r *Reader) binary() []byte {
	code := r.byte()
	switch {
	case r.err != nil || !r.count():
		return nil
	case code == codeBinary8:
		return r.sized(1)
	case code == codeBinary32:
		return r.sized(4)
	}
	r.fail("expected binary data, found type 0x%02x", code)
	return nil
}

// valueOf reads what follows a constructor.
func (r *Reader) valueOf(code byte) any {
	if !r.count() {
		return nil
	}
	switch code {
	case codeNull:
		return nil
	case codeTrue:
		return true
	case codeFalse:
		return false
	case codeBoolean:
		return r.uint(1) != 0
	case codeUbyte:
		return uint8(r.uint(1))
	case codeUshort:
		return uint16(r.uint(2))
	case codeUint0:
		return uint32(0)
	case codeSmallUint:
		return uint32(r.uint(1))
	case codeUint:
		return uint32(r.uint(4))
	case codeUlong0:
		return uint64(0)
	case codeSmallUlong:
		return r.uint(1)
	case codeUlong:
		return r.uint(8)
	case codeByte:
		return int8(r.uint(1))
	case codeShort:
		return int16(r.uint(2))
	case codeSmallInt:
		return int32(int8(r.uint(1)))
	case codeInt:
		return int32(r.uint(4))
	case codeSmallLong:
		return int64(int8(r.uint(1)))
	case codeLong:
		return int64(r.uint(8))
	case codeFloat:
		return math.Float32frombits(uint32(r.uint(4)))
	case codeDouble:
		return math.Float64frombits(r.uint(8))
	case codeDecimal32:
		return Decimal(r.take(4))
	case codeDecimal64:
		return Decimal(r.take(8))
	case codeDecimal128:
		return Decimal(r.take(16))
	case codeChar:
		return Char(r.uint(4))
	case codeTimestamp:
		return Timestamp(r.uint(8))
	case codeUUID:
		var u UUID
		copy(u[:], r.take(16))
		return u
	case codeBinary8:
		return r.sized(1)
	case codeBinary32:
		return r.sized(4)
	case codeString8:
		return r.text(1)
	case codeString32:
		return r.text(4)
	case codeSymbol8:
		return Symbol(r.sized(1))
	case codeSymbol32:
		return Symbol(r.sized(4))
	}
	return r.compound(code)
}

func (r *Reader) text(width int) string {
	b := r.sized(width)
	if !utf8.Valid(b) {
		r.fail("a string is not valid UTF-8")
		return ""
	}
	return string(b)
}
