package binread

import "encoding/binary"

// Reader takes fields off the front of a record.
type Reader struct {
	rest   []byte
	failed bool
}

// New returns a reader of record.
func New(record []byte) Reader { return Reader{rest: record} }

// Len returns the number of unread bytes.
func (r *Reader) Len() int { return len(r.rest) }

// Fail marks the record as malformed, and drops its unread bytes.
func (r *Reader) Fail() { *r = Reader{failed: true} }

// Failed reports whether a read has failed or Fail was called.
func (r *Reader) Failed() bool { return r.failed }

// Done reports whether the whole record has been read without a failure.
func (r *Reader) Done() bool { return !r.failed && len(r.rest) == 0 }

// Take reads n bytes, which share memory with the record.
func (r *Reader) Take(n uint64) []byte {
	if n > uint64(len(r.rest)) {
		r.Fail()
		return nil
	}

	taken := r.rest[:n:n]
	r.rest = r.rest[n:]
	return taken
}

// Rest reads all remaining bytes, which share memory with the record.
func (r *Reader) Rest() []byte { return r.Take(uint64(len(r.rest))) }

// Byte reads one byte.
func (r *Reader) Byte() byte {
	if b := r.Take(1); b != nil {
		return b[0]
	}
	return 0
}

// Uvarint reads an unsigned varint.
func (r *Reader) Uvarint() uint64 {
	v, size := binary.Uvarint(r.rest)
	if size <= 0 {
		r.Fail()
		return 0
	}

	r.rest = r.rest[size:]
	return v
}

// UpTo reads an unsigned varint, and fails if it exceeds limit, which must not be negative.
func (r *Reader) UpTo(limit int64) int64 {
	v := r.Uvarint()
	if v > uint64(limit) {
		r.Fail()
		return 0
	}
	return int64(v)
}

// Varint reads a signed varint in zigzag encoding.
func (r *Reader) Varint() int64 {
	v := r.Uvarint()
	return int64(v>>1) ^ -int64(v&1)
}

// Bytes reads an unsigned varint and that many bytes, which share memory with the record.
func (r *Reader) Bytes() []byte { return r.Take(r.Uvarint()) }

// Text is like Bytes, but returns a string.
func (r *Reader) Text() string { return string(r.Bytes()) }
