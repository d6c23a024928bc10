package codec

import (
	"fmt"
	"io"
)

// HeaderSize is that of a frame's header; MinMaxFrame is the largest frame that
// every peer has to take.
const (
	HeaderSize  = 8
	MinMaxFrame = 512
)

// The types of frames.
const (
	FrameAMQP = 0
	FrameSASL = 1
)

// Header begins each frame. Size is that of the whole frame, Offset that of the
// header with what extends it.
type Header struct {
	Size    uint32
	Offset  int
	Type    byte
	Channel uint16
}

// ReadHeader reads the header from its eight bytes.
func ReadHeader(b [HeaderSize]byte) (Header, error) {
	h := Header{Size: be.Uint32(b[:]), Offset: 4 * int(b[4]), Type: b[5], Channel: be.Uint16(b[6:])}
	if h.Offset < HeaderSize || uint64(h.Size) < uint64(h.Offset) {
		return h, fmt.Errorf("%w: a frame of %d bytes has the invalid body offset %d", ErrMalformed, h.Size, h.Offset)
	}
	return h, nil
}

// ReadFrame reads a frame and its body, nil if it has none. It is for clients: it takes frames of any
// size.
func ReadFrame(r io.Reader) (Body, error) {
	var head [HeaderSize]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return nil, err
	}
	h, err := ReadHeader(head)
	if err != nil || h.Size == HeaderSize {
		return nil, err
	}
	b := make([]byte, h.Size-HeaderSize)
	if _, err := io.ReadFull(r, b); err != nil {
		return nil, err
	}
	return ReadBody(b[h.Offset-HeaderSize:])
}

// BeginFrame writes a header whose size EndFrame puts in; at is where the frame
// begins.
func BeginFrame(b []byte, kind byte, channel uint16) (after []byte, at int) {
	return append(b, 0, 0, 0, 0, 2, kind, byte(channel>>8), byte(channel)), len(b)
}

// EndFrame puts the size of the frame that begins at `at` into its header.
func EndFrame(b []byte, at int) []byte {
	be.PutUint32(b[at:], uint32(len(b)-at))
	return b
}
