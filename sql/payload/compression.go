package payload

import (
	"bytes"
	"compress/flate"
	"compress/gzip"
	"compress/zlib"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/gemello/gemello/sql/pipeline"
)

// Compression names how a payload is compressed; "" means that it is not.
type Compression string

// The compressions. HTTP calls zlib "deflate", whereas .NET's DeflateStream writes raw deflate.
const (
	Gzip    Compression = "gzip"
	Zlib    Compression = "zlib"
	Deflate Compression = "deflate"
)

// Decompress returns a payload of the format without its compression, if it has any. The
// decompressed payload may have at most limit bytes.
func (f *Format) Decompress(value []byte, limit int) ([]byte, Compression, *Error) {
	return new(inflater).decompress(f, value, limit)
}

// inflater finds out from the bytes of a payload whether it is compressed, and decompresses it.
//
// # Steps
//
//  1. A payload that is plainly in its format is not compressed: text for JSON and CSV, and
//     well-formed maps or arrays for CBOR.
//  2. A payload with the header of gzip or zlib is compressed, and any fault in it is an error.
//  3. Raw deflate has no header, so the inflater tries it. The payload counts as compressed if
//     what comes out begins like the format, or exceeds the limit.
//
// Protobuf, and so Sparkplug, can begin like zlib or deflate, but never like gzip. So only gzip is
// detected for those formats. The format bytes, and Avro with a schema file, have no compression, because
// their payloads can begin with any bytes.
//
// The first byte can't decide: deflate turns a JSON object into bytes that begin like a CBOR map,
// and a byte order mark into bytes that begin with a brace. The content-encoding property can't
// decide either: topics have no such property, and devices often set it to utf-8 for the text
// inside the compression.
type inflater struct {
	// The result for the current payload, if done is set. With an error, out has the bytes that
	// were decompressed before the error.
	done        bool
	compression Compression
	out         []byte
	err         error

	total int // bytes of all payloads

	in      bytes.Reader
	gzip    *gzip.Reader
	zlib    io.Reader
	deflate io.Reader
}

var (
	errLimit    = errors.New("the decompressed payload exceeds the size limit")
	errTrailing = errors.New("other data follows the end of the stream")
)

// leastEvidence is how many bytes a broken stream of raw deflate must give before it is reported
// as one. Any binary data decompresses to a few bytes by chance.
const leastEvidence = 8

func (z *inflater) decompress(f *Format, value []byte, limit int) ([]byte, Compression, *Error) {
	if isPlain(f, value) {
		return value, "", nil
	}
	if !z.done {
		z.done, z.compression, z.out = true, compressionOf(value), z.out[:0]
		z.in.Reset(value)
		if z.err = z.inflate(limit); z.err == nil && !allZero(value[len(value)-z.in.Len():]) {
			z.err = errTrailing
		}
		z.in.Reset(nil)
		z.total += len(z.out)
	}
	switch {
	case errors.Is(z.err, errLimit):
		return nil, z.compression, &Error{TooLarge: true, Compression: true, Detail: fmt.Sprintf(
			"the %s payload decompresses to more than the limit of %d bytes; send the data in several messages", z.compression, limit)}
	case z.compression == Deflate && (!beginsAs(f, z.out) || z.err != nil && len(z.out) < leastEvidence):
		return value, "", nil
	case errors.Is(z.err, io.ErrUnexpectedEOF), errors.Is(z.err, io.EOF):
		return nil, z.compression, &Error{Compression: true, Detail: fmt.Sprintf(
			"the %s stream is truncated; close the compressor before you send its output, and send the whole stream in one message", z.compression)}
	case z.err != nil:
		return nil, z.compression, &Error{Compression: true, Detail: fmt.Sprintf("the %s stream is corrupt: %v", z.compression, z.err)}
	}
	return z.out, z.compression, nil
}

// isPlain reports whether a payload is certainly not compressed.
func isPlain(f *Format, b []byte) bool {
	switch {
	case f.kind.Opaque():
		return f.kind == pipeline.Bytes || f.avro != nil || compressionOf(b) != Gzip
	case f.kind == pipeline.CBOR:
		return isCBOR(b)
	}
	return isText(b, f.delimiter)
}

// compressionOf returns the compression whose header a payload has, or else Deflate.
func compressionOf(b []byte) Compression {
	const deflateMethod, largestWindow, presetDictionary = 8, 7, 0x20 // of RFC 1950
	switch {
	case len(b) < 2:
	case b[0] == 0x1f && b[1] == 0x8b:
		return Gzip
	case b[0]&15 == deflateMethod && b[0]>>4 <= largestWindow && b[1]&presetDictionary == 0 && (int(b[0])<<8|int(b[1]))%31 == 0:
		return Zlib
	}
	return Deflate
}

// beginsAs reports whether decompressed bytes begin like a payload of a format.
func beginsAs(f *Format, b []byte) bool {
	if f.kind == pipeline.CBOR {
		return beginsAsCBOR(b)
	}
	return isText(b, f.delimiter) || f.kind == pipeline.CSV && isUTF16(b)
}

// inflate decompresses the input. The readers are reused because each has about 40 KiB of state.
func (z *inflater) inflate(limit int) (err error) {
	switch z.compression {
	case Gzip:
		return z.inflateGzip(limit)
	case Zlib:
		if r, ok := z.zlib.(zlib.Resetter); ok {
			err = r.Reset(&z.in, nil)
		} else {
			z.zlib, err = zlib.NewReader(&z.in)
		}
		if err != nil {
			return err
		}
		return z.read(z.zlib, limit)
	}
	if r, ok := z.deflate.(flate.Resetter); !ok {
		z.deflate = flate.NewReader(&z.in)
	} else if err := r.Reset(&z.in, nil); err != nil {
		return err
	}
	return z.read(z.deflate, limit)
}

// inflateGzip reads the members of a gzip stream one by one, so that the zero bytes of a buffer
// that was sent whole are not taken for another member.
func (z *inflater) inflateGzip(limit int) error {
	if z.gzip == nil {
		z.gzip = new(gzip.Reader)
	}
	for {
		if err := z.gzip.Reset(&z.in); err != nil {
			return err
		}
		z.gzip.Multistream(false)
		if err := z.read(z.gzip, limit); err != nil {
			return err
		}
		var next [2]byte
		if n, _ := z.in.ReadAt(next[:], z.in.Size()-int64(z.in.Len())); compressionOf(next[:n]) != Gzip {
			return nil
		}
	}
}

// read appends a stream to the output, and stops as soon as the output exceeds the limit.
func (z *inflater) read(r io.Reader, limit int) error {
	for {
		if len(z.out) == cap(z.out) {
			z.out = slices.Grow(z.out, min(max(len(z.out), 1024), limit+1-len(z.out)))
		}
		n, err := r.Read(z.out[len(z.out):min(cap(z.out), limit+1)])
		switch z.out = z.out[:len(z.out)+n]; {
		case len(z.out) > limit:
			return errLimit
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		}
	}
}
