package rowstore

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/gemello/gemello/windows"
)

const (
	// maxOpenLanes is how many sorted streams a queue follows at a time.
	maxOpenLanes = 32
	laneOverhead = 320
	strayBytes   = 24
)

// before orders entries by time, and then by the bytes of their payloads.
func (e *entry) before(o *entry) bool {
	return e.time < o.time || e.time == o.time && bytes.Compare(e.payload, o.payload) < 0
}

// queue is a priority queue of entries that can be saved and spilled.
//
// It deals entries into lanes as patience sorting does. A lane is a sorted log, and an entry goes
// to the first open lane whose last entry is not after it. Input that consists of k interleaved
// sorted streams therefore needs at most k lanes, and input in order needs one. A heap of the
// lanes yields the smallest entry. One heap of all entries would be simpler, but it would cost
// log n cache misses for each entry, and could be neither saved incrementally nor spilled.
//
// An entry that fits no lane is a stray. Strays wait in a heap, and become a sealed lane when the
// queue is saved or spilled.
type queue struct {
	sp     *space
	open   []*lane // by descending last entry
	heap   []*lane // the lanes that have entries, by their first entry
	done   []*lane // sealed lanes without entries that are still on disk
	strays strays
	nextID uint64
	len    int
	bytes  int64 // of the payloads
}

type lane struct {
	log
	last entry
}

func (q *queue) newLane(id uint64) *lane {
	q.nextID = max(q.nextID, id+1)
	q.sp.held += laneOverhead
	return &lane{log: log{sp: q.sp, id: id}}
}

// push adds a copy of e.
func (q *queue) push(e entry) {
	q.len++
	q.bytes += int64(len(e.payload))
	lo, hi := 0, len(q.open)
	if hi > 0 && !e.before(&q.open[0].last) {
		hi = 0
	}
	for lo < hi {
		if mid := (lo + hi) / 2; e.before(&q.open[mid].last) {
			lo = mid + 1
		} else {
			hi = mid
		}
	}
	switch {
	case lo < len(q.open):
	case lo > 0 && q.open[lo-1].empty():
		lo--
	case lo < maxOpenLanes:
		q.open = append(q.open, q.newLane(q.nextID))
	default:
		q.strays.push(q.sp, e)
		return
	}
	l := q.open[lo]
	l.last, _ = l.push(e)
	if l.end-l.head == 1 {
		q.enter(l)
	}
}

func (q *queue) enter(l *lane) {
	q.heap = append(q.heap, l)
	for i := len(q.heap) - 1; i > 0 && l.first.before(&q.heap[(i-1)/2].first); i = (i - 1) / 2 {
		q.heap[i], q.heap[(i-1)/2] = q.heap[(i-1)/2], l
	}
}

// oldest returns the time of the smallest entry, or Never.
func (q *queue) oldest() windows.Tick {
	t := Never
	if len(q.heap) > 0 {
		t = q.heap[0].first.time
	}
	if len(q.strays.heap) > 0 {
		t = min(t, q.strays.heap[0].time)
	}
	return t
}

// peek returns the smallest entry of a queue that is not empty, and whether it is a stray.
func (q *queue) peek() (e entry, stray bool) {
	if len(q.strays.heap) > 0 {
		if e = q.strays.entry(q.strays.heap[0]); len(q.heap) == 0 || e.before(&q.heap[0].first) {
			return e, true
		}
	}
	return q.heap[0].first, false
}

// pop removes and returns the smallest entry of a queue that is not empty.
func (q *queue) pop() entry {
	e, stray := q.peek()
	q.len--
	q.bytes -= int64(len(e.payload))
	if stray {
		q.strays.pop(q.sp)
		return e
	}
	l := q.heap[0]
	if l.pop(); l.empty() {
		if l.sealed {
			q.retire(l)
		}
		n := len(q.heap) - 1
		q.heap[0], q.heap[n] = q.heap[n], nil
		q.heap = q.heap[:n]
	}
	for h, i := q.heap, 0; ; {
		child := 2*i + 1
		if child+1 < len(h) && h[child+1].first.before(&h[child].first) {
			child++
		}
		if child >= len(h) || !h[child].first.before(&h[i].first) {
			return e
		}
		h[i], h[child], i = h[child], h[i], child
	}
}

// each calls visit for the entries in no particular order, until visit returns false.
func (q *queue) each(visit func(entry) bool) {
	for _, x := range q.strays.heap {
		if !visit(q.strays.entry(x)) {
			return
		}
	}
	for _, l := range q.heap {
		for i, n := range l.names {
			for b := l.block(i); len(b) > 0; n++ {
				e, size := cutEntry(b)
				if size == 0 {
					l.malformed()
				}
				if size == 0 || n >= l.head && !visit(e) {
					return
				}
				b = b[size:]
			}
		}
		l.recent = nil
	}
}

// retire frees an empty lane. Its blocks in the store are deleted by the next save.
func (q *queue) retire(l *lane) {
	l.free()
	q.sp.held -= laneOverhead
	l.unspill(l.end)
	if l.inStore {
		q.done = append(q.done, l)
	}
}

// sealStrays turns the strays into a lane.
func (q *queue) sealStrays(evict bool) {
	s := &q.strays
	if len(s.heap) > 0 {
		slices.SortFunc(s.heap, s.compare)
		l := q.newLane(q.nextID)
		for _, x := range s.heap {
			if l.push(s.entry(x)); evict {
				l.evict()
			}
		}
		if l.sealed = true; evict {
			l.evict()
		}
		q.enter(l)
	}
	s.free(q.sp)
}

// spill moves entries out of memory until the budget has room.
func (q *queue) spill() {
	if q.sp.Scratch != nil && len(q.strays.heap) > 0 && q.strays.held > q.sp.floor {
		q.sealStrays(true)
	}
	for _, l := range q.heap {
		for l.memory > q.sp.floor/maxOpenLanes && q.sp.crowded() && l.evict() {
		}
	}
	q.sp.book()
}

// tidy gives up the memory that is only kept for future entries.
func (q *queue) tidy() {
	q.open = slices.DeleteFunc(q.open, func(l *lane) bool {
		if l.empty() {
			q.retire(l)
		}
		return l.empty()
	})
	if len(q.strays.heap) == 0 {
		q.strays.free(q.sp)
	}
}

// save writes the new entries and returns the identifier, head and end of each lane.
func (q *queue) save(b windows.Batch) (lanes []uint64) {
	q.sealStrays(false)
	q.tidy()
	for _, l := range q.done {
		l.save(b)
	}
	q.done = nil
	for _, l := range slices.SortedFunc(slices.Values(q.heap), func(a, b *lane) int { return cmp.Compare(a.id, b.id) }) {
		l.save(b)
		lanes = append(lanes, l.id, l.head, l.end)
	}
	return lanes
}

// load reads the lanes that save has returned. They take no more entries.
func (q *queue) load(lanes []uint64) {
	for ; len(lanes) > 0 && q.sp.err == nil; lanes = lanes[3:] {
		if len(lanes) < 3 || lanes[0] < q.nextID || lanes[1] >= lanes[2] {
			q.sp.fail(loading, errHeader())
			return
		}
		l := q.newLane(lanes[0])
		l.load(lanes[1], lanes[2], func(e entry, _ place) error {
			q.len++
			q.bytes += int64(len(e.payload))
			return nil
		}, func() {
			for q.sp.crowded() && l.evict() {
			}
		})
		q.enter(l)
	}
}

// strays is a heap of entries whose payloads lie in one array.
type strays struct {
	heap  []stray
	arena []byte
	live  int   // bytes of arena that belong to entries
	held  int64 // as counted in the space
}

type stray struct {
	time     windows.Tick
	from, to int
}

func (s *strays) entry(x stray) entry { return entry{x.time, s.arena[x.from:x.to:x.to]} }

func (s *strays) compare(a, b stray) int {
	if a.time != b.time {
		return cmp.Compare(a.time, b.time)
	}
	return bytes.Compare(s.arena[a.from:a.to], s.arena[b.from:b.to])
}

func (s *strays) push(sp *space, e entry) {
	s.live += len(e.payload)
	if cap(s.arena)-len(s.arena) < len(e.payload) {
		// A new array, because rows that were returned may still alias the old one.
		arena := make([]byte, 0, max(2*s.live, blockBytes))
		for i, x := range s.heap {
			s.heap[i].from = len(arena)
			arena = append(arena, s.arena[x.from:x.to]...)
			s.heap[i].to = len(arena)
		}
		s.arena = arena
	}
	x := stray{e.time, len(s.arena), len(s.arena) + len(e.payload)}
	s.arena, s.heap = append(s.arena, e.payload...), append(s.heap, x)
	for i := len(s.heap) - 1; i > 0 && s.compare(x, s.heap[(i-1)/2]) < 0; i = (i - 1) / 2 {
		s.heap[i], s.heap[(i-1)/2] = s.heap[(i-1)/2], x
	}
	held := int64(cap(s.arena) + strayBytes*cap(s.heap))
	sp.held += held - s.held
	s.held = held
}

func (s *strays) pop(sp *space) {
	s.live -= s.heap[0].to - s.heap[0].from
	n := len(s.heap) - 1
	s.heap[0] = s.heap[n]
	s.heap = s.heap[:n]
	if n == 0 && s.held > bookingStep {
		s.free(sp)
	}
	for h, i := s.heap, 0; ; {
		child := 2*i + 1
		if child+1 < n && s.compare(h[child+1], h[child]) < 0 {
			child++
		}
		if child >= n || s.compare(h[child], h[i]) >= 0 {
			return
		}
		h[i], h[child], i = h[child], h[i], child
	}
}

func (s *strays) free(sp *space) {
	sp.held -= s.held
	*s = strays{}
}
