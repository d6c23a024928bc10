package sparkplug

import (
	"bytes"
	"encoding/binary"
	"math"
	"strconv"
	"unsafe"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

func appendString(dst []byte, s string) []byte {
	return jsontext.AppendString(dst, unsafe.Slice(unsafe.StringData(s), len(s)))
}

// appendInteger appends a number that was sent in an unsigned field of so many bytes. Libraries disagree
// about the bits above the type's size, so those are ignored.
func appendInteger(dst []byte, t dataType, bits uint64, fieldSize int) []byte {
	unused := 64 - 8*min(t.size(), fieldSize)
	switch {
	case t.isSigned():
		return strconv.AppendInt(dst, int64(bits<<unused)>>unused, 10)
	case t == typeDateTime:
		return appendTime(dst, bits)
	}
	return strconv.AppendUint(dst, bits<<unused>>unused, 10)
}

// appendTime appends milliseconds since 1970 as a datetime, or null outside the years 1 to 9999.
func appendTime(dst []byte, bits uint64) []byte {
	ms := windows.Tick(bits)
	if ms < windows.MinTick/windows.Millisecond || ms > windows.MaxTick/windows.Millisecond {
		return append(dst, "null"...)
	}
	return (ms * windows.Millisecond).Time().AppendFormat(dst, `"2006-01-02T15:04:05.0000000Z"`)
}

// appendFloat appends the shortest decimal that gives the same float of so many bytes. NaN and the
// infinities are null (semantics 6.5).
func appendFloat(dst []byte, bits uint64, size int) []byte {
	f := math.Float64frombits(bits)
	if size == 4 {
		f = float64(math.Float32frombits(uint32(bits)))
	}
	if math.IsNaN(f) || math.IsInf(f, 0) {
		return append(dst, "null"...)
	}
	from := len(dst)
	if dst = strconv.AppendFloat(dst, f, 'g', -1, 8*size); !bytes.ContainsAny(dst[from:], ".e") {
		dst = append(dst, ".0"...) // or the float would be read as a bigint
	}
	return dst
}

// array writes the bytes_value of an array type.
func (w *writer) array(t dataType, b []byte) {
	w.text("[")
	switch t {
	case typeBooleanArray:
		w.booleans(b)
	case typeStringArray:
		for len(b) > 0 && w.separate() {
			var s []byte
			s, b, _ = bytes.Cut(b, []byte{0})
			w.out = jsontext.AppendString(w.out, s)
		}
	default:
		w.numbers(t, b)
	}
	w.text("]")
}

// booleans writes a count of four bytes that is followed by bits, the highest bit first.
func (w *writer) booleans(b []byte) {
	if len(b) < 4 || uint64(binary.LittleEndian.Uint32(b)) > 8*uint64(len(b)-4) {
		w.fail("a BooleanArray of %d bytes has fewer values than its count says", len(b))
		return
	}
	for i := uint32(0); i < binary.LittleEndian.Uint32(b) && w.separate(); i++ {
		w.out = strconv.AppendBool(w.out, b[4+i/8]&(0x80>>(i%8)) != 0)
	}
}

// numbers writes little-endian numbers or times.
func (w *writer) numbers(array dataType, b []byte) {
	t := array.element()
	size := t.size()
	if len(b)%size != 0 {
		w.fail("a value of type %s has %d bytes, which is not a multiple of %d", array, len(b), size)
	}
	for ; len(b) > 0 && w.separate(); b = b[size:] {
		var padded [8]byte
		copy(padded[:], b[:size])
		if bits := binary.LittleEndian.Uint64(padded[:]); t == typeFloat || t == typeDouble {
			w.out = appendFloat(w.out, bits, size)
		} else {
			w.out = appendInteger(w.out, t, bits, size)
		}
	}
}
