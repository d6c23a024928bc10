package batch

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// Codec is the compression of a batch's records.
type Codec int8

// Codecs of message format v2.
const (
	None Codec = iota
	Gzip
	Snappy
	LZ4
	Zstd
)

func (c Codec) String() string {
	switch c {
	case None:
		return "none"
	case Gzip:
		return "gzip"
	case Snappy:
		return "snappy"
	case LZ4:
		return "lz4"
	case Zstd:
		return "zstd"
	}
	return fmt.Sprintf("codec %d", int8(c))
}

const (
	// maxWindow bounds the memory of a zstd decoder; the levels that clients use
	// need 8 MiB at most.
	maxWindow = 32 << 20
	// maxChunk bounds a block of the xerial framing, which Java writes with 32 KiB.
	maxChunk = 32 << 20
	// snappyRatio is more than the format can compress: three bytes of a copy give
	// at most 64.
	snappyRatio = 33
)

// decompress returns the records of a compressed block, which may not have more
// than limit bytes. They are valid until the next call.
func (u *Unpacker) decompress(c Codec, block []byte, limit int) ([]byte, error) {
	if c == Snappy && !framedSnappy(block) {
		n, err := snappyLength(block)
		if err == nil && n <= limit {
			u.block.Reset()
			u.block.Grow(n)
			// In one go: it is what this log itself writes.
			records, err := s2.Decode(u.block.AvailableBuffer()[:n], block)
			if err != nil {
				return nil, fmt.Errorf("%w: cannot decompress the %s data: %w", ErrRecords, c, err)
			}
			return records, nil
		}
	}
	r, done, err := open(c, block)
	if err != nil {
		return nil, err
	}
	defer done()
	out := &u.block
	out.Reset()
	out.Grow(min(4*len(block), limit))
	if _, err := io.Copy(out, io.LimitReader(r, int64(limit)+1)); err != nil {
		return nil, fmt.Errorf("%w: cannot decompress the %s data: %w", ErrRecords, c, err)
	}
	if out.Len() > limit {
		return nil, fmt.Errorf("the record batch has more than %d bytes when decompressed%.0w", limit, ErrTooLarge)
	}
	return out.Bytes(), nil
}

// open returns a reader of the decompressed block, whose memory does not depend
// on what comes out of it. done is to be called when it is not needed any more.
func open(c Codec, block []byte) (r io.Reader, done func(), err error) {
	done = func() {}
	switch c {
	case None:
		return bytes.NewReader(block), done, nil
	case Gzip:
		z, err := gzip.NewReader(bytes.NewReader(block))
		if err != nil {
			return nil, nil, fmt.Errorf("%w: cannot decompress the gzip data: %w", ErrRecords, err)
		}
		return z, done, nil
	case Snappy:
		return &snappyReader{src: block}, done, nil
	case LZ4:
		return lz4.NewReader(bytes.NewReader(block)), done, nil
	case Zstd:
		z, err := zstd.NewReader(bytes.NewReader(block), zstd.WithDecoderConcurrency(1),
			zstd.WithDecoderLowmem(true), zstd.WithDecoderMaxWindow(maxWindow))
		if err != nil {
			return nil, nil, fmt.Errorf("%w: cannot decompress the zstd data: %w", ErrRecords, err)
		}
		return z, z.Close, nil
	}
	return nil, nil, fmt.Errorf("%w: unsupported compression type: %s", ErrRecords, c)
}

var xerialMagic = []byte{130, 'S', 'N', 'A', 'P', 'P', 'Y', 0}

var errSnappy = errors.New("the snappy-compressed data is damaged")

// snappyReader decodes a bare snappy block or the chunks of the xerial framing
// that Java clients write.
type snappyReader struct {
	src     []byte
	out     []byte // decoded and not yet read
	buf     []byte
	started bool
	framed  bool
}

func (s *snappyReader) Read(p []byte) (int, error) {
	for len(s.out) == 0 {
		if err := s.next(); err != nil {
			return 0, err
		}
	}
	n := copy(p, s.out)
	s.out = s.out[n:]
	return n, nil
}

func (s *snappyReader) next() error {
	if !s.started {
		s.started = true
		if framedSnappy(s.src) {
			s.framed = true
			s.src = s.src[16:] // magic, version, compatible version
		} else {
			block := s.src
			s.src = nil
			return s.decode(block)
		}
	}
	if len(s.src) == 0 {
		return io.EOF
	}
	if len(s.src) < 4 {
		return errSnappy
	}
	n := binary.BigEndian.Uint32(s.src)
	if uint64(n) > uint64(len(s.src)-4) {
		return errSnappy
	}
	block := s.src[4 : 4+n]
	s.src = s.src[4+n:]
	return s.decode(block)
}

func (s *snappyReader) decode(block []byte) error {
	if _, err := snappyLength(block); err != nil {
		return err
	}
	var err error
	s.buf, err = snappy.Decode(s.buf[:cap(s.buf)], block)
	s.out = s.buf
	return err
}

// snappyLength is how long a block becomes, if it can be true.
func snappyLength(block []byte) (int, error) {
	n, err := snappy.DecodedLen(block)
	if err == nil && (n > snappyRatio*len(block) || n > maxChunk) {
		err = errSnappy
	}
	return n, err
}

// framedSnappy reports whether a block has the framing that Java clients write.
func framedSnappy(block []byte) bool {
	return len(block) >= 16 && bytes.Equal(block[:8], xerialMagic)
}

// resetWriter is what the writers of all streamed codecs are.
type resetWriter interface {
	io.WriteCloser
	Reset(io.Writer)
}

// newWriter returns a writer of a codec; nil for those that have none.
func newWriter(c Codec) resetWriter {
	switch c {
	case Gzip:
		return gzip.NewWriter(nil)
	case LZ4:
		w := lz4.NewWriter(nil)
		// The default takes 4 MiB, and sums up what the batch's checksum covers. Neither
		// option can fail before the first write.
		_ = w.Apply(lz4.BlockSizeOption(lz4.Block256Kb), lz4.ChecksumOption(false))
		return w
	case Zstd:
		// These options can't be refused.
		z, _ := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithLowerEncoderMem(true))
		return z
	}
	return nil
}

// Compress is the reverse of decompress. Snappy is written as one bare block.
func Compress(c Codec, records []byte) ([]byte, error) { return new(Unpacker).Compress(c, records) }

// Compress is as the function Compress, with memory that is used again: some writers take
// megabytes. What it returns is valid until the next call.
func (u *Unpacker) Compress(c Codec, records []byte) ([]byte, error) {
	switch c {
	case None:
		return records, nil
	case Snappy:
		// Twice as fast as what package snappy does, for a few percent of size.
		u.packed = s2.EncodeSnappy(u.packed[:cap(u.packed)], records)
		return u.packed, nil
	}
	w := u.writers[c]
	if w == nil {
		if w = newWriter(c); w == nil {
			return nil, fmt.Errorf("%w: unsupported compression type: %s", ErrRecords, c)
		}
		if u.writers == nil {
			u.writers = make(map[Codec]resetWriter)
		}
		u.writers[c] = w
	}
	out := bytes.NewBuffer(u.packed[:0])
	w.Reset(out)
	if _, err := w.Write(records); err != nil {
		return nil, fmt.Errorf("cannot compress the records with %s: %w", c, err)
	}
	if err := w.Close(); err != nil {
		return nil, fmt.Errorf("cannot compress the records with %s: %w", c, err)
	}
	u.packed = out.Bytes()
	return u.packed, nil
}
