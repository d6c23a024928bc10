package rowstore

import (
	"encoding/binary"
	"math/bits"
)

// The varints of rows are those of encoding/binary. That package loops over the bytes, and the
// processor mispredicts the end of each loop. These functions handle up to eight bytes as one word.

// continued has the bit of each byte that says that another byte follows.
const continued = 0x8080808080808080

func appendUvarint(dst []byte, n uint64) []byte {
	if n < 0x80 {
		return append(dst, byte(n))
	}
	return appendLongUvarint(dst, n)
}

func appendLongUvarint(dst []byte, n uint64) []byte {
	if n >= 1<<56 {
		return binary.AppendUvarint(dst, n)
	}
	n = n&0x000000000fffffff | n&0x00fffffff0000000<<4
	n = n&0x00003fff00003fff | n&0x0fffc0000fffc000<<2
	n = n&0x007f007f007f007f | n&0x3f803f803f803f80<<1
	last := (bits.Len64(n|1) - 1) & 56 // the lowest bit of the last byte
	return binary.LittleEndian.AppendUint64(dst, n|continued&(1<<last-1))[:len(dst)+last>>3+1]
}

// uvarintOfWord returns the varint in the low bytes of w and its size, which is 9 if w is too short.
func uvarintOfWord(w uint64) (n uint64, size int) {
	ends := ^w & continued
	w &= ends ^ (ends - 1)
	w = w&0x007f007f007f007f | w&0x7f007f007f007f00>>1
	w = w&0x00003fff00003fff | w&0x3fff00003fff0000>>2
	return w&0x0fffffff | w>>32<<28, bits.TrailingZeros64(ends)>>3 + 1
}
