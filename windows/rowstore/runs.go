package rowstore

import (
	"cmp"
	"encoding/binary"
	"slices"
	"sort"

	"github.com/gemello/gemello/windows"
)

const (
	postingBytes    = 4 + 8 + 4
	postingsPerPage = 250 // a page fits into a block of the storage engine
	fenceBytes      = 16
	// mergeWidth runs of about the same size are merged into one, unless that run would span more
	// than maxMerged rows. The limit bounds how long a merge holds up the partition.
	mergeWidth = 4
	maxMerged  = 2 << 20
)

// runs is the part of an index that has been spilled. It is a small log-structured merge tree in
// scratch space. One entry in the storage engine for each row would be simpler, but the engine
// would rewrite the entries many times, and it could not expire them by a range delete.
type runs struct {
	sp     *space
	all    []*run // oldest first; they cover consecutive rows
	nextID uint64
}

// run indexes consecutive rows. Its postings are sorted by hash and then by row, and are cut into
// pages. The first posting of each page and a Bloom filter of the hashes stay in memory.
type run struct {
	id        uint64
	head, end uint64       // the rows from head to end-1
	from, to  windows.Tick // bounds of their times
	keys      int
	level     int // how often its postings were merged
	fences    []posting
	filter    filter
}

type posting struct {
	time windows.Tick
	hash uint32
	row  uint32 // counted from the head of the run
}

// below reports whether p sorts before all postings of a hash from time t on.
func (p posting) below(hash uint32, t windows.Tick) bool {
	return p.hash < hash || p.hash == hash && p.time < t
}

type page []byte

func (p page) len() int { return len(p) / postingBytes }

func (p page) at(i int) posting {
	b := p[i*postingBytes:][:postingBytes]
	return posting{windows.Tick(binary.LittleEndian.Uint64(b)), binary.LittleEndian.Uint32(b[8:]), binary.LittleEndian.Uint32(b[12:])}
}

func (r *run) memory() int64 { return int64(fenceBytes*cap(r.fences)+128) + r.filter.memory() }

// runWriter writes the postings of a run in order.
type runWriter struct {
	*run
	sp   *space
	page page
	hash uint32 // of the last posting
}

// writer begins a run that will have at most the given number of keys.
func (rs *runs) writer(r run, keys int) *runWriter {
	r.id = rs.nextID
	rs.nextID++
	r.filter = newFilter(keys)
	r.fences = make([]posting, 0, (r.end-r.head)/postingsPerPage+1)
	return &runWriter{run: &r, sp: rs.sp}
}

func (w *runWriter) add(p posting) {
	if w.keys == 0 || p.hash != w.hash {
		w.filter.add(p.hash)
		w.keys, w.hash = w.keys+1, p.hash
	}
	if len(w.page) == 0 {
		w.fences = append(w.fences, p)
	}
	w.page = binary.LittleEndian.AppendUint64(w.page, uint64(p.time))
	w.page = binary.LittleEndian.AppendUint64(w.page, uint64(p.row)<<32|uint64(p.hash))
	if w.page.len() == postingsPerPage {
		w.flush()
	}
}

func (w *runWriter) flush() {
	if len(w.page) > 0 && w.sp.err == nil {
		w.sp.spill(w.sp.tempKey(kindIndex, w.id, uint64(len(w.fences)-1)), w.page)
	}
	w.page = w.page[:0]
}

func (w *runWriter) finish() *run {
	w.flush()
	w.sp.held += w.memory()
	return w.run
}

// add moves everything that c indexes into a new run. The rows before head have expired.
func (rs *runs) add(c *chains, head uint64) {
	slots := c.liveSlots()
	slices.SortFunc(slots, func(a, b slot) int { return cmp.Compare(a.hash, b.hash) })
	w := rs.writer(run{head: c.head, end: c.end, from: c.link(c.head).time, to: c.link(c.end - 1).time}, len(slots))
	for _, s := range slots {
		for n := c.rewind(c.last(s), windows.Unset); n != none; n = c.next(n) {
			w.add(posting{c.link(n).time, s.hash, uint32(n - c.head)})
		}
	}
	rs.all = append(rs.all, w.finish())
	c.reset()
	for len(rs.all) >= mergeWidth && rs.sp.err == nil {
		i := len(rs.all) - mergeWidth
		first, last := rs.all[i], rs.all[len(rs.all)-1]
		if first.level > last.level || last.end-first.head > maxMerged {
			return
		}
		merged := rs.merge(rs.all[i:], head)
		rs.all = append(slices.Delete(rs.all, i, len(rs.all)), merged)
	}
}

// merge replaces consecutive runs by one run without the rows before head.
func (rs *runs) merge(parts []*run, head uint64) *run {
	first, last, keys := parts[0], parts[len(parts)-1], 0
	cursors := make([]cursor, len(parts))
	for i, r := range parts {
		keys += r.keys
		cursors[i] = cursor{sp: rs.sp, run: r, number: -1}
		cursors[i].forward()
	}
	w := rs.writer(run{head: max(first.head, head), end: last.end, from: first.from, to: last.to, level: last.level + 1}, keys)
	for {
		var least *cursor
		for i := range cursors {
			if c := &cursors[i]; c.valid && (least == nil || c.hash < least.hash) {
				least = c
			}
		}
		if least == nil {
			break
		}
		if n := least.run.head + uint64(least.row); n >= w.head {
			w.add(posting{least.time, least.hash, uint32(n - w.head)})
		}
		least.forward()
	}
	rs.remove(parts)
	return w.finish()
}

// remove frees consecutive runs, whose identifiers ascend.
func (rs *runs) remove(parts []*run) {
	for _, r := range parts {
		rs.sp.held -= r.memory()
	}
	rs.sp.unspill(rs.sp.key(kindIndex, parts[0].id), rs.sp.key(kindIndex, parts[len(parts)-1].id+1))
}

// expire drops the runs that end before the row numbered head.
func (rs *runs) expire(head uint64) {
	n := 0
	for n < len(rs.all) && rs.all[n].end <= head {
		n++
	}
	if n > 0 {
		rs.remove(rs.all[:n])
		rs.all = slices.Delete(rs.all, 0, n)
	}
}

// scan calls visit for the rows with a hash and from <= time <= to, which may have expired. It
// returns false if visit has returned false or a read has failed. To must not be Never.
func (rs *runs) scan(hash uint32, from, to windows.Tick, back bool, visit func(row uint64) bool) bool {
	for i := range rs.all {
		if back {
			i = len(rs.all) - 1 - i
		}
		r := rs.all[i]
		if r.to < from || r.from > to || !r.filter.mayHave(hash) {
			continue
		}
		c := cursor{sp: rs.sp, run: r}
		if back {
			c.seekBelow(hash, to+1)
		} else {
			c.seekBelow(hash, from)
			c.forward()
		}
		for c.valid && c.hash == hash && c.time >= from && c.time <= to {
			if !visit(r.head + uint64(c.row)) {
				return false
			}
			if back {
				c.backward()
			} else {
				c.forward()
			}
		}
	}
	return rs.sp.err == nil
}

// cursor is a position in a run.
type cursor struct {
	posting // at the position, if valid
	valid   bool
	sp      *space
	run     *run
	number  int // of the page; -1 before the first page
	page    page
	i       int
}

// seekBelow moves to the last posting that is below hash and t, or before the first posting.
func (c *cursor) seekBelow(hash uint32, t windows.Tick) {
	fences := c.run.fences
	c.turnTo(sort.Search(len(fences), func(i int) bool { return !fences[i].below(hash, t) }) - 1)
	c.moveTo(sort.Search(c.page.len(), func(i int) bool { return !c.page.at(i).below(hash, t) }) - 1)
}

func (c *cursor) forward() {
	if c.i+1 < c.page.len() {
		c.moveTo(c.i + 1)
		return
	}
	c.turnTo(c.number + 1)
	c.moveTo(0)
}

func (c *cursor) backward() {
	if c.i > 0 {
		c.moveTo(c.i - 1)
		return
	}
	c.turnTo(c.number - 1)
	c.moveTo(c.page.len() - 1)
}

func (c *cursor) turnTo(number int) {
	c.number, c.page = number, nil
	if number >= 0 && number < len(c.run.fences) {
		c.page = c.sp.read(c.sp.Scratch, c.sp.tempKey(kindIndex, c.run.id, uint64(number)))
	}
}

func (c *cursor) moveTo(i int) {
	if c.i, c.valid = i, i >= 0 && i < c.page.len(); c.valid {
		c.posting = c.page.at(i)
	}
}
