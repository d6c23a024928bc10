package batch

import "fmt"

// Cursor walks over the records of batches, one at a time. The zero value is at the end.
type Cursor struct {
	Header        // of the batch
	block  []byte // what is left of its records
	left   int32
	cold   int  // bytes at the end of block that warm has not read
	warmed byte // keeps the compiler from omitting those reads
}

// Begin goes to the first record of b, which is one whole batch. A compressed block is
// decompressed to at most limit bytes, which are valid until the unpacker's next use.
func (c *Cursor) Begin(b []byte, limit int, u *Unpacker) (err error) {
	*c = Cursor{}
	h, err := Peek(b)
	if err != nil {
		return err
	}
	block := b[HeaderBytes:h.Size()]
	if h.Codec() != None {
		if block, err = u.decompress(h.Codec(), block, limit); err != nil {
			return err
		}
	}
	c.BeginBlock(h, block)
	return nil
}

// BeginBlock goes to the first record of a batch whose block the caller has decompressed.
func (c *Cursor) BeginBlock(h Header, block []byte) {
	*c = Cursor{Header: h, block: block, left: h.Count, cold: len(block)}
}

// warm reads the next records into the processor's cache. These reads wait for memory together. Next
// would wait for each record in turn, because only a record's length tells where the next begins.
func (c *Cursor) warm() {
	const ahead, cacheLine = 8 << 10, 64
	b, sum := c.block[:min(ahead, len(c.block))], byte(0)
	for i := 0; i < len(b); i += cacheLine {
		sum += b[i]
	}
	c.cold, c.warmed = len(c.block)-len(b), sum
}

// Next decodes the next record into r and appends its headers to dst; ok is false after the last one.
// Raw and Headers of the record are not set. Names of headers are what name makes of their
// bytes. What a header is called in Go is the caller's choice, so that none has to be copied.
func Next[H ~struct {
	Key   string
	Value []byte
}](c *Cursor, r *Record, dst []H, name func([]byte) string) (headers []H, ok bool, err error) {
	if c.left == 0 {
		if len(c.block) != 0 {
			return dst, false, fmt.Errorf("%w: %d unexpected bytes after the last record", ErrRecords, len(c.block))
		}
		return dst, false, nil
	}
	if len(c.block) <= c.cold {
		c.warm()
	}
	size, at := varintAt(c.block, 0)
	if size < 0 || size > int64(len(c.block)-at) {
		return dst, false, fmt.Errorf("%w: a record has an invalid length", ErrRecords)
	}
	b := c.block[:at+int(size)]
	ts, at := varintAt(b, at+1) // after the attributes, which are unused
	delta, at := varintAt(b, at)
	size, at = varintAt(b, at)
	r.Key, at = bytesAt(b, at, size)
	size, at = varintAt(b, at)
	r.Value, at = bytesAt(b, at, size)
	count, at := varintAt(b, at)
	for ; count > 0 && at < len(b); count-- {
		var key, value []byte
		size, at = varintAt(b, at)
		if key, at = bytesAt(b, at, size); key == nil {
			break // a header's key may not be null
		}
		size, at = varintAt(b, at)
		value, at = bytesAt(b, at, size)
		dst = append(dst, H{name(key), value})
	}
	if at != len(b) || count != 0 || delta < 0 || delta > int64(c.LastDelta) {
		return dst, false, fmt.Errorf("%w: cannot decode the fields of a record", ErrRecords)
	}
	r.Offset, r.Timestamp = c.Base+delta, c.FirstTimestamp+ts
	if c.Attributes&appendTimeBit != 0 {
		r.Timestamp = c.MaxTimestamp
	}
	c.block = c.block[len(b):]
	c.left--
	return dst, true, nil
}

// varintAt returns the varint at b[at:] and the position after it. After a fault, that position is
// beyond the end of b, so all later reads fail too. Unlike the methods of parser, varintAt and
// bytesAt are inlined and keep their state in registers.
func varintAt(b []byte, at int) (v int64, next int) {
	var u uint64
	for shift := uint(0); uint(at) < uint(len(b)) && (shift < 63 || b[at] < 2); shift += 7 {
		c := b[at]
		at++
		if u |= uint64(c&0x7f) << (shift & 63); c < 0x80 {
			return int64(u>>1) ^ -int64(u&1), at
		}
	}
	return 0, len(b) + 1
}

// bytesAt returns a field of a size, nil for the size -1, and the position after the field.
func bytesAt(b []byte, at int, size int64) (field []byte, next int) {
	switch {
	case size == -1:
		return nil, at
	case size < 0 || size > int64(len(b)-at):
		return nil, len(b) + 1
	}
	next = at + int(size)
	return b[at:next:next], next
}
