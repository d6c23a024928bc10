package udf

import (
	"bytes"
	"cmp"
	"slices"
	"unsafe"

	qjs "modernc.org/libquickjs"
)

// A snapshot is a copy of a machine's heap.
//
// Copying it back is the largest cost of a simple call, so a snapshot leaves out the gaps: the bytes
// that the interpreter never reads before it has written them. What an earlier call has left in a gap
// is as invisible as what that call has left above the top of the heap.
type snapshot struct {
	parts []part
	size  int // of all parts
	// written has an element for each full page, which says that a call has written to the page: see guard.
	written []bool
}

type part struct {
	offset uintptr
	data   []byte
}

// gap is a range of addresses.
type gap struct{ from, to uintptr }

const (
	// cycleAllowance is how much a call can allocate before the interpreter looks for cycles.
	cycleAllowance = 512 << 10
	// leastGap is the size below which a gap is faster to copy than to skip.
	leastGap  = 256
	cacheLine = 64
)

// snapshot copies the heap. With trim, it first shortens the arenas. That moves the point at which a
// call runs out of memory, so it is not done for functions, whose earlier calls may be replayed.
func (m *machine) snapshot(trim bool) *snapshot {
	qjs.XJS_RunGC(m.tls, m.runtime)
	qjs.XJS_SetGCThreshold(m.tls, m.runtime, qjs.Tsize_t(m.heap.used()+cycleAllowance))
	s := &snapshot{written: make([]bool, uintptr(m.heap.used())/pageSize())}
	var gaps []gap
	if trim {
		gaps = m.trimArenas()
	}
	for _, block := range m.heap.free {
		for ; block != 0; block = *at[uintptr](block) {
			gaps = append(gaps, gap{block + unsafe.Sizeof(block), block + *sizeOf(block)})
		}
	}
	slices.SortFunc(gaps, func(a, b gap) int { return cmp.Compare(a.from, b.from) })
	start := addressOf(m.heap)
	next := start
	var data []byte
	keepUpTo := func(end uintptr) {
		s.parts = append(s.parts, part{next - start, bytesAt(next, int(end-next))})
		data = append(data, bytesAt(next, int(end-next))...)
	}
	for _, g := range gaps {
		if from, to := (g.from+cacheLine-1)&^(cacheLine-1), g.to&^(cacheLine-1); to >= from+leastGap {
			keepUpTo(from)
			next = to
		}
	}
	keepUpTo(m.heap.top)
	data, s.size = bytes.Clone(data), len(data) // one allocation, which the processor can prefetch
	for i, p := range s.parts {
		s.parts[i].data, data = data[:len(p.data)], data[len(p.data):]
	}
	return s
}

func (s *snapshot) pages() uintptr { return uintptr(len(s.written)) }

// appendParts appends what the snapshot has between two offsets.
func (s *snapshot) appendParts(dst []part, from, to uintptr) []part {
	for _, p := range s.parts {
		if start, end := max(from, p.offset), min(to, p.offset+uintptr(len(p.data))); start < end {
			dst = append(dst, part{start, p.data[start-p.offset : end-p.offset]})
		}
	}
	return dst
}

func copyParts(memory []byte, parts []part) {
	for _, p := range parts {
		copy(memory[p.offset:], p.data)
	}
}

// trimArenas takes the unused ends away from the interpreter's arenas, and returns them as gaps.
//
// An arena has 4 KiB of small blocks of one size, and most sizes are rare. A free block cannot be a
// gap, because its header links it to the next free block.
func (m *machine) trimArenas() (gaps []gap) {
	lists := &at[qjs.TJSRuntime](m.runtime).Fmalloc_ctx.Ffree_arena_list
	for i := range lists {
		for arena := lists[i].Fnext; arena != addressOf(&lists[i]); arena = at[qjs.Tlist_head](arena).Fnext {
			gaps = append(gaps, trimArena(at[qjs.TJSMallocArena](arena)))
		}
	}
	return gaps
}

// spareBytes is the free space that stays in an arena, so that a short call needs no new arena.
const spareBytes = 512

func trimArena(a *qjs.TJSMallocArena) gap {
	size := arenaBlockSize(uintptr(a.Fblock_size_idx))
	block := func(i uint16) uintptr { return addressOf(a) + unsafe.Sizeof(*a) + uintptr(i)*size }
	var free []uint16
	for i := a.Ffirst_free_block; i != qjs.MFREE_NIL; i = *at[uint16](block(i)) {
		free = append(free, i)
	}
	slices.Sort(free)
	end := addressOf(a) + *sizeOf(addressOf(a)) // an earlier snapshot may have trimmed the arena already
	for last := len(free) - 1; uintptr(last)*size >= spareBytes && free[last] == a.Fn_blocks-1; last-- {
		free, a.Fn_blocks = free[:last], a.Fn_blocks-1
	}
	link := &a.Ffirst_free_block
	for _, i := range free {
		*link, link = i, at[uint16](block(i))
	}
	*link = qjs.MFREE_NIL
	return gap{block(a.Fn_blocks), end}
}

// arenaBlockSize repeats a table that the interpreter does not export.
func arenaBlockSize(class uintptr) uintptr {
	switch {
	case class <= 14:
		return 16 + 8*class
	case class <= 22:
		return 128 + 16*(class-14)
	}
	return 256 + 32*(class-22)
}
