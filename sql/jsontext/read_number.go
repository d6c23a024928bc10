package jsontext

import (
	"math"
	"math/bits"
	"strconv"
	"unsafe"

	"github.com/gemello/gemello/windows"
)

// skipNumber checks the number at i.
func (t *Reader) skipNumber(i int) int {
	data := t.Data
	if data[i] == '-' {
		i++
	}
	begin := i
	for n := 8; n == 8; i += n {
		n = leadingDigits(wordAt(data, i))
	}
	if i == begin {
		return t.Unexpected(i, "a digit")
	}
	if data[begin] == '0' && i > begin+1 {
		return t.Unexpected(begin+1, "a number without leading zeros")
	}
	if i < len(data) && data[i] == '.' {
		i++
		begin = i
		for n := 8; n == 8; i += n {
			n = leadingDigits(wordAt(data, i))
		}
		if i == begin {
			return t.Unexpected(i, "a digit")
		}
	}
	if i < len(data) && data[i]|0x20 == 'e' {
		i++
		if i < len(data) && (data[i] == '+' || data[i] == '-') {
			i++
		}
		begin = i
		for i < len(data) && data[i]-'0' <= 9 {
			i++
		}
		if i == begin {
			return t.Unexpected(i, "a digit")
		}
	}
	return i
}

// Pow10 has the powers of ten that are exact floats.
var Pow10 = [...]float64{1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11,
	1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18, 1e19, 1e20, 1e21, 1e22}

// Pow10Int has the powers of ten that fit into 64 bits.
var Pow10Int = [...]uint64{1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11,
	1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18, 1e19}

// number reads the number at i. Integers are read from their digits, never
// through a float; a fraction with a short significand is one exact division,
// a longer one is a division of integers, and the rest is left to strconv (semantics 6.2).
func (t *Reader) number(i int, v *windows.Value) int {
	data := t.Data
	begin := i
	negative := data[i] == '-'
	if negative {
		i++
	}
	var m uint64
	lead := i
	for k := 8; k == 8; i += k {
		w := wordAt(data, i)
		k = leadingDigits(w)
		m = m*Pow10Int[k] + ValueOfDigits(w, k)
	}
	n := i - lead // digits in m
	if n == 0 {
		return t.Unexpected(i, "a digit")
	}
	if data[lead] == '0' {
		if n > 1 {
			return t.Unexpected(lead+1, "a number without leading zeros")
		}
		n = 0
	}
	if i >= len(data) || data[i] != '.' && data[i]|0x20 != 'e' {
		if n < 19 || n == 19 && (m < 1<<63 || negative && m == 1<<63) {
			if negative {
				m = -m
			}
			*v = windows.BigintOf(int64(m))
			return i
		}
		t.Bigints++
		t.slowFloat(begin, i, v)
		return i
	}
	exp := 0
	if data[i] == '.' {
		i++
		first := i
		for k := 8; k == 8; i += k {
			w := wordAt(data, i)
			k = leadingDigits(w)
			m = m*Pow10Int[k] + ValueOfDigits(w, k)
		}
		n += i - first
		if i == first {
			return t.Unexpected(i, "a digit")
		}
		exp = first - i
	}
	if i < len(data) && data[i]|0x20 == 'e' {
		i++
		down := i < len(data) && data[i] == '-'
		if down || i < len(data) && data[i] == '+' {
			i++
		}
		first := i
		e := 0
		for i < len(data) && data[i]-'0' <= 9 {
			e = min(e*10+int(data[i]-'0'), 1<<20)
			i++
		}
		if i == first {
			return t.Unexpected(i, "a digit")
		}
		if down {
			e = -e
		}
		exp += e
	}
	// Up to 19 digits m did not wrap; below 2^53 it is an exact float, as are
	// the powers up to 10^22, so that one operation rounds once.
	var f float64
	switch short := n <= 19 && m < 1<<53; {
	case short && -22 <= exp && exp < 0:
		f = float64(int64(m)) / Pow10[-exp]
	case short && 0 <= exp && exp <= 22:
		f = float64(int64(m)) * Pow10[exp]
	case n <= 19 && -19 <= exp && exp <= 0:
		f = Quotient(m, Pow10Int[-exp])
	default:
		t.slowFloat(begin, i, v)
		return i
	}
	if negative {
		f = -f
	}
	*v = windows.FloatOf(f)
	return i
}

// Quotient returns the float nearest to a/b. Neither may be zero. The integer quotient has at least
// 62 bits, and its lowest bit is set if there is a remainder, so the conversion to 53 bits rounds as
// the exact quotient would.
func Quotient(a, b uint64) float64 {
	za, zb := bits.LeadingZeros64(a), bits.LeadingZeros64(b)
	a, b = a<<za, b<<zb
	q, rest := bits.Div64(a>>2, a<<62, b)
	return float64(int64(q|min(rest, 1))) * math.Float64frombits(uint64(1023-62+zb-za)<<52)
}

// leadingDigits returns how many digits the eight characters of w begin with. Unlike a loop over
// the characters, it has no branch that the processor could mispredict when the lengths of numbers vary.
func leadingDigits(w uint64) int { return bits.TrailingZeros64(NotDigit(w)) >> 3 }

// NotDigit marks the first character of w that is no digit, as NotPlain does.
func NotDigit(w uint64) uint64 { return ((w + (0x7f-'9')*ones) | (w - '0'*ones)) & highs }

// ValueOfDigits reads the first n characters of w, which are digits, by adding up
// neighbours: digits to pairs, pairs to fours, fours to the number.
func ValueOfDigits(w uint64, n int) uint64 {
	w = (w ^ '0'*ones) << uint(64-8*n)
	w = w*10 + w>>8
	return (w&0x000000ff000000ff*(100+1000000<<32) + w>>16&0x000000ff000000ff*(1+10000<<32)) >> 32
}

func (t *Reader) slowFloat(begin, end int, v *windows.Value) {
	f, _ := strconv.ParseFloat(unsafe.String(&t.Data[begin], end-begin), 64)
	if math.IsInf(f, 0) {
		t.Overflows++
		*v = windows.Value{}
		return
	}
	*v = windows.FloatOf(f)
}
