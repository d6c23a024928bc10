package payload

import "bytes"

// bytesPerValue is how many decompressed bytes count as one value at most, so that a long string is
// not free.
const bytesPerValue = 32

// A Gauge estimates the work that a compressed payload causes, for callers that do not know the
// payload's format. The zero value is ready for use, by one goroutine at a time.
type Gauge struct{ inflater inflater }

// Expands reports whether Values may be above 0 for a payload. It decompresses only the beginning.
func (g *Gauge) Expands(value []byte) bool {
	limit := min(len(value), 1024)
	return len(g.inflate(value, limit)) > limit
}

// Values returns about how many values a compressed payload holds. A corrupt or oversized stream
// counts as far as a pipeline would decompress it. The result is 0 for a payload that is not
// compressed, or that decompression makes no larger.
func (g *Gauge) Values(value []byte) int {
	data := g.inflate(value, MaxDecompressed)
	if len(data) <= len(value) {
		return 0
	}
	values, isCBOR := walkCBOR(data)
	if !isCBOR {
		for _, separator := range []byte(",;\t\r\n{[") {
			values += bytes.Count(data, []byte{separator})
		}
	}
	return max(values, len(data)/bytesPerValue)
}

// inflate returns what a payload decompresses to, up to the first fault or one byte beyond a limit.
func (g *Gauge) inflate(value []byte, limit int) []byte {
	z := &g.inflater
	z.done, z.out = false, z.out[:0]
	_, _, _ = z.decompress(&Format{}, value, limit) // the pipelines report faults
	return z.out
}
