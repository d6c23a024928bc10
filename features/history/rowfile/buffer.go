package rowfile

import (
	"cmp"
	"io"
	"slices"
	"unicode/utf8"

	"github.com/gemello/gemello/features/history/shred"
	"github.com/gemello/gemello/persistence/history"
)

const (
	// blockBytes is the size of the blocks that hold a buffer's values. One growing slice would need
	// twice the memory while it is copied.
	blockBytes = 256 << 10
	// The estimated memory of a row and of a distinct key, without their text.
	entryOverhead, keyOverhead = 80, 80
)

// Buffer collects rows in any order, and writes them as one file. The zero value is an empty buffer.
type Buffer struct {
	spare   *SpareBuffers // may be nil
	entries []entry
	blocks  [][]byte
	keys    []string
	keyIDs  map[string]int32 // indexes of keys
	bytes   int64
	binary  bool // a key is not UTF-8
	typed   bool // a row has readings
}

// entry is a row of a buffer. It has no pointers, so the garbage collector need not scan it.
type entry struct {
	time, offset   int64
	partition, key int32
	// The module, the properties, the body and the readings follow each other, from start in the block.
	block, start                       int32
	module, properties, body, readings int32 // lengths
}

// Add copies a row into the buffer.
func (b *Buffer) Add(r *history.Row) {
	size := len(r.Module) + len(r.Properties) + len(r.Body) + len(r.Readings)
	last := len(b.blocks) - 1
	if last < 0 || cap(b.blocks[last])-len(b.blocks[last]) < size {
		// The first blocks are small, because a quiet hub writes few rows at a time.
		block := b.spare.block(max(size, min(blockBytes, int(b.bytes))))
		b.blocks, b.bytes, last = append(b.blocks, block), b.bytes+int64(cap(block)), last+1
	}
	b.entries = append(b.entries, entry{
		time: r.Time, offset: r.Offset, partition: r.Partition, key: b.keyID(r.Key),
		block: int32(last), start: int32(len(b.blocks[last])),
		module: int32(len(r.Module)), properties: int32(len(r.Properties)), body: int32(len(r.Body)), readings: int32(len(r.Readings)),
	})
	b.blocks[last] = append(append(append(append(b.blocks[last], r.Module...), r.Properties...), r.Body...), r.Readings...)
	b.typed = b.typed || len(r.Readings) > 0
	b.bytes += entryOverhead
}

// TopKey returns the key whose rows have the most bytes, and its percentage of all bytes. The buffer
// must have rows.
func (b *Buffer) TopKey() (key string, percent int64) {
	sizes, total := make([]int64, len(b.keys)), int64(0)
	for _, e := range b.entries {
		size := 1 + int64(e.module+e.properties+e.body+e.readings)
		sizes[e.key], total = sizes[e.key]+size, total+size
	}
	most := slices.Max(sizes)
	return b.keys[slices.Index(sizes, most)], 100 * most / total
}

func (b *Buffer) keyID(key []byte) int32 {
	id, known := b.keyIDs[string(key)]
	if !known {
		if b.keyIDs == nil {
			b.keyIDs = map[string]int32{}
		}
		id = int32(len(b.keys))
		b.keys = append(b.keys, string(key))
		b.keyIDs[b.keys[id]] = id
		b.bytes += keyOverhead + int64(len(key))
		b.binary = b.binary || !utf8.Valid(key)
	}
	return id
}

// Len returns the number of rows.
func (b *Buffer) Len() int { return len(b.entries) }

// Bytes estimates the memory that the buffer uses.
func (b *Buffer) Bytes() int64 { return b.bytes }

// Write is WriteWith for a file without columns for fields.
func (b *Buffer) Write(w io.Writer) (Summary, error) { return b.WriteWith(w, shred.Plan{}) }

// WriteWith writes the rows as a file. The buffer keeps its rows, so a failed call can be repeated.
func (b *Buffer) WriteWith(w io.Writer, fields shred.Plan) (Summary, error) {
	file := NewWriter(w, WriterOptions{BinaryKeys: b.binary, Readings: b.typed, Fields: fields, Fast: true})
	var row history.Row
	for _, i := range b.order() {
		b.fill(&row, &b.entries[i])
		if err := file.Write(&row); err != nil {
			return Summary{}, err
		}
	}
	return file.Close()
}

// fill sets a row to an entry, and reuses the memory of the row's key.
func (b *Buffer) fill(row *history.Row, e *entry) {
	text := b.blocks[e.block][e.start:]
	row.Key = append(row.Key[:0], b.keys[e.key]...)
	row.Time, row.Partition, row.Offset = e.time, e.partition, e.offset
	row.Module, row.Properties, row.Body = text[:e.module], text[e.module:][:e.properties], text[e.module+e.properties:][:e.body]
	row.Readings = text[e.module+e.properties+e.body:][:e.readings]
}

// order returns the indexes of the entries in the order of a file. It sorts only the distinct keys,
// and then deals the rows to their keys. The rows of a key are usually in order already.
func (b *Buffer) order() []int32 {
	next := make([]int32, len(b.keys)) // by key: first its number of rows, then the place of its next row
	for i := range b.entries {
		next[b.entries[i].key]++
	}
	keys := make([]int32, len(b.keys))
	for i := range keys {
		keys[i] = int32(i)
	}
	slices.SortFunc(keys, func(x, y int32) int { return cmp.Compare(b.keys[x], b.keys[y]) })
	var place int32
	for _, k := range keys {
		next[k], place = place, place+next[k]
	}
	order := make([]int32, len(b.entries))
	for i := range b.entries {
		k := b.entries[i].key
		order[next[k]] = int32(i)
		next[k]++
	}
	var from int32
	for _, k := range keys {
		slices.SortFunc(order[from:next[k]], func(i, j int32) int {
			x, y := &b.entries[i], &b.entries[j]
			return cmp.Or(cmp.Compare(x.time, y.time), cmp.Compare(x.partition, y.partition), cmp.Compare(x.offset, y.offset))
		})
		from = next[k]
	}
	return order
}
