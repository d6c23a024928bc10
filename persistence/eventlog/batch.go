package eventlog

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gemello/gemello/persistence/logserver"
	"github.com/gemello/gemello/persistence/logserver/batch"
)

// Batch is what a Poll brings of one partition.
type Batch struct {
	Topic     string
	Partition int32
	// TopicID tells the topic from an earlier one of the same name. It is zero if the log or a
	// Budgeted reader does not say.
	TopicID [16]byte
	// Records in offset order, without control records unless they were asked for.
	// They share memory with the fetch they came in. With ReaderOptions.Packed, use Take instead.
	Records []*Record
	// First is the position before this batch and Next the one after it:
	// control records and gaps count, so Next may grow with no Records.
	First, Next int64
	// Assignment is what Assign returned. A batch of an earlier one is to be
	// dropped: what it holds comes again.
	Assignment uint64
	// Stable and High are the last stable offset and the high watermark as of
	// this fetch.
	Stable, High int64
	// Err, when set, stopped the partition: it is not fetched again until it is
	// assigned anew. ErrOffsetOutOfRange and ErrNoTopic are told apart;
	// Stable and High are not known then.
	Err error

	packed *packedRecords // nil: Records has all
}

// Piece is memory for a part of a batch's records, which the next part uses again. The zero
// value is ready for use.
type Piece struct {
	records  []Record
	pointers []*Record
	headers  []Header
	names    map[string]string // of headers: there are few
	order    []string          // those of the last record: the next one mostly has the same
	at       int               // how many of order the record has passed
	used     int               // records at most since Clear
}

// Clear lets go of the keys and values that the memory still names.
func (p *Piece) Clear() {
	clear(p.records[:p.used])
	clear(p.headers[:cap(p.headers)])
	p.used = 0
}

// Take returns the next records, at most n, and none after the last. They are valid until the
// next call with the same piece; the keys and values that they name stay.
func (b *Batch) Take(into *Piece, n int) ([]*Record, error) {
	if b.packed != nil {
		records, err := b.packed.take(into, b, n)
		if err != nil {
			err = fmt.Errorf("cannot read topic %s partition %d: %w: %w", b.Topic, b.Partition, ErrCorrupt, err)
		}
		return records, err
	}
	part := b.Records[:min(n, len(b.Records))]
	b.Records = b.Records[len(part):]
	return part, nil
}

// Bytes is about what the batch holds in memory.
func (b *Batch) Bytes() int {
	const batchBytes, recordBytes = 64, 250 // beside keys and values
	if b.packed != nil {
		return batchBytes + len(b.packed.raw)
	}
	n := batchBytes
	for _, r := range b.Records {
		n += len(r.Key) + len(r.Value) + recordBytes
	}
	return n
}

// left is how many records can be taken, or a few more: of packed ones some may be left out.
func (b *Batch) left() int {
	if b.packed != nil {
		return b.packed.left
	}
	return len(b.Records)
}

// packedRecords are whole record batches as the log keeps them, and how far they were taken.
// Decoding them in the goroutine that uses them, a few at a time, takes no memory for each
// record, and leaves the one that fetches free for other partitions.
type packedRecords struct {
	raw     []byte              // batches that were not begun
	from    int64               // the log's own offset of the first record that is wanted
	first   int64               // see continuedTopics
	aborted []logserver.Aborted // transactions whose records are left out
	control bool                // control records are wanted
	left    int                 // records, those to be left out included
	cursor  batch.Cursor
	attrs   kgo.RecordAttrs // of the cursor's batch

	// decompressor is set where producers choose the compression. It keeps its decoders between batches.
	decompressor kgo.Decompressor
	// unpacker is set if each batch may overwrite the keys and values of the batch before it.
	unpacker *batch.Unpacker
}

// maxUnpacked bounds the records of a compressed batch.
const maxUnpacked = 256 << 20

func (p *packedRecords) take(into *Piece, of *Batch, n int) ([]*Record, error) {
	n = min(n, p.left)
	if cap(into.records) < n {
		into.records, into.pointers = make([]Record, n), make([]*Record, n)
	}
	if into.names == nil {
		into.names = make(map[string]string)
	}
	into.used = max(into.used, n)
	records, pointers := into.records[:n], into.pointers[:n]
	into.headers = into.headers[:0]
	var r batch.Record
	name := into.name
	for i := 0; i < n; {
		before := len(into.headers)
		into.at = 0
		headers, ok, err := batch.Next(&p.cursor, &r, into.headers, name)
		if err != nil {
			return nil, err
		}
		if !ok {
			if p.unpacker != nil && i > 0 {
				return pointers[:i], nil // the next batch would overwrite these records
			}
			if more, err := p.begin(); err != nil || !more {
				return pointers[:i], err
			}
			continue
		}
		into.headers = headers
		p.left--
		if r.Offset < p.from {
			continue
		}
		rec := &records[i]
		// A composite literal would be built on the stack and then copied.
		rec.Key, rec.Value, rec.Headers = r.Key, r.Value, nil
		rec.Offset, rec.Timestamp = r.Offset+p.first, time.UnixMilli(r.Timestamp)
		rec.Topic, rec.Partition, rec.Attrs = of.Topic, of.Partition, p.attrs
		rec.ProducerEpoch, rec.ProducerID, rec.LeaderEpoch = p.cursor.Epoch, p.cursor.ProducerID, p.cursor.LeaderEpoch
		if len(headers) > before {
			rec.Headers = headers[before:len(headers):len(headers)]
		}
		pointers[i] = rec
		i++
	}
	return pointers, nil
}

// maxNames bounds the names of headers that a piece remembers.
const maxNames = 256

// name returns the name of a record's next header without making it each time.
func (p *Piece) name(b []byte) string {
	at := p.at
	p.at++
	if at < len(p.order) && p.order[at] == string(b) {
		return p.order[at]
	}
	s, known := p.names[string(b)]
	if !known {
		s = string(b)
		if len(p.names) < maxNames {
			p.names[s] = s
		}
	}
	if at < maxNames {
		p.order = append(p.order[:at], s)
	}
	return s
}

// begin goes to the next batch that is wanted; more is false after the last.
func (p *packedRecords) begin() (more bool, err error) {
	for len(p.raw) > 0 {
		h, err := batch.Peek(p.raw)
		if err != nil {
			return false, err
		}
		one := p.raw[:h.Size()]
		p.raw = p.raw[h.Size():]
		if p.leaveOut(&h) {
			p.left -= int(h.Count)
			continue
		}
		if err := p.open(&h, one); err != nil {
			return false, err
		}
		o := kgo.RecordAttrsOpts{Codec: kgo.CompressionCodecType(h.Codec()), Transactional: h.Transactional(), Control: h.Control()}
		if h.AppendTime() {
			o.TimestampType = 1
		}
		p.attrs = kgo.NewRecordAttrs(o)
		return true, nil
	}
	return false, nil
}

// open moves the cursor to the first record of a batch.
func (p *packedRecords) open(h *batch.Header, one []byte) error {
	if p.unpacker != nil {
		return p.cursor.Begin(one, maxUnpacked, p.unpacker)
	}
	if p.decompressor == nil {
		return p.cursor.Begin(one, maxUnpacked, new(batch.Unpacker))
	}
	block, err := p.decompressor.Decompress(one[batch.HeaderBytes:], kgo.CompressionCodecType(h.Codec()))
	if err != nil {
		return fmt.Errorf("cannot decompress the %s batch at offset %d: %w", h.Codec(), h.Base+p.first, err)
	}
	p.cursor.BeginBlock(*h, block)
	return nil
}

// leaveOut reports whether the records of a batch are not wanted.
func (p *packedRecords) leaveOut(h *batch.Header) bool {
	if !h.Transactional() {
		return h.Control() && !p.control
	}
	at := slices.IndexFunc(p.aborted, func(a logserver.Aborted) bool { return a.ProducerID == h.ProducerID && a.FirstOffset <= h.Base })
	if h.Control() {
		if at >= 0 {
			p.aborted = slices.Delete(p.aborted, at, at+1) // this ends it
		}
		return !p.control
	}
	return at >= 0
}
