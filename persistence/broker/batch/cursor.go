package batch

import (
	"encoding/binary"
	"fmt"
)

// Cursor walks over the records of batches, one at a time. The zero value is at the end.
type Cursor struct {
	Header        // of the batch
	block  []byte // what is left of its records
	left   int32
}

// Begin goes to the first record of b, which is one whole batch. A compressed block is
// decompressed to at most limit bytes, into memory of its own.
func (c *Cursor) Begin(b []byte, limit int) (err error) {
	*c = Cursor{}
	h, err := Peek(b)
	if err != nil {
		return err
	}
	block := b[HeaderBytes:h.Size()]
	if h.Codec() != None {
		if block, err = new(Unpacker).decompress(h.Codec(), block, limit); err != nil {
			return err
		}
	}
	*c = Cursor{h, block, h.Count}
	return nil
}

// Next decodes the next record and appends its headers to dst; ok is false after the last one.
// Raw and Headers of the record are not set. Names of headers are what name makes of their
// bytes. What a header is called in Go is the caller's choice, so that none has to be copied.
func Next[H ~struct {
	Key   string
	Value []byte
}](c *Cursor, dst []H, name func([]byte) string) (r Record, headers []H, ok bool, err error) {
	if c.left == 0 {
		if len(c.block) != 0 {
			return r, dst, false, fmt.Errorf("%w: %d unexpected bytes after the last record", ErrRecords, len(c.block))
		}
		return r, dst, false, nil
	}
	size, n := binary.Varint(c.block)
	if n <= 0 || size < 0 || size > int64(len(c.block)-n) {
		return r, dst, false, fmt.Errorf("%w: a record has an invalid length", ErrRecords)
	}
	end := n + int(size)
	p := parser{b: c.block[n:end]}
	p.skip(1) // attributes, unused
	ts := p.varint()
	delta := p.varint()
	r.Key = p.bytes()
	r.Value = p.bytes()
	for range p.count() {
		key := p.bytes()
		if key == nil {
			p.bad = true // a header's key may not be null
		}
		dst = append(dst, H{name(key), p.bytes()})
	}
	if p.bad || len(p.b) != 0 || delta < 0 || delta > int64(c.LastDelta) {
		return r, dst, false, fmt.Errorf("%w: cannot decode the fields of a record", ErrRecords)
	}
	r.Offset, r.Timestamp = c.Base+delta, c.timeOf(ts)
	c.block = c.block[end:]
	c.left--
	return r, dst, true, nil
}
