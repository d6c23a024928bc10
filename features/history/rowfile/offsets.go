package rowfile

import (
	"encoding/base64"
	"encoding/binary"
)

// Offsets has the lowest offset of each partition in a file. It is the base64 of one varint for each partition, which
// is 0 if the file has no row of that partition, and otherwise the offset plus 1. Unlike a slice, it can be compared.
type Offsets string

// AnyBefore reports whether one of the offsets lies before the start of its partition.
func (o Offsets) AnyBefore(starts []int64) bool {
	var room [64]byte
	rest, _ := base64.RawStdEncoding.AppendDecode(room[:0], []byte(o)) // the manifest has a checksum

	for _, start := range starts {
		number, size := binary.Uvarint(rest)
		if size <= 0 {
			break
		}
		if number > 0 && int64(number-1) < start {
			return true
		}
		rest = rest[size:]
	}
	return false
}

// lowestOffsets collects the numbers of an [Offsets].
type lowestOffsets []uint64

func (l *lowestOffsets) add(partition int32, offset int64) {
	if partition < 0 { // no log has such a row
		return
	}
	if missing := int(partition) + 1 - len(*l); missing > 0 {
		*l = append(*l, make([]uint64, missing)...)
	}

	if lowest := &(*l)[partition]; *lowest == 0 || uint64(offset) < *lowest {
		*lowest = uint64(offset) + 1
	}
}

func (l *lowestOffsets) encode() Offsets {
	var packed []byte
	for _, number := range *l {
		packed = binary.AppendUvarint(packed, number)
	}
	return Offsets(base64.RawStdEncoding.EncodeToString(packed))
}
