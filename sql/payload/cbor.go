package payload

import (
	"encoding/base64"
	"fmt"
	"math"
	"math/big"
	"strconv"
	"unicode/utf8"

	"github.com/gemello/gemello/sql/jsontext"
)

// The major types of CBOR (RFC 8949, section 3.1).
const (
	majorUnsigned = iota
	majorNegative
	majorBytes
	majorText
	majorArray
	majorMap
	majorTag
	majorSimple
)

// Values of the additional information in the first byte of an item.
const (
	infoFalse      = 20
	infoTrue       = 21
	infoOneByte    = 24
	infoHalf       = 25
	infoSingle     = 26
	infoDouble     = 27
	infoIndefinite = 31
)

// cborBreak ends an item of indefinite length.
const cborBreak = 0xff

// cborHead is the beginning of an item.
type cborHead struct {
	major, info byte
	argument    uint64
}

// cborReader converts CBOR to JSON in one pass. It allocates nothing for a length that the payload
// declares, and its recursion is limited by jsontext.MaxDepth.
//
// A library that decodes into Go values does not fit. Its maps lose the order of the members,
// which SELECT * keeps, and a payload of tiny items takes many times its size as Go values. The
// tests compare this reader with such a library.
type cborReader struct {
	data []byte
	at   int
	out  *converted
	// err is set by the first fault. From then on, all methods return at once.
	err *Error
}

// convertCBOR adds the events of a payload: a map, an array of maps, or a sequence of those
// (RFC 8742). Zero bytes at the end are the rest of a buffer that was sent whole.
func convertCBOR(data []byte, out *converted) *Error {
	if !beginsAsCBOR(data) {
		if beginsAsJSON(data) {
			return malformed("the payload is JSON, but the pipeline's format is cbor")
		}
		return malformed("the payload is not a CBOR map or array")
	}
	r := cborReader{data: data, out: out}
	for r.err == nil && !allZero(data[r.at:]) {
		start := r.at
		switch h := r.untaggedHead(); h.major {
		case majorMap:
			r.at = start
			r.event()
		case majorArray:
			r.events(h, start)
		default:
			r.fail(start, "expected a map or an array of maps")
		}
	}
	return r.err
}

func beginsAsCBOR(b []byte) bool {
	return len(b) > 0 && b[0]>>5 >= majorArray && b[0]>>5 <= majorTag
}

// isCBOR reports whether a payload is a sequence of well-formed maps and arrays.
func isCBOR(data []byte) bool {
	_, wellFormed := walkCBOR(data)
	return wellFormed
}

// walkCBOR counts the values of a payload up to its first fault. It only follows the structure,
// which is much cheaper than converting it.
func walkCBOR(data []byte) (values int, wellFormed bool) {
	r := cborReader{data: data}
	for r.err == nil && beginsAsCBOR(data[r.at:]) {
		values += r.skip(0)
	}
	return values, r.err == nil && r.at > 0 && allZero(data[r.at:])
}

// skip reads past the next item, and returns the number of its values. A key is no value.
func (r *cborReader) skip(depth int) (values int) {
	switch h := r.untaggedHead(); h.major {
	case majorBytes, majorText:
		r.content(h)
	case majorArray, majorMap:
		for n := uint64(0); r.within(depth) && r.more(h, n); n++ {
			if values += r.skip(depth + 1); h.major == majorMap {
				values += r.skip(depth+1) - 1
			}
		}
	}
	return values + 1
}

// events adds the elements of an array, whose head has been read, as events.
func (r *cborReader) events(h cborHead, start int) {
	n, maps := uint64(0), false
	for ; r.more(h, n); n++ {
		maps = r.event() || maps
	}
	if n > 0 && !maps {
		r.fail(start, "the payload is an array that contains no map")
	}
}

// event adds the next item as an event, and reports whether the item is a map.
func (r *cborReader) event() bool {
	start := r.at
	var notMap *Error
	if h := r.untaggedHead(); h.major != majorMap {
		notMap = &Error{Detail: "the event is not a CBOR map"}
	}
	r.at = start
	if r.value(1); r.err == nil {
		r.err = r.out.add(r.data[start:r.at], notMap)
	}
	return notMap == nil
}

func (r *cborReader) fail(at int, format string, args ...any) {
	if r.err == nil {
		r.err = malformed("cannot read the CBOR at byte %d: %s", at, fmt.Sprintf(format, args...))
	}
}

// take returns the next n bytes, or nil after an error.
func (r *cborReader) take(n uint64) []byte {
	if n > uint64(len(r.data)-r.at) {
		r.fail(len(r.data), "the payload is truncated")
	}
	if r.err != nil {
		return nil
	}
	r.at += int(n)
	return r.data[r.at-int(n) : r.at]
}

// head reads the beginning of an item. After an error it returns the head of the number 0.
func (r *cborReader) head() cborHead {
	start := r.at
	first := r.take(1)
	if first == nil {
		return cborHead{}
	}
	h := cborHead{major: first[0] >> 5, info: first[0] & 31}
	switch {
	case h.info < infoOneByte:
		h.argument = uint64(h.info)
	case h.info <= infoDouble:
		for _, b := range r.take(1 << (h.info - infoOneByte)) {
			h.argument = h.argument<<8 | uint64(b)
		}
		if h.major == majorSimple && h.info == infoOneByte && h.argument < 32 {
			r.fail(start, "the simple value %d must be written in one byte", h.argument)
		}
	case h.info != infoIndefinite || h.major < majorBytes || h.major > majorMap:
		r.fail(start, "no item begins with the byte 0x%02x", first[0])
	}
	if r.err != nil {
		return cborHead{}
	}
	return h
}

// untaggedHead reads past any tags, and returns the head of the item that they enclose.
func (r *cborReader) untaggedHead() cborHead {
	for tags := 0; r.within(tags); tags++ {
		if h := r.head(); h.major != majorTag {
			return h
		}
	}
	return cborHead{}
}

// more reports whether an array, map or chunked string has another part after n parts.
func (r *cborReader) more(h cborHead, n uint64) bool {
	switch {
	case r.err != nil:
		return false
	case h.info != infoIndefinite:
		return n < h.argument
	case r.at < len(r.data) && r.data[r.at] == cborBreak:
		r.at++
		return false
	}
	return true
}

// within reports whether a map, array or tag at a depth is within the limit.
func (r *cborReader) within(depth int) bool {
	if depth > jsontext.MaxDepth {
		r.fail(r.at, "the payload is nested more than %d levels deep", jsontext.MaxDepth)
	}
	return r.err == nil
}

// content returns the bytes of a string whose head has been read.
func (r *cborReader) content(h cborHead) []byte {
	if h.info != infoIndefinite {
		start := r.at
		b := r.take(h.argument)
		if h.major == majorText && !utf8.Valid(b) {
			r.fail(start, "a text string is not valid UTF-8")
		}
		return b
	}
	var joined []byte
	for r.more(h, 0) {
		start := r.at
		if chunk := r.head(); chunk.major == h.major && chunk.info != infoIndefinite {
			joined = append(joined, r.content(chunk)...)
		} else {
			r.fail(start, "a chunk of a string must be a string of the same type and of definite length")
		}
	}
	return joined
}

// value appends the next item as JSON.
func (r *cborReader) value(depth int) {
	out := r.out
	if r.err == nil {
		r.err = out.checkSize()
	}
	switch h := r.head(); h.major {
	case majorUnsigned:
		out.text = strconv.AppendUint(out.text, h.argument, 10)
	case majorNegative:
		if h.argument <= math.MaxInt64 {
			out.text = strconv.AppendInt(out.text, -1-int64(h.argument), 10)
		} else {
			n := new(big.Int).SetUint64(h.argument)
			out.text = n.Not(n).Append(out.text, 10)
		}
	case majorBytes:
		out.text = append(base64.StdEncoding.AppendEncode(append(out.text, '"'), r.content(h)), '"')
	case majorText:
		out.text = appendString(out.text, r.content(h))
	case majorArray, majorMap:
		r.container(h, depth)
	case majorTag:
		r.tagged(h.argument, depth)
	default:
		out.text = appendSimple(out.text, h)
	}
}

func (r *cborReader) container(h cborHead, depth int) {
	out, brackets := r.out, "[]"
	if h.major == majorMap {
		brackets = "{}"
	}
	out.text = append(out.text, brackets[0])
	for n := uint64(0); r.within(depth) && r.more(h, n); n++ {
		if n > 0 {
			out.text = append(out.text, ',')
		}
		if h.major == majorMap {
			r.key(depth + 1)
		}
		r.value(depth + 1)
	}
	out.text = append(out.text, brackets[1])
}

// key appends the next item as the name of a member. A key that is no string, such as the
// integers of SenML, is named by its JSON text.
func (r *cborReader) key(depth int) {
	out, start, from := r.out, r.at, len(r.out.text)
	if r.value(depth); r.err != nil {
		return
	}
	switch out.text[from] {
	case '"':
	case '{', '[':
		r.fail(start, "a map has a key that is an array or a map")
	default:
		out.text = append(out.text, `""`...)
		copy(out.text[from+1:], out.text[from:len(out.text)-2])
		out.text[from] = '"'
	}
	out.text = append(out.text, ':')
}
