package payload

import (
	"bytes"
	"math"
	"math/big"
	"strconv"
	"time"

	"github.com/gemello/gemello/windows"
)

// The tags of CBOR that change how their content is read. All other tags are ignored.
const (
	tagEpochTime       = 1
	tagBignum          = 2
	tagNegativeBignum  = 3
	tagDecimal         = 4
	tagStringReference = 25
	tagSharedReference = 29
)

// maxBignum is the length in bytes beyond which an integer exceeds every float. The limit also
// bounds the time that the conversion to decimal takes.
const maxBignum = 128

// tagged appends the content of a tag whose head has been read.
func (r *cborReader) tagged(tag uint64, depth int) {
	// Of nested tags, the innermost one counts. They have their own depth, because they add no
	// level to the JSON.
	for tags := 1; r.within(tags) && r.at < len(r.data) && r.data[r.at]>>5 == majorTag; tags++ {
		tag = r.head().argument
	}
	out, start, from := r.out, r.at, len(r.out.text)
	switch tag {
	case tagStringReference, tagSharedReference:
		r.fail(start, "the tag %d refers to an earlier value, which is not supported; turn off string references and value sharing in the encoder", tag)
		return
	case tagBignum, tagNegativeBignum:
		if h := r.head(); h.major == majorBytes {
			out.text = appendBignum(out.text, r.content(h), tag == tagNegativeBignum)
		} else {
			r.fail(start, "the content of a big number must be a byte string")
		}
		return
	}
	if r.value(depth); r.err != nil {
		return
	}
	switch content := out.text[from:]; tag {
	case tagEpochTime:
		if t, ok := epochTime(content); ok {
			out.text = appendString(out.text[:from], t.String())
		}
	case tagDecimal:
		if number, ok := decimalFraction(content); ok {
			out.text = append(out.text[:from], number...)
		}
	}
}

func appendBignum(dst, magnitude []byte, negative bool) []byte {
	if magnitude = bytes.TrimLeft(magnitude, "\x00"); len(magnitude) > maxBignum {
		return append(dst, "null"...)
	}
	n := new(big.Int).SetBytes(magnitude)
	if negative {
		n.Not(n)
	}
	return n.Append(dst, 10)
}

// epochTime reads a JSON number as seconds since 1970. It rounds to microseconds, because a float64
// holds no finer part of a present time. It reports false outside the years 1 to 9999.
func epochTime(number []byte) (windows.Tick, bool) {
	const first, last = -62135596800, 253402300799
	if c := number[0]; c != '-' && (c < '0' || c > '9') {
		return 0, false
	}
	seconds, err := strconv.ParseFloat(string(number), 64)
	if err != nil || seconds < first || seconds > last {
		return 0, false
	}
	whole, fraction := math.Modf(seconds)
	return windows.TickOf(time.Unix(int64(whole), int64(math.Round(fraction*1e6))*1000)), true
}

// decimalFraction turns the JSON array [exponent,mantissa] of two integers into a JSON number.
func decimalFraction(array []byte) (string, bool) {
	// No bignum has more than three digits for each byte. The limit keeps the work for nested tags
	// from growing with the size of their content.
	if array[0] != '[' || len(array) > 8*maxBignum {
		return "", false
	}
	exponent, mantissa, _ := bytes.Cut(array[1:len(array)-1], []byte(","))
	for _, part := range [][]byte{exponent, mantissa} {
		if len(part) == 0 || len(bytes.TrimLeft(part, "-0123456789")) > 0 {
			return "", false
		}
	}
	return string(mantissa) + "e" + string(exponent), true
}

// appendSimple appends an item of major type 7. NaN, the infinities, undefined and unassigned
// simple values are null (semantics 6.5).
func appendSimple(dst []byte, h cborHead) []byte {
	f := math.NaN()
	switch h.info {
	case infoFalse, infoTrue:
		return strconv.AppendBool(dst, h.info == infoTrue)
	case infoHalf:
		f = halfFloat(uint16(h.argument))
	case infoSingle:
		f = float64(math.Float32frombits(uint32(h.argument)))
	case infoDouble:
		f = math.Float64frombits(h.argument)
	}
	return appendFloatText(dst, f, 64)
}

// appendFloatText appends the shortest number that identifies a float with so many bits, or null for
// NaN and the infinities.
func appendFloatText(dst []byte, f float64, bits int) []byte {
	if math.IsNaN(f) || math.IsInf(f, 0) {
		return append(dst, "null"...)
	}
	// Most readings have few decimal places, and integer arithmetic gives the same text much faster.
	if size := math.Abs(f); bits == 64 && size >= 0.001 && size < 1e6 {
		if n := uint64(size*1000 + 0.5); float64(n)/1000 == size {
			return appendThousandths(dst, n, f < 0)
		}
	}
	from := len(dst)
	if dst = strconv.AppendFloat(dst, f, 'g', -1, bits); !bytes.ContainsAny(dst[from:], ".e") {
		dst = append(dst, ".0"...) // or the float would be read as a bigint
	}
	return dst
}

// appendThousandths appends n/1000 with one to three decimal places.
func appendThousandths(dst []byte, n uint64, negative bool) []byte {
	if negative {
		dst = append(dst, '-')
	}
	dst = append(strconv.AppendUint(dst, n/1000, 10), '.', byte('0'+n/100%10), byte('0'+n/10%10), byte('0'+n%10))
	switch {
	case n%100 == 0:
		return dst[:len(dst)-2]
	case n%10 == 0:
		return dst[:len(dst)-1]
	}
	return dst
}

// halfFloat returns the value of an IEEE 754 binary16, and NaN for an infinity.
func halfFloat(bits uint16) float64 {
	exponent, fraction := int(bits>>10&31), float64(bits&1023)
	f := math.Ldexp(1024+fraction, exponent-25)
	switch exponent {
	case 0:
		f = math.Ldexp(fraction, -24)
	case 31:
		return math.NaN()
	}
	if bits>>15 != 0 {
		return -f
	}
	return f
}
