package rowstore

import (
	"bytes"
	"errors"
	"hash/maphash"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/stage"
)

// Ref is the number of a row in [Rows]. Rows are numbered consecutively in the order in which they
// were appended, and keep their numbers through Save and Load. A rebuild numbers them differently,
// so a Ref must not show in results.
type Ref uint64

// Rows keeps rows in the order of time, and finds them by their Key.
//
// The rows lie in a log in the order of their arrival. Each row is therefore saved once, and rows
// expire by a range delete. The index is not saved, and Load builds it again. It has two parts:
// [chains] in memory for the newest rows, and sorted [run]s in scratch space for the older rows.
// Both parts know only a hash of each key, so a scan compares the key of every row that it reads.
//
// Over the budget, the larger of the log and the chains gives way. What must stay in memory is
// about two bytes for each row and ten bytes for each block of 4 KiB.
//
// A row that a method returns is valid until the next call that returns a row. Its keys and texts
// are never overwritten, but each of them keeps a block in memory that the budget does not see.
type Rows struct {
	sp     *space
	log    log
	chains chains
	runs   runs
	marks  marks
	newest windows.Tick
	seed   maphash.Seed // shows nowhere
	mask   uint32       // of hashes; tests narrow it to cause collisions
	buf    []byte
	row    stage.Row
}

// NewRows returns an empty set of rows.
func NewRows(s stage.Storage) *Rows {
	sp := newSpace(s)
	return &Rows{
		sp: sp, log: log{sp: sp}, chains: chains{sp: sp}, runs: runs{sp: sp}, marks: marks{sp: sp},
		newest: windows.Unset, seed: maphash.MakeSeed(), mask: 1<<32 - 1,
	}
}

func (r *Rows) hash(key []byte) uint32 { return uint32(maphash.Bytes(r.seed, key)) & r.mask }

// Append copies a row and returns its number. The row must not be older than a row that is
// still kept.
func (r *Rows) Append(row *stage.Row) Ref {
	b := appendBody(r.buf[:0], row)
	r.buf = reusable(b)
	return r.AppendEncoded(Encoded{row.Time, b})
}

// AppendEncoded is like Append for a row from [Reorder.NextEncoded].
func (r *Rows) AppendEncoded(row Encoded) Ref {
	if row.time < r.newest && !r.log.empty() {
		r.sp.fail("keep a row", errors.New("the row's timestamp is earlier than that of the previously stored row"))
	}
	if r.sp.err != nil {
		return r.End()
	}
	_, at := r.log.push(entry{row.time, row.body})
	r.chains.add(r.hash(row.Key()), row.time, at)
	r.newest = row.time
	r.sp.expect(min(r.sp.pending+int64(len(row.body)), r.log.bytes))
	if r.sp.mustSpill() {
		r.spill()
	}
	return r.End() - 1
}

func (r *Rows) spill() {
	for r.sp.crowded() {
		if r.log.memory > max(r.chains.held, r.sp.floor/2) && r.log.evict() {
			continue
		}
		if r.sp.Scratch != nil && r.chains.held > r.sp.floor/2 && r.chains.head < r.chains.end {
			r.runs.add(&r.chains, r.log.head)
		} else if r.log.memory <= r.sp.floor/2 || !r.log.evict() {
			return
		}
	}
}

// MayHave reports false only if no row has the key. It never reads from disk.
func (r *Rows) MayHave(key []byte) bool {
	return !r.log.empty() && (len(r.runs.all) > 0 || r.chains.newest(r.hash(key)) != none)
}

// Scan calls visit for the rows of a key with from <= Time <= to, oldest first, until visit returns
// false. Of the methods of r, visit may call only At, Mark and Marked.
func (r *Rows) Scan(key []byte, from, to windows.Tick, visit func(Ref, *stage.Row) bool) {
	r.scan(key, from, to, false, func(n uint64, e entry) bool {
		return r.sp.decode(e.time, e.payload, &r.row) && visit(Ref(n), &r.row)
	})
}

// ScanBack is like Scan, but begins with the newest row.
func (r *Rows) ScanBack(key []byte, from, to windows.Tick, visit func(Ref, *stage.Row) bool) {
	r.scan(key, from, to, true, func(n uint64, e entry) bool {
		return r.sp.decode(e.time, e.payload, &r.row) && visit(Ref(n), &r.row)
	})
}

func (r *Rows) scan(key []byte, from, to windows.Tick, back bool, visit func(uint64, entry) bool) {
	if r.log.empty() || r.sp.err != nil {
		return
	}
	if from, to = max(from, r.log.first.time), min(to, r.newest); from > to {
		return
	}
	offer := func(n uint64, e entry) bool {
		return r.sp.err == nil && (!bytes.Equal(keyOfBody(e.payload), key) || visit(n, e))
	}
	spilled := func(n uint64) bool { return n < r.log.head || offer(n, r.log.find(n)) }
	hash, c := r.hash(key), &r.chains
	if back {
		for n := c.lastUpTo(hash, to); n != none && c.link(n).time >= from; n = c.back(n, c.link(n).prev) {
			if !offer(n, r.log.at(c.link(n).place)) {
				return
			}
		}
	}
	if !r.runs.scan(hash, from, to, back, spilled) || back {
		return
	}
	for n := c.firstFrom(hash, from); n != none && c.link(n).time <= to; n = c.next(n) {
		if !offer(n, r.log.at(c.link(n).place)) {
			return
		}
	}
}

// First returns the number of the oldest row. It equals End if there are no rows.
func (r *Rows) First() Ref { return Ref(r.log.head) }

// End returns the number that the next row will get.
func (r *Rows) End() Ref { return Ref(r.log.end) }

// At returns the row with the given number, or nil if there is no such row.
func (r *Rows) At(ref Ref) *stage.Row {
	var e entry
	switch n := uint64(ref); {
	case n < r.log.head || n >= r.log.end || r.sp.err != nil:
		return nil
	case n == r.log.head:
		e = r.log.first
	case n >= r.chains.head:
		e = r.log.at(r.chains.link(n).place)
	default:
		e = r.log.find(n)
	}
	if !r.sp.decode(e.time, e.payload, &r.row) {
		return nil
	}
	return &r.row
}

// Oldest returns the time of the oldest row, or [Never] if there are no rows.
func (r *Rows) Oldest() windows.Tick {
	if r.log.empty() || r.sp.err != nil {
		return Never
	}
	return r.log.first.time
}

// Next removes and returns the oldest row if its time is before the given time, and reports whether
// the row was marked. The row is nil if there is none.
func (r *Rows) Next(before windows.Tick) (row *stage.Row, marked bool) {
	if r.Oldest() >= before {
		return nil, false
	}
	row, marked = r.At(r.First()), r.Marked(r.First())
	r.log.pop()
	r.expire()
	return row, marked
}

// Drop removes the rows whose time is before the given time, without decoding them.
func (r *Rows) Drop(before windows.Tick) {
	if r.Oldest() >= before {
		return
	}
	r.log.skip(before)
	for r.Oldest() < before {
		r.log.pop()
	}
	r.expire()
}

func (r *Rows) expire() {
	r.chains.expire(r.log.head)
	r.runs.expire(r.log.head)
	r.marks.expire(r.log.head)
	if r.sp.mustSpill() {
		r.spill()
	}
}

// Mark sets a flag on a row, for example to note that a join has matched the row. Marks are saved.
func (r *Rows) Mark(ref Ref) {
	if ref >= r.First() && ref < r.End() {
		r.marks.set(uint64(ref))
	}
}

// Marked reports whether Mark was called for a row that is still kept.
func (r *Rows) Marked(ref Ref) bool { return ref >= r.First() && r.marks.has(uint64(ref)) }

// Len returns the number of rows.
func (r *Rows) Len() int { return int(r.log.end - r.log.head) }

// Size reports how much is kept.
func (r *Rows) Size() stage.Size { return r.sp.size(int64(r.Len()), r.log.spilled()) }

// Err returns the first error in reading or writing state.
func (r *Rows) Err() error { return r.sp.err }

// Save writes the changes since the last Save or Load.
func (r *Rows) Save(b windows.Batch) error {
	if r.sp.err != nil || r.log.end == 0 {
		return r.sp.err
	}
	r.log.save(b)
	r.marks.save(b, r.log.head, r.log.end)
	r.sp.saveHeader(b, r.log.head, r.log.end)
	if r.log.empty() {
		r.chains.reset()
	}
	r.sp.pending = 0
	r.sp.book()
	return r.sp.err
}

// Load reads what Save has written into a new set of rows.
func (r *Rows) Load(s windows.State) error {
	header := r.sp.loadHeader(s)
	if header == nil {
		return r.sp.err
	}
	if len(header) != 2 || header[0] > header[1] || header[1] >= 1<<62 {
		r.sp.fail(loading, errHeader())
		return r.sp.err
	}
	r.chains.head, r.chains.end = header[0], header[0]
	r.chains.reset()
	r.log.load(header[0], header[1], func(e entry, at place) error {
		if e.time < r.newest || e.time == Never {
			return damaged("the rows are not in the order of time")
		}
		r.newest = e.time
		r.chains.add(r.hash(keyOfBody(e.payload)), e.time, at)
		return nil
	}, r.spill)
	if r.sp.err == nil {
		r.marks.load(r.log.head, r.log.end)
	}
	r.sp.book()
	return r.sp.err
}

// Release returns the memory of rows that are thrown away to the budget.
func (r *Rows) Release() { r.sp.release() }
