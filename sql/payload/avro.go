package payload

import (
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"math"
	"strconv"
	"unicode/utf8"

	"github.com/gemello/gemello/sql/jsontext"
)

// avroReader converts Avro's binary encoding to JSON in one pass.
//
// Each value is read with the schema that it was written with, so no schemas are resolved against
// each other: a query sees NULL for a field that an older record lacks.
//
// A value can take no bytes at all, so three bytes can claim an array of a million nulls. The reader
// therefore allocates nothing for a claimed length, and counts the values that it writes. That count,
// the size of the JSON and its depth are limited, which bounds memory and time.
//
// The Avro library parses the schemas, and the tests compare this reader with the library's reader.
// That reader builds maps and slices, which cost several times as much as the query that follows.
type avroReader struct {
	data   []byte
	at     int
	out    *converted
	values int    // that may still be written
	name   string // of the field that is being read
	// err is set by the first fault, which ends all loops.
	err *Error
}

func newAvroReader(payload []byte, out *converted) avroReader {
	return avroReader{data: payload, out: out, values: BaseValues + ValuesPerByte*len(payload)}
}

// convertAvro adds the one event of a payload that is a value of a schema.
func convertAvro(t *avroType, data []byte, out *converted) *Error {
	r := newAvroReader(data, out)
	if r.value(t, 1); r.err == nil && r.at < len(data) {
		r.name = ""
		r.fail("%d bytes remain after the last field", len(data)-r.at)
	}
	switch {
	case r.err == nil:
		return out.add(data, nil)
	case r.err.TooLarge:
		return r.err
	case beginsAsJSON(data):
		return malformed("the payload is JSON, but the pipeline's format is avro")
	}
	return malformed("the payload does not match its Avro schema: %s", r.err.Detail)
}

func (r *avroReader) fail(format string, args ...any) {
	if r.err != nil {
		return
	}
	if r.err = malformed(format, args...); r.name != "" {
		r.err.Detail += fmt.Sprintf(", in the field %.100q", r.name)
	}
}

func (r *avroReader) put(text string) { r.out.text = append(r.out.text, text...) }

// long reads a number in Avro's zigzag encoding.
func (r *avroReader) long() int64 {
	if r.at < len(r.data) && r.data[r.at] < 0x80 { // most numbers are lengths and branches of unions
		b := int64(r.data[r.at])
		r.at++
		return b>>1 ^ -(b & 1)
	}
	n, size := binary.Varint(r.data[r.at:])
	if size <= 0 {
		r.fail("no complete number begins at byte %d", r.at)
		return 0
	}
	r.at += size
	return n
}

// take reads n bytes. After a fault, it returns nil.
func (r *avroReader) take(n int64) []byte {
	if n < 0 || n > int64(len(r.data)-r.at) {
		r.fail("a value at byte %d claims %d bytes, but %d remain", r.at, n, len(r.data)-r.at)
	}
	if r.err != nil {
		return nil
	}
	r.at += int(n)
	return r.data[r.at-int(n) : r.at]
}

// choice reads the position of a union's branch or an enum's symbol.
func (r *avroReader) choice(among int) (i int64, ok bool) {
	if i = r.long(); i < 0 || i >= int64(among) {
		r.fail("the schema has %d alternatives, but the value names the alternative %d", among, i)
	}
	return i, r.err == nil
}

func (r *avroReader) value(t *avroType, depth int) {
	if r.values--; r.err == nil && (r.values < 0 || len(r.out.text)-r.out.size > jsontext.MaxPayload) {
		r.err = &Error{TooLarge: true, Detail: fmt.Sprintf(
			"the Avro data has too many values for its size, or exceeds %d bytes when it is converted to JSON; send the data in several messages", jsontext.MaxPayload)}
	}
	if t.kind >= avroRecord && t.kind != avroUnion && depth > jsontext.MaxDepth {
		r.fail("the value is nested more than %d levels deep", jsontext.MaxDepth)
	}
	if r.err != nil {
		return
	}
	if t.logical != avroPlain {
		r.logical(t)
		return
	}
	switch t.kind {
	case avroRecord:
		r.put("{")
		for i := 0; i < len(t.fields) && r.err == nil; i++ {
			f := &t.fields[i]
			r.name, r.out.text = f.name, append(r.out.text, f.prefix...)
			r.value(f.avroType, depth+1)
		}
		r.put("}")
	case avroUnion:
		if i, ok := r.choice(len(t.members)); ok {
			r.value(t.members[i], depth)
		}
	case avroArray:
		r.put("[")
		r.blocks(t, depth)
		r.put("]")
	case avroMap:
		r.put("{")
		r.blocks(t, depth)
		r.put("}")
	default:
		r.scalar(t)
	}
}

// blocks appends the items of an array or the entries of a map.
func (r *avroReader) blocks(t *avroType, depth int) {
	separator := ""
	for count := r.long(); count != 0 && r.err == nil; count = r.long() {
		if count < 0 { // the size of the block follows, for readers that skip the block
			count = -max(count, -math.MaxInt64)
			r.long()
		}
		for ; count > 0 && r.err == nil; count-- {
			r.put(separator)
			if separator = ","; t.kind == avroMap {
				r.text()
				r.put(":")
			}
			r.value(t.members[0], depth+1)
		}
	}
}

func (r *avroReader) text() {
	b := r.take(r.long())
	for _, c := range b {
		if c-' ' < utf8.RuneSelf-' ' && c != '"' && c != '\\' {
			continue
		}
		if !utf8.Valid(b) {
			r.fail("a string is not valid UTF-8")
		}
		r.out.text = appendString(r.out.text, b)
		return
	}
	r.out.text = append(append(append(r.out.text, '"'), b...), '"')
}

// bytes reads a value of the kind bytes or fixed.
func (r *avroReader) bytes(t *avroType) []byte {
	if t.kind == avroFixed {
		return r.take(int64(t.size))
	}
	return r.take(r.long())
}

// integer reads a value of the kind int or long.
func (r *avroReader) integer(t *avroType) int64 {
	n := r.long()
	if t.kind == avroInt && n != int64(int32(n)) {
		r.fail("%d is too large for an int", n)
	}
	return n
}

func (r *avroReader) scalar(t *avroType) {
	switch t.kind {
	case avroNull:
		r.put("null")
	case avroBoolean:
		if b := r.take(1); b != nil && b[0] > 1 {
			r.fail("%d is not a Boolean", b[0])
		} else if b != nil {
			r.out.text = strconv.AppendBool(r.out.text, b[0] == 1)
		}
	case avroInt, avroLong:
		r.out.text = strconv.AppendInt(r.out.text, r.integer(t), 10)
	case avroFloat:
		if b := r.take(4); b != nil {
			r.out.text = appendFloatText(r.out.text, float64(math.Float32frombits(binary.LittleEndian.Uint32(b))), 32)
		}
	case avroDouble:
		if b := r.take(8); b != nil {
			r.out.text = appendFloatText(r.out.text, math.Float64frombits(binary.LittleEndian.Uint64(b)), 64)
		}
	case avroString:
		r.text()
	case avroEnum:
		if i, ok := r.choice(len(t.symbols)); ok {
			r.out.text = append(r.out.text, t.symbols[i]...)
		}
	default:
		r.out.text = append(base64.StdEncoding.AppendEncode(append(r.out.text, '"'), r.bytes(t)), '"')
	}
}
