package payload

import (
	"bytes"
	"fmt"

	"github.com/gemello/gemello/sql/pipeline"
)

// A compressed payload may hold BaseValues values, and ValuesPerByte more for each of its bytes.
//
// The work for a payload grows with the number of its values, and a kilobyte of deflate can hold a
// million of them. That is several times as many as the largest uncompressed message of a device.
// A limit on the ratio of the sizes would not do: long names and strings compress just as well, but
// are cheap to read. Real batches stay below this limit, because a time or a counter that changes
// with each event takes at least one compressed byte.
const (
	BaseValues    = 50_000
	ValuesPerByte = 32
)

// checkExpansion rejects decompressed data that has too many values for its compressed size.
func checkExpansion(f *Format, data []byte, c Compression, size int) *Error {
	limit := BaseValues + ValuesPerByte*size
	if len(data) <= limit || countValues(f, data) <= limit {
		return nil
	}
	return &Error{TooLarge: true, Detail: fmt.Sprintf(
		"the %s payload of %d bytes decompresses to more than the limit of %d values for that size; send the data in several messages", c, size, limit)}
}

// countValues returns about how many values a payload has. For text it counts the separators, also
// those inside strings, which is much faster than parsing the text.
func countValues(f *Format, data []byte) int {
	count := func(r rune) int { return bytes.Count(data, []byte(string(r))) }
	switch f.kind {
	case pipeline.CBOR:
		values, _ := walkCBOR(data)
		return values
	case pipeline.Protobuf, pipeline.Sparkplug, pipeline.Avro:
		return len(data) / 2 // a value with its tag has at least two bytes
	case pipeline.Influx:
		return count('=') + count('\n')
	case pipeline.CSV:
		if isUTF16(data) {
			data = fromUTF16(data)
		}
		return count(f.delimiter) + max(count('\n'), count('\r'))
	}
	return count(',') + count('{') + count('[')
}
