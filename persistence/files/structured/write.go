package structured

import (
	"encoding/binary"
	"io"
	"math"
)

// usualSegmentSize is the segment size that Azure and its SDKs use.
const usualSegmentSize = 4 << 20

// layout returns the size and number of the segments for size bytes of content. Segments grow
// when their number would not fit into the header. Empty content has one empty segment, because
// the SDKs cannot read a message without segments.
func layout(size int64) (segmentSize, segments int64) {
	segmentSize = max(usualSegmentSize, size/math.MaxUint16+1)
	return segmentSize, max(1, (size+segmentSize-1)/segmentSize)
}

// MessageSize returns the size of the message that [Write] produces for size bytes of content.
func MessageSize(size int64) int64 {
	_, segments := layout(size)
	return size + overhead(segments)
}

// Write reads size bytes of content and writes them to w as a structured message. It returns the
// number of content bytes that it wrote.
func Write(w io.Writer, content io.Reader, size int64) (written int64, err error) {
	le := binary.LittleEndian
	segmentSize, segments := layout(size)
	// The framing collects everything between the content of two segments.
	framing := le.AppendUint64([]byte{version}, uint64(MessageSize(size)))
	framing = le.AppendUint16(le.AppendUint16(framing, flagCRC64), uint16(segments))
	segmentSum, messageSum := NewCRC64(), NewCRC64()
	summed := io.MultiWriter(w, segmentSum, messageSum)
	for i := range segments {
		next := min(segmentSize, size-written)
		framing = le.AppendUint64(le.AppendUint16(framing, uint16(i+1)), uint64(next))
		if _, err := w.Write(framing); err != nil {
			return written, err
		}
		n, err := io.CopyN(summed, content, next)
		written += n
		if err != nil {
			return written, err
		}
		framing = le.AppendUint64(framing[:0], segmentSum.Sum64())
		segmentSum.Reset()
	}
	_, err = w.Write(le.AppendUint64(framing, messageSum.Sum64()))
	return written, err
}
