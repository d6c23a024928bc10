package structured

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"
)

var (
	// ErrFormat means that a message is malformed or contradicts the announced sizes.
	ErrFormat = errors.New("the structured message body is invalid")
	// ErrChecksum means that the content of a message does not match one of its checksums.
	ErrChecksum = errors.New("the content of the structured message body does not match its CRC64; upload the data again")
)

// Reader returns the content of a structured message.
//
// A checksum follows the bytes that it covers, so the Reader returns content before it has
// verified that content. The content is valid only once Read has returned [io.EOF]. The Reader
// never returns more than the announced content size, and returns io.EOF only after exactly that
// many bytes.
type Reader struct {
	message     io.Reader
	contentLeft int64 // announced content that belongs to later segments
	segmentLeft int64 // unread content of the current segment
	segment     uint16
	segments    uint16
	segmentSum  hash.Hash64
	messageSum  hash.Hash64
	err         error // returned by every further Read
}

// NewReader reads the header of a message and checks it against the sizes that the sender
// announced for the whole message and for its content.
func NewReader(message io.Reader, messageSize, contentSize int64) (*Reader, error) {
	if contentSize < 0 || contentSize > messageSize || messageSize < overhead(0) {
		return nil, fmt.Errorf("a structured message of %d bytes cannot have %d bytes of content%.0w", messageSize, contentSize, ErrFormat)
	}
	r := &Reader{message: message, contentLeft: contentSize, segmentSum: NewCRC64(), messageSum: NewCRC64()}
	var header [headerSize]byte
	if err := r.readFull(header[:]); err != nil {
		return nil, err
	}
	size, flags := binary.LittleEndian.Uint64(header[1:]), binary.LittleEndian.Uint16(header[9:])
	r.segments = binary.LittleEndian.Uint16(header[11:])
	switch {
	case header[0] != version:
		return nil, fmt.Errorf("the structured message's version is %d, but only version %d is supported%.0w", header[0], version, ErrFormat)
	case flags != flagCRC64:
		return nil, fmt.Errorf("the structured message's flags are %d, but must be %d (CRC64)%.0w", flags, flagCRC64, ErrFormat)
	case size != uint64(messageSize):
		return nil, fmt.Errorf("the structured message's header states %d bytes, but the body has %d%.0w", size, messageSize, ErrFormat)
	case messageSize-contentSize != overhead(int64(r.segments)):
		return nil, fmt.Errorf("a structured message of %d bytes in %d segments cannot have %d bytes of content%.0w", messageSize, r.segments, contentSize, ErrFormat)
	}
	return r, nil
}

// Read implements [io.Reader]. A message that is cut off results in [io.ErrUnexpectedEOF].
func (r *Reader) Read(p []byte) (int, error) {
	for r.err == nil && r.segmentLeft == 0 {
		r.err = r.nextSegment()
	}
	if r.err != nil {
		return 0, r.err
	}
	n, err := r.message.Read(p[:min(int64(len(p)), r.segmentLeft)])
	r.segmentLeft -= int64(n)
	r.segmentSum.Write(p[:n])
	r.messageSum.Write(p[:n])
	r.err = unexpectedEOF(err)
	return n, r.err
}

// nextSegment verifies the segment that was just read, and reads the header of the next segment.
// After the last segment, it verifies the trailer and returns io.EOF.
func (r *Reader) nextSegment() error {
	if r.segment > 0 {
		if err := r.verify(r.segmentSum); err != nil {
			return fmt.Errorf("segment %d: %w", r.segment, err)
		}
		r.segmentSum.Reset()
	}
	if r.segment == r.segments {
		if r.contentLeft > 0 {
			return fmt.Errorf("the structured message's segments are %d bytes shorter than the declared content length%.0w", r.contentLeft, ErrFormat)
		}
		if err := r.verify(r.messageSum); err != nil {
			return err
		}
		return io.EOF
	}
	r.segment++
	var header [segmentHeaderSize]byte
	if err := r.readFull(header[:]); err != nil {
		return err
	}
	number, size := binary.LittleEndian.Uint16(header[:]), binary.LittleEndian.Uint64(header[2:])
	if number != r.segment {
		return fmt.Errorf("expected segment %d of the structured message, but found segment %d%.0w", r.segment, number, ErrFormat)
	}
	if size > uint64(r.contentLeft) {
		return fmt.Errorf("%w: segment %d states %d bytes, but only %d bytes of content are left", ErrFormat, r.segment, size, r.contentLeft)
	}
	r.segmentLeft = int64(size)
	r.contentLeft -= r.segmentLeft
	return nil
}

// verify reads a checksum from the message and compares it with the computed checksum.
func (r *Reader) verify(computed hash.Hash64) error {
	var sum [checksumSize]byte
	if err := r.readFull(sum[:]); err != nil {
		return err
	}
	if binary.LittleEndian.Uint64(sum[:]) != computed.Sum64() {
		return ErrChecksum
	}
	return nil
}

func (r *Reader) readFull(p []byte) error {
	_, err := io.ReadFull(r.message, p)
	return unexpectedEOF(err)
}

// unexpectedEOF keeps the end of the input from looking like the end of a verified message.
func unexpectedEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}
