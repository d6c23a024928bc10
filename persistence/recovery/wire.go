package recovery

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"github.com/gemello/gemello/persistence/eventlog"
)

// The durable formats share four shapes: a byte; u, an unsigned LEB128 varint;
// s, a zigzag varint; str, a u length and that many bytes. A record begins with
// its version and ends with the CRC-32C of all before, big-endian. Only the
// shortest varints are accepted, so that equal values have equal bytes.

const crcSize = 4

func crc(b []byte) uint32 { return crc32.Checksum(b, crc32.MakeTable(crc32.Castagnoli)) }

func appendStr(b []byte, s string) []byte {
	b = binary.AppendUvarint(b, uint64(len(s)))
	return append(b, s...)
}

// seal appends the checksum of b from start on.
func seal(b []byte, start int) []byte {
	return binary.BigEndian.AppendUint32(b, crc(b[start:]))
}

// decoder reads a record from front to back. After the first error all reads
// return zeros; callers look at err once, before they act on what they read.
type decoder struct {
	what string
	all  []byte
	b    []byte
	err  error
}

// newDecoder checks version, up to the newest, and checksum of a record.
func newDecoder(what string, newest byte, b []byte) *decoder {
	w := &decoder{what: what, all: b, b: b}
	if len(b) < 1+crcSize {
		w.fail("the record is too short (%d bytes)", len(b))
		return w
	}
	if b[0] == 0 || b[0] > newest {
		w.fail("format version %d was written by a newer release; this release reads versions up to %d", b[0], newest)
		return w
	}
	body := b[:len(b)-crcSize]
	if got, want := crc(body), binary.BigEndian.Uint32(b[len(body):]); got != want {
		w.fail("the record's checksum is %08x, but should be %08x", got, want)
		return w
	}
	w.b = body[1:]
	return w
}

func (d *decoder) fail(format string, args ...any) {
	if d.err == nil {
		d.err = fmt.Errorf("cannot decode a %s at byte %d: %s: %w", d.what, len(d.all)-len(d.b), fmt.Sprintf(format, args...), eventlog.ErrCorrupt)
		d.b = nil
	}
}

// end returns the first error; bytes that are left are one.
func (d *decoder) end() error {
	if d.err == nil && len(d.b) > 0 {
		d.fail("%d unexpected bytes at the end of the record", len(d.b))
	}
	return d.err
}

func (d *decoder) byte() byte {
	if len(d.b) == 0 {
		d.fail("the record is truncated")
		return 0
	}
	v := d.b[0]
	d.b = d.b[1:]
	return v
}

func (d *decoder) uvarint() uint64 {
	v, n := binary.Uvarint(d.b)
	if n <= 0 || n > 1 && d.b[n-1] == 0 {
		d.fail("the record contains an invalid variable-length integer")
		return 0
	}
	d.b = d.b[n:]
	return v
}

func (d *decoder) varint() int64 {
	v := d.uvarint()
	return int64(v>>1) ^ -int64(v&1)
}

// take returns the next n bytes, shared with the record.
func (d *decoder) take(n uint64) []byte {
	if n > uint64(len(d.b)) {
		d.fail("a field's declared length %d exceeds the size of the record", n)
		return nil
	}
	v := d.b[:n:n]
	d.b = d.b[n:]
	return v
}

func (d *decoder) str() string { return string(d.take(d.uvarint())) }

// count reads the number of things that take at least size bytes each, so that
// a wrong number can't make the reader reserve memory that the record does not
// justify.
func (d *decoder) count(size int) int {
	n := d.uvarint()
	if n > uint64(len(d.b)/size) {
		d.fail("the item count %d exceeds the size of the record", n)
		return 0
	}
	return int(n)
}

// flags reads a byte of which only the bits in known may be set.
func (d *decoder) flags(known byte) byte {
	v := d.byte()
	if v&^known != 0 {
		d.fail("the record has unknown flags %08b", v)
	}
	return v
}
