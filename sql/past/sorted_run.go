package past

import (
	"encoding/binary"
	"errors"

	"github.com/klauspost/compress/s2"
)

// blockBytes is the size at which a block is full, before it is compressed.
const blockBytes = 32 << 10

var errScratch = errors.New("the query's temporary file is damaged; check the node's disk")

// sortedRun is a sequence of entries in the order of their keys, which can be read once. An entry is a key
// and a value, each after its length. Entries are packed into compressed blocks.
type sortedRun struct {
	blocks []block // that have not been read
	widest int     // the size of the largest block when it is not compressed
	raw    bool    // the blocks are not compressed

	key, value []byte // of the current entry; key is nil before the first entry and after the last
	rest       []byte // of the current block
	buf        []byte // holds the current block
	taken      []byte // holds it instead, if it is not compressed and was in memory
	rank       int    // among the runs that are being merged; it breaks ties
}

func appendField(dst, field []byte) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(field))), field...)
}

// cutField splits b after the field that appendField has written. The field is nil if b is malformed.
func cutField(b []byte) (field, rest []byte) {
	n, size := binary.Uvarint(b)
	if size <= 0 || n > uint64(len(b)-size) {
		return nil, nil
	}
	return b[size : size+int(n)], b[size+int(n):]
}

// codec has the buffers with which one goroutine writes and reads runs.
type codec struct {
	store         *blockStore
	plain, packed []byte
	raw           bool // new blocks are not compressed
}

// write appends an entry to a run. Only one run can be written at a time, and seal must end it.
func (c *codec) write(r *sortedRun, key, value []byte) error {
	if c.plain = appendField(appendField(c.plain, key), value); len(c.plain) < blockBytes {
		return nil
	}
	return c.seal(r)
}

// seal stores the block that is being written.
func (c *codec) seal(r *sortedRun) error {
	if len(c.plain) == 0 {
		return nil
	}
	data := c.plain
	if !c.raw {
		c.packed = s2.Encode(c.packed[:cap(c.packed)], c.plain)
		data = c.packed
	}
	r.widest, r.raw, c.plain = max(r.widest, len(c.plain)), c.raw, c.plain[:0]
	b, err := c.store.put(data)
	if err == nil {
		r.blocks = append(r.blocks, b)
	}
	if cap(c.plain) > 8*blockBytes { // a huge entry must not leave every worker with huge buffers
		c.plain, c.packed = nil, nil
	}
	return err
}

// next moves a run to its next entry.
func (c *codec) next(r *sortedRun) error {
	if len(r.rest) == 0 {
		if len(r.blocks) == 0 {
			*r = sortedRun{}
			return nil
		}
		if err := c.nextBlock(r); err != nil {
			return err
		}
	}
	r.key, r.rest = cutField(r.rest)
	if r.value, r.rest = cutField(r.rest); r.value == nil {
		return errScratch
	}
	return nil
}

func (c *codec) nextBlock(r *sortedRun) (err error) {
	b := r.blocks[0]
	r.blocks[0], r.blocks = block{}, r.blocks[1:]
	if r.raw {
		c.store.recycle(r.taken)
		r.taken = b.data
		r.rest, err = c.store.take(b, &r.buf)
		return err
	}
	packed, err := c.store.take(b, &c.packed)
	if err != nil {
		return err
	}
	r.buf, err = s2.Decode(r.buf[:cap(r.buf)], packed)
	if err != nil {
		return errScratch
	}
	r.rest = r.buf
	return nil
}

// discard frees what has not been read of some runs.
func (c *codec) discard(runs []*sortedRun) {
	for _, r := range runs {
		for _, b := range r.blocks {
			c.store.release(b)
		}
		*r = sortedRun{}
	}
}
