package past

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"math"
	"slices"
)

// sorter is an external merge sort of entries by the bytes of their keys. It belongs to one goroutine.
//
// # Steps
//
//  1. add collects entries in a buffer. A full buffer is sorted and becomes a run.
//  2. adopt takes a run that was sorted elsewhere. When reading all runs at once would take too much
//     memory, some neighboring runs are merged into one.
//  3. drain merges the runs up to a key. More entries may be added afterwards.
//
// Of entries with equal keys, those of an earlier run come first. The keys given to add must differ.
//
// If only the first entries are wanted, the buffer is cut back to that number whenever it has twice as
// many, and the last key that is left rejects later entries. That needs about as few comparisons as a
// heap, and still works when the wanted entries do not fit into memory.
type sorter struct {
	codec    *codec
	pacer    *pacer
	maxBytes int   // of the buffer, and of the blocks that a merge reads at once
	keep     int64 // how many entries are wanted

	arena   []byte
	entries []entry
	cutoff  []byte // no entry after this key is wanted; nil: any may be
	runs    []*sortedRun
}

// entry is the place of a key and its value in the arena.
type entry struct {
	prefix          uint64 // the first bytes of the key, which decide most comparisons
	key, value, end uint32
}

const (
	entryBytes = 24
	// leastFanIn is how many runs can be merged at once, however little memory there is.
	leastFanIn = 8
	// leastRunBytes is what a run counts for at least, which bounds the number of small runs.
	leastRunBytes = 16 << 10
	all           = math.MaxInt64
)

// errEnough ends a merge or a query that has all the rows that it needs.
var errEnough = errors.New("the query has enough rows")

// rejects reports whether no entry with this key, or with a key that begins with it, is wanted.
func (s *sorter) rejects(key []byte) bool { return s.cutoff != nil && bytes.Compare(key, s.cutoff) > 0 }

// add copies an entry whose key has at least eight bytes.
func (s *sorter) add(key, value []byte) error {
	at := len(s.arena)
	if size := len(key) + len(value); at+size > cap(s.arena) {
		// append grows a large slice by only a quarter, and would thus copy each entry four times.
		s.arena = append(make([]byte, 0, at+size+max(min(at, s.room()), 0)), s.arena...)
	}

	s.arena = append(append(s.arena, key...), value...)
	s.entries = append(s.entries, entry{binary.BigEndian.Uint64(key), uint32(at), uint32(at + len(key)), uint32(len(s.arena))})
	if s.room() < 0 {
		return s.flush()
	}
	if int64(len(s.entries)/2) > max(s.keep, 32) {
		s.trim()
	}
	return nil
}

// room returns how many more bytes the buffer takes. Its slices may have reserved a quarter more.
func (s *sorter) room() int { return s.maxBytes*3/4 - len(s.arena) - len(s.entries)*entryBytes }

func (s *sorter) keyOf(e entry) []byte { return s.arena[e.key:e.value] }

// sort sorts the buffer, and drops the entries that are not wanted.
func (s *sorter) sort() {
	slices.SortFunc(s.entries, func(a, b entry) int {
		if a.prefix != b.prefix {
			return cmp.Compare(a.prefix, b.prefix)
		}
		return bytes.Compare(s.keyOf(a), s.keyOf(b))
	})
	if int64(len(s.entries)) >= s.keep {
		s.entries = s.entries[:s.keep]
		s.cutoff = append(s.cutoff[:0], s.keyOf(s.entries[s.keep-1])...)
	}
}

// trim frees the part of the buffer that is not wanted.
func (s *sorter) trim() {
	s.sort()
	slices.SortFunc(s.entries, func(a, b entry) int { return cmp.Compare(a.key, b.key) })
	arena := s.arena[:0]
	for i, e := range s.entries {
		by := e.key - uint32(len(arena))
		arena = append(arena, s.arena[e.key:e.end]...)
		s.entries[i] = entry{e.prefix, e.key - by, e.value - by, e.end - by}
	}
	s.arena = arena
}

// flush turns the buffer into a run.
func (s *sorter) flush() error {
	if len(s.entries) == 0 {
		return nil
	}
	return s.write(s.emptyBuffer)
}

// emptyBuffer removes the entries of the buffer, and calls visit for each of them in order.
func (s *sorter) emptyBuffer(visit func(key, value []byte) error) error {
	s.sort()
	defer func() { s.arena, s.entries = s.arena[:0], s.entries[:0] }()

	for _, e := range s.entries {
		if err := visit(s.keyOf(e), s.arena[e.value:e.end]); err != nil {
			return err
		}
	}
	return nil
}

// write adds a run with the entries that fill produces, which must be in order.
func (s *sorter) write(fill func(add func(key, value []byte) error) error) error {
	r, err := s.newRun(fill)
	if err != nil {
		return err
	}
	return s.adopt(r)
}

func (s *sorter) newRun(fill func(add func(key, value []byte) error) error) (*sortedRun, error) {
	r, count := &sortedRun{}, int64(0)
	err := fill(func(key, value []byte) error {
		if count++; count > s.keep {
			return errEnough
		}
		if err := s.pacer.step(len(value)); err != nil {
			return err
		}
		return s.codec.write(r, key, value)
	})
	if err != nil && !errors.Is(err, errEnough) {
		return nil, err
	}
	return r, s.codec.seal(r)
}

// adopt adds runs.
func (s *sorter) adopt(runs ...*sortedRun) error {
	for _, r := range runs {
		s.runs = append(s.runs, r)
		width := 0
		for _, r := range s.runs {
			width += max(r.widest, leastRunBytes)
		}
		if width > s.maxBytes && len(s.runs) > leastFanIn {
			if err := s.compact(); err != nil {
				return err
			}
		}
	}
	return nil
}

// compact merges half of the runs into one. They are neighbors, so that equal keys keep their order, and
// have the fewest blocks, so that large runs are seldom copied.
func (s *sorter) compact() error {
	n := len(s.runs) / 2
	first, least, blocks := 0, math.MaxInt, 0
	for i, r := range s.runs {
		if blocks += len(r.blocks); i >= n {
			blocks -= len(s.runs[i-n].blocks)
		}
		if i >= n-1 && blocks < least {
			first, least = i-n+1, blocks
		}
	}
	group := s.runs[first : first+n]
	merged, err := s.newRun(func(add func(key, value []byte) error) error { return s.merge(group, nil, add) })
	if err != nil {
		return err
	}
	s.codec.discard(group)
	s.runs = slices.Replace(s.runs, first, first+n, merged)
	return nil
}

// drain removes the entries whose keys come before limit, or all entries if limit is nil, and calls visit
// for each of them in order.
func (s *sorter) drain(limit []byte, visit func(key, value []byte) error) error {
	if err := s.flush(); err != nil {
		return err
	}
	err := s.merge(s.runs, limit, visit)
	s.runs = slices.DeleteFunc(s.runs, func(r *sortedRun) bool { return r.key == nil && len(r.blocks) == 0 })
	return err
}

func (s *sorter) merge(runs []*sortedRun, limit []byte, visit func(key, value []byte) error) error {
	var heap []*sortedRun
	for i, r := range runs {
		if r.key == nil {
			if err := s.codec.next(r); err != nil {
				return err
			}
		}
		if r.rank = i; r.key != nil {
			heap = append(heap, r)
		}
	}
	for i := len(heap)/2 - 1; i >= 0; i-- {
		siftDown(heap, i)
	}
	for len(heap) > 0 && (limit == nil || bytes.Compare(heap[0].key, limit) < 0) {
		r := heap[0]
		if err := visit(r.key, r.value); err != nil {
			return err
		}
		if err := s.codec.next(r); err != nil {
			return err
		}
		if r.key == nil {
			heap[0], heap = heap[len(heap)-1], heap[:len(heap)-1]
		}
		siftDown(heap, 0)
	}
	return nil
}

func siftDown(heap []*sortedRun, i int) {
	before := func(a, b *sortedRun) bool { return cmp.Or(bytes.Compare(a.key, b.key), a.rank-b.rank) < 0 }
	for child := 2*i + 1; child < len(heap); i, child = child, 2*child+1 {
		if child+1 < len(heap) && before(heap[child+1], heap[child]) {
			child++
		}
		if !before(heap[child], heap[i]) {
			return
		}
		heap[i], heap[child] = heap[child], heap[i]
	}
}

// finish returns all entries as runs, and leaves the sorter empty.
func (s *sorter) finish() ([]*sortedRun, error) {
	err := s.flush()
	runs := s.runs
	s.runs, s.cutoff = nil, nil
	return runs, err
}

// reset drops all entries.
func (s *sorter) reset() {
	s.codec.discard(s.runs)
	s.arena, s.entries, s.runs, s.cutoff = s.arena[:0], s.entries[:0], nil, nil
}
