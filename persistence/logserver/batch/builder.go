package batch

import (
	"encoding/binary"
	"math/bits"
	"slices"
)

// Field is a header of a record.
type Field struct {
	Key   string
	Value []byte // nil: null
}

// Builder writes an uncompressed batch as a producer sends it. The zero value is
// an empty one.
type Builder struct {
	b                     []byte // room for the header, and the records
	first, oldest, newest int64  // ms: the time of the first record, the smallest and the largest
	count                 int32
	nullKeys              bool // at least one record has no key
	codec                 Codec
}

// Producer numbers a batch, so that the log takes it once.
type Producer struct {
	ID            int64
	Epoch         int16
	Sequence      int32 // of the first record
	Transactional bool  // the batch belongs to the producer's transaction
}

// Add appends a record; ms is its time. A nil key or value is null. What is given is
// copied.
func (w *Builder) Add(ms int64, key, value []byte, headers []Field) {
	w.AddPacked(ms, key, value, AppendFields(nil, headers))
}

// AddPacked is Add for headers that AppendFields has encoded; nil: none.
func (w *Builder) AddPacked(ms int64, key, value, headers []byte) {
	if len(headers) == 0 {
		headers = noFields
	}
	if w.count == 0 {
		if cap(w.b) < HeaderBytes {
			w.b = make([]byte, HeaderBytes, 4*HeaderBytes)
		}
		w.b = w.b[:HeaderBytes]
		w.first, w.oldest, w.newest = ms, ms, ms
	}
	w.oldest, w.newest = min(w.oldest, ms), max(w.newest, ms)
	w.nullKeys = w.nullKeys || key == nil
	size := 1 + varintBytes(ms-w.first) + varintBytes(int64(w.count)) + nullableBytes(key) + nullableBytes(value) + len(headers)
	b := binary.AppendVarint(w.b, int64(size))
	b = append(b, 0) // attributes
	b = binary.AppendVarint(b, ms-w.first)
	b = binary.AppendVarint(b, int64(w.count))
	b = appendNullable(b, key)
	b = appendNullable(b, value)
	w.b = append(b, headers...)
	w.count++
}

var noFields = AppendFields[Field](nil, nil)

// AppendFields encodes the headers of a record, which are its end. As in Next, what they are
// called in Go is the caller's choice.
func AppendFields[H ~struct {
	Key   string
	Value []byte
}](b []byte, headers []H) []byte {
	const usualLengthBytes = 3

	size := 1
	for i := range headers {
		h := Field(headers[i])
		size += usualLengthBytes + len(h.Key) + len(h.Value)
	}

	b = binary.AppendVarint(slices.Grow(b, size), int64(len(headers)))
	for i := range headers {
		h := Field(headers[i])
		b = binary.AppendVarint(b, int64(len(h.Key)))
		b = append(b, h.Key...)
		b = appendNullable(b, h.Value)
	}
	return b
}

// Grow makes room for a batch of n bytes.
func (w *Builder) Grow(n int) {
	if w.count == 0 && cap(w.b) < n {
		w.b = make([]byte, 0, n)
	}
}

// Count is the number of records.
func (w *Builder) Count() int32 { return w.count }

// Size is the number of bytes of the batch.
func (w *Builder) Size() int { return len(w.b) }

// Compress compresses the records if that makes them smaller. No record may be added after it.
func (w *Builder) Compress(u *Unpacker, c Codec) {
	records := w.b[HeaderBytes:]
	if w.codec != None {
		return
	}
	if block, err := u.Compress(c, records); err == nil && len(block) < len(records) {
		w.b, w.codec = append(w.b[:HeaderBytes], block...), c
	}
}

// Seal writes the header and returns the batch, which shares memory with w: it is
// valid until the next call of Add or Reset. It may be called again for the same
// records, with another producer.
func (w *Builder) Seal(p Producer) []byte {
	be := binary.BigEndian
	b := w.b
	clear(b[:HeaderBytes])
	be.PutUint32(b[atLength:], uint32(len(b)-lengthOverhead))
	SetLeaderEpoch(b, -1)
	b[atMagic] = 2
	attributes := uint16(w.codec)
	if p.Transactional {
		attributes |= txnBit
	}
	be.PutUint16(b[atAttributes:], attributes)
	be.PutUint32(b[atLastDelta:], uint32(w.count-1))
	be.PutUint64(b[atFirstTime:], uint64(w.first))
	be.PutUint64(b[atMaxTime:], uint64(w.newest))
	be.PutUint64(b[atProducerID:], uint64(p.ID))
	be.PutUint16(b[atEpoch:], uint16(p.Epoch))
	be.PutUint32(b[atSequence:], uint32(p.Sequence))
	be.PutUint32(b[atCount:], uint32(w.count))
	be.PutUint32(b[atCRC:], sum(b))
	return b
}

// Checked returns what Check finds in the batch that Seal has returned.
func (w *Builder) Checked() Checked {
	h, _ := Peek(w.b) // which is one that Seal wrote
	return Checked{Header: h, NullKeys: w.nullKeys, MinTimestamp: w.oldest, MaxTimestamp: w.newest}
}

// Reset empties w and keeps its memory.
func (w *Builder) Reset() { *w = Builder{b: w.b[:0]} }

func appendNullable(b, v []byte) []byte {
	if v == nil {
		return binary.AppendVarint(b, -1)
	}
	return append(binary.AppendVarint(b, int64(len(v))), v...)
}

func nullableBytes(v []byte) int {
	if v == nil {
		return 1
	}
	return varintBytes(int64(len(v))) + len(v)
}

// varintBytes is how many bytes binary.AppendVarint writes.
func varintBytes(v int64) int {
	return (bits.Len64(uint64(v<<1^v>>63)|1) + 6) / 7
}
