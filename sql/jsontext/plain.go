package jsontext

import (
	"encoding/binary"
	"math/bits"
)

const (
	ones  = 0x0101010101010101
	highs = 0x8080808080808080
)

// wordAt returns the eight bytes from data[i] on, the first in the lowest bits. Bytes beyond the end
// of data are zero.
func wordAt(data []byte, i int) (w uint64) {
	last := len(data) - 8
	if i <= last {
		return binary.LittleEndian.Uint64(data[i : i+8])
	}
	if last >= 0 {
		return binary.LittleEndian.Uint64(data[last:]) >> uint(8*(i-last))
	}
	for k, c := range data {
		w |= uint64(c) << uint(8*k)
	}
	return w >> uint(8*i)
}

// NotPlain marks the first byte of w that is not plain, by the highest bit of that byte. Later bytes
// may be marked wrongly. A plain byte needs no attention inside a string: it is ASCII, and neither
// a control character, a quote nor a backslash.
func NotPlain(w uint64) uint64 {
	return (((w ^ '"'*ones) - ones) | ((w ^ '\\'*ones) - ones) | (w - ' '*ones) | w) & highs
}

// plainPrefixPortable returns how many plain bytes b begins with.
func plainPrefixPortable(b []byte) int {
	for i := 0; ; i += 8 {
		if m := NotPlain(wordAt(b, i)); m != 0 {
			return i + bits.TrailingZeros64(m)>>3
		}
	}
}
