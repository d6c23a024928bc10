package rowstore

import (
	"encoding/binary"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/stage"
)

// Reorder is a reorder buffer. It takes rows in any order, and returns them ordered by time, then
// by origin, then by offset, and then by their arrival in the buffer.
type Reorder struct {
	sp       *space
	queue    queue
	arrivals uint64
	inStore  bool // the store has a header
	buf      []byte
	row      stage.Row
}

// orderBytes is the size of what precedes a row in the queue: its origin, its offset, its arrival
// number and its side. The queue breaks ties by these bytes.
const orderBytes = 4 + 8 + 8 + 1

// NewReorder returns an empty reorder buffer.
func NewReorder(s stage.Storage) *Reorder {
	sp := newSpace(s)
	return &Reorder{sp: sp, queue: queue{sp: sp}}
}

// PoolRecords makes the records within a row valid only until the next call of Next or Decode.
func (r *Reorder) PoolRecords() { r.sp.objects = new(windows.ObjectPool) }

// Add copies a row into the buffer. The side is a number from 0 to 255 that Next returns with
// the row. It has no effect on the order.
func (r *Reorder) Add(side int, row *stage.Row) {
	if r.sp.err != nil {
		return
	}
	b := binary.BigEndian.AppendUint32(r.buf[:0], uint32(row.Origin)^1<<31)
	b = binary.BigEndian.AppendUint64(b, uint64(row.Offset)^1<<63)
	b = binary.BigEndian.AppendUint64(b, r.arrivals)
	b = appendBody(append(b, byte(side)), row)
	r.arrivals++
	r.queue.push(entry{row.Time, b})
	r.buf = reusable(b)
	r.sp.expect(min(r.sp.pending+int64(len(b)), r.queue.bytes))
	if r.sp.mustSpill() {
		r.queue.spill()
	}
}

// reusable returns a buffer for reuse, unless a huge row has made it too large to keep.
func reusable(b []byte) []byte {
	if cap(b) > 16*blockBytes {
		return nil
	}
	return b
}

// Next removes and returns the first row whose time is before the watermark. The row is nil if
// there is none. The caller may change the row, which is valid until the next call of Next.
func (r *Reorder) Next(watermark windows.Tick) (side int, row *stage.Row) {
	side, e, ok := r.NextEncoded(watermark)
	if !ok {
		return 0, nil
	}
	return side, r.Decode(e)
}

// NextEncoded is like Next, but does not decode the row. It reports whether there is a row.
func (r *Reorder) NextEncoded(watermark windows.Tick) (side int, row Encoded, ok bool) {
	if r.queue.oldest() >= watermark || r.sp.err != nil {
		return 0, Encoded{}, false
	}
	e := r.queue.pop()
	if r.sp.mustSpill() {
		r.queue.spill()
	}
	if len(e.payload) < orderBytes {
		r.sp.fail("read the pipeline's state", damaged("a row is malformed"))
		return 0, Encoded{}, false
	}
	return int(e.payload[orderBytes-1]), Encoded{e.time, e.payload[orderBytes:]}, r.sp.err == nil
}

// Decode returns the row that Next would have returned, or nil if the row is malformed.
func (r *Reorder) Decode(e Encoded) *stage.Row {
	if !r.sp.decode(e.time, e.body, &r.row) {
		return nil
	}
	return &r.row
}

func (r *Reorder) decode(e entry, row *stage.Row) (int, *stage.Row) {
	if !r.sp.decode(e.time, e.payload[min(orderBytes, len(e.payload)):], row) {
		return 0, nil
	}
	return int(e.payload[orderBytes-1]), row
}

// Each calls visit for the rows in the buffer, in no particular order, until visit returns false.
// It reads spilled rows from disk, so it is meant for explaining a query, not for running it.
func (r *Reorder) Each(visit func(side int, row *stage.Row) bool) {
	// A request can arrive while the stage pauses, and still holds a row whose records are in the pool.
	pool := r.sp.objects
	r.sp.objects = nil
	defer func() { r.sp.objects = pool }()
	var decoded stage.Row
	r.queue.each(func(e entry) bool {
		side, row := r.decode(e, &decoded)
		return row != nil && visit(side, row)
	})
}

// Oldest returns the time of the first row, or [Never] if the buffer is empty.
func (r *Reorder) Oldest() windows.Tick { return r.queue.oldest() }

// Len returns the number of rows in the buffer.
func (r *Reorder) Len() int { return r.queue.len }

// Size reports how much the buffer holds.
func (r *Reorder) Size() stage.Size {
	var spilled int64
	for _, l := range r.queue.heap {
		spilled += l.spilled()
	}
	return r.sp.size(int64(r.queue.len), spilled)
}

// Err returns the first error in reading or writing state.
func (r *Reorder) Err() error { return r.sp.err }

// Save writes the changes since the last Save or Load.
func (r *Reorder) Save(b windows.Batch) error {
	if r.sp.err != nil {
		return r.sp.err
	}
	lanes := r.queue.save(b)
	if len(lanes) > 0 {
		r.sp.saveHeader(b, append([]uint64{r.arrivals}, lanes...)...)
	} else if r.inStore {
		b.Delete(r.sp.key(kindHeader))
	}
	r.inStore, r.sp.pending = len(lanes) > 0, 0
	r.sp.book()
	return r.sp.err
}

// Load reads what Save has written into a new buffer.
func (r *Reorder) Load(s windows.State) error {
	if header := r.sp.loadHeader(s); len(header) > 0 {
		r.arrivals, r.inStore = header[0], true
		r.queue.load(header[1:])
	} else if header != nil {
		r.sp.fail(loading, errHeader())
	}
	return r.sp.err
}

// Release returns the memory of a buffer that is thrown away to the budget.
func (r *Reorder) Release() { r.sp.release() }
