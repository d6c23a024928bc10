package rowstore

import (
	"encoding/binary"
	"slices"

	"github.com/gemello/gemello/windows"
)

const (
	// blockBytes is the size of a full block. To read one row from disk is to read its block.
	blockBytes = 4 << 10
	// firstBlockBytes is the size at which an empty log starts, because most logs stay small.
	firstBlockBytes = 256
	// blockOverhead is the memory that a block takes even when it is on disk.
	blockOverhead = 8 + 2 // its name, and its share of a milestone
	// milestoneEvery is the number of blocks from one milestone to the next.
	milestoneEvery = 16
	cacheLine      = 64
)

// entry is an element of a log. Its payload is never overwritten.
type entry struct {
	time    windows.Tick
	payload []byte
}

func appendEntry(dst []byte, e entry) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(e.payload)))
	dst = binary.LittleEndian.AppendUint64(dst, uint64(e.time))
	return append(dst, e.payload...)
}

// cutEntry returns the entry at the start of b and its size, which is 0 if b is malformed.
func cutEntry(b []byte) (e entry, size int) {
	n, at := binary.Uvarint(b)
	if at <= 0 || len(b) < at+8 || n > uint64(len(b)-at-8) {
		return entry{}, 0
	}
	size = at + 8 + int(n)
	return entry{windows.Tick(binary.LittleEndian.Uint64(b[at:])), b[at+8 : size : size]}, size
}

// log is a first-in, first-out queue of numbered entries. It packs them into blocks of bytes, which
// the garbage collector need not scan and which are saved and spilled as they are.
//
// A block is named by the number of its first entry. Only the last block grows. The newest blocks
// are in memory (resident). An older block is in the store if its name is below stored, and in
// scratch space otherwise. The block of the oldest entry is always in memory too (front).
//
// Blocks are never reused, so a decoded row may alias a block for as long as it likes. That costs
// one allocation for 4 KiB of rows.
type log struct {
	sp *space
	id uint64 // tells the logs of one container apart

	head, end uint64   // the entries are numbered from head to end-1
	names     []uint64 // of all blocks that hold such entries
	dropped   uint32   // how many blocks came before names[0], modulo 2^32
	resident  [][]byte // the last len(resident) blocks
	sealed    bool     // the next entry starts a new block
	memory    int64    // bytes of the resident blocks
	bytes     int64    // bytes of the entries
	total     int64    // bytes of all entries so far, including the popped ones

	milestones []milestone
	warmed     byte // keeps the compiler from omitting the reads of warm

	first       entry  // the entry numbered head
	front       []byte // its block, if that is not resident
	frontAt     int    // where the next entry begins in its block
	firstSize   int
	recent      []byte // the block that was last read from disk
	recentName  uint64
	saved       uint64 // the entries below this number need not be saved
	stored      uint64 // the blocks below this name can be read from the store
	storeFrom   uint64 // the store has no block below this name
	inStore     bool
	scratchFrom uint64 // scratch space has no block below this name
	inScratch   bool
}

// milestone describes the first entry of a block, so that the blocks before it can expire without
// being read.
type milestone struct {
	name  uint64
	time  windows.Tick
	total int64 // of the log before the entry
}

// place locates an entry in a log without a search.
type place struct{ block, offset uint32 }

func (l *log) empty() bool { return l.head == l.end }

func (l *log) hold(bytes int) {
	l.memory += int64(bytes)
	l.sp.held += int64(bytes)
}

// push appends a copy of e, and returns the copy and its place.
func (l *log) push(e entry) (entry, place) {
	need := len(e.payload) + 8 + binary.MaxVarintLen32
	n := len(l.resident) - 1
	if n < 0 || l.sealed || cap(l.resident[n])-len(l.resident[n]) < need {
		l.makeRoom(need)
		n = len(l.resident) - 1
	}
	at := len(l.resident[n])
	b := appendEntry(l.resident[n], e)
	l.resident[n] = b
	e.payload = b[len(b)-len(e.payload) : len(b) : len(b)]
	size := len(b) - at
	if l.empty() {
		l.first, l.firstSize, l.frontAt = e, size, len(b)
	}
	return e, l.count(e.time, at, size)
}

// count notes a new entry at an offset of the last block, and returns its place.
func (l *log) count(t windows.Tick, at, size int) place {
	p := place{l.dropped + uint32(len(l.names)-1), uint32(at)}
	if at == 0 && p.block%milestoneEvery == 0 && len(l.names) > 1 {
		l.milestones = append(l.milestones, milestone{l.end, t, l.total})
	}
	l.end++
	l.bytes += int64(size)
	l.total += int64(size)
	return p
}

// skip pops the entries up to the last milestone before a time. The log must be sorted by time.
func (l *log) skip(before windows.Tick) {
	head := l.head
	for len(l.milestones) > 0 && l.milestones[0].time < before {
		m := l.milestones[0]
		for l.names[0] < m.name {
			l.dropBlock()
		}
		l.head, l.bytes = m.name, l.total-m.total
	}
	if l.head != head {
		l.readFirst()
	}
}

// makeRoom enlarges the last block or starts a new one.
func (l *log) makeRoom(need int) {
	size := firstBlockBytes
	if n := len(l.resident) - 1; n >= 0 && !l.sealed {
		last := l.resident[n]
		if len(last)+need <= blockBytes {
			l.resident[n] = append(make([]byte, 0, min(blockBytes, max(2*cap(last), len(last)+need))), last...)
			l.hold(cap(l.resident[n]) - cap(last))
			return
		}
		size = blockBytes
	}
	b := make([]byte, 0, max(size, need))
	if l.empty() && len(l.names) == 1 { // in place, because a short queue does this all the time
		l.hold(cap(b) - cap(l.resident[0]))
		l.names[0], l.resident[0] = l.end, b
		l.dropped++
	} else {
		l.names, l.resident = append(l.names, l.end), append(l.resident, b)
		l.hold(cap(b))
		l.sp.held += blockOverhead
	}
	l.sealed = false
}

// pop removes the oldest entry. An empty log keeps its last block for the next entries.
func (l *log) pop() {
	l.head++
	l.bytes -= int64(l.firstSize)
	if l.empty() {
		l.first = entry{}
		if len(l.resident) == 0 {
			l.dropBlock()
		}
		return
	}
	if len(l.names) > 1 && l.head == l.names[1] {
		l.dropBlock()
	}
	l.readFirst()
}

// readFirst reads the entry at frontAt in the oldest block.
func (l *log) readFirst() {
	b := l.front
	if len(l.resident) == len(l.names) {
		if b = l.resident[0]; l.frontAt == 0 {
			l.warm(b)
		}
	} else if b == nil {
		b, l.recent = l.block(0), nil
		l.setFront(b)
	}
	if l.first, l.firstSize = cutEntry(b[min(l.frontAt, len(b)):]); l.firstSize == 0 {
		l.malformed()
	}
	l.frontAt += l.firstSize
}

// warm reads a block into the processor's cache. These reads wait for memory together, whereas each
// entry would wait by itself.
func (l *log) warm(b []byte) {
	var sum byte
	for i := 0; i < len(b); i += cacheLine {
		sum += b[i]
	}
	l.warmed = sum
}

func (l *log) malformed() {
	l.sp.fail("read the pipeline's state", damaged("a block of rows is malformed"))
}

func (l *log) setFront(b []byte) {
	l.sp.held += int64(cap(b) - cap(l.front))
	l.front = b
}

func (l *log) dropBlock() {
	if len(l.resident) == len(l.names) {
		l.hold(-cap(l.resident[0]))
		l.resident[0] = nil
		l.resident = l.resident[1:]
	}
	l.setFront(nil)
	l.names, l.frontAt = l.names[1:], 0
	if len(l.milestones) > 0 && l.milestones[0].name == l.names[0] { // the oldest block has no milestone
		l.milestones = l.milestones[1:]
	}
	l.dropped++
	l.sp.held -= blockOverhead
}

// block returns the i-th block, from wherever it is.
func (l *log) block(i int) []byte {
	if j := i - (len(l.names) - len(l.resident)); j >= 0 {
		return l.resident[j]
	}
	if i == 0 && l.front != nil {
		return l.front
	}
	if name := l.names[i]; l.recent == nil || l.recentName != name {
		from := l.sp.store
		if name >= l.stored {
			from = l.sp.Scratch
		}
		l.recent, l.recentName = l.sp.read(from, l.sp.tempKey(kindBlock, l.id, name)), name
	}
	return l.recent
}

// at returns the entry at a place, which must not have been popped.
func (l *log) at(p place) entry {
	b := l.block(int(p.block - l.dropped))
	e, size := cutEntry(b[min(int(p.offset), len(b)):])
	if size == 0 {
		l.malformed()
	}
	return e
}

// blockOf returns the index of the block that holds the entry numbered n.
func (l *log) blockOf(n uint64) int {
	i, found := slices.BinarySearch(l.names, n)
	if !found {
		i--
	}
	return i
}

// find returns the entry numbered n, which must be in the log.
func (l *log) find(n uint64) entry {
	i := l.blockOf(n)
	b := l.block(i)
	for k := l.names[i]; ; k++ {
		e, size := cutEntry(b)
		if size == 0 {
			l.malformed()
		}
		if k == n || size == 0 {
			return e
		}
		b = b[size:]
	}
}

// evict takes the oldest resident block out of memory, and reports whether it could. The last
// block stays unless the log is sealed.
func (l *log) evict() bool {
	if len(l.resident) == 0 || len(l.resident) == 1 && (!l.sealed || l.empty()) {
		return false
	}
	i := len(l.names) - len(l.resident)
	b, name := l.resident[0], l.names[i]
	if name >= l.stored {
		if l.sp.Scratch == nil || !l.sp.spill(l.sp.tempKey(kindBlock, l.id, name), b) {
			return false
		}
		if !l.inScratch {
			l.inScratch, l.scratchFrom = true, name
		}
	}
	if i == 0 {
		l.setFront(b)
	}
	l.hold(-cap(b))
	l.resident[0] = nil
	l.resident = l.resident[1:]
	return true
}

// save writes the blocks that have new entries, and deletes the blocks that have been popped.
func (l *log) save(b windows.Batch) {
	oldest := l.end
	if l.empty() {
		l.free()
	} else {
		oldest = l.names[0]
	}
	if l.inStore && l.storeFrom < oldest {
		b.DeleteRange(l.sp.key(kindBlock, l.id, l.storeFrom), l.sp.key(kindBlock, l.id, oldest))
	}
	l.inStore, l.storeFrom = !l.empty(), oldest
	written := 0
	if from := max(l.saved, l.head); from < l.end {
		for i := l.blockOf(from); i < len(l.names) && l.sp.err == nil; i++ {
			block := l.block(i)
			b.Set(l.sp.tempKey(kindBlock, l.id, l.names[i]), block)
			written++
		}
	}
	l.saved, l.recent = l.end, nil
	if l.sp.store != nil {
		l.stored = l.end
		if !l.empty() && !l.sealed {
			l.stored = l.names[len(l.names)-1] // that block will change
		}
		oldest = l.end
	}
	l.unspill(oldest)
	l.evictStored(written)
}

// evictStored makes room for the blocks up to the next save, if the log is too large for memory. It
// evicts at most so many blocks, all of which the store has. Otherwise the saved blocks of one log
// would fill the budget while another log writes its new blocks to scratch space.
func (l *log) evictStored(blocks int) {
	for ; blocks > 0 && l.sp.tight() && len(l.resident) > 1; blocks-- {
		if i := len(l.names) - len(l.resident); i == 0 || l.names[i] >= l.stored || !l.evict() {
			return
		}
	}
}

// unspill deletes the blocks below a name from scratch space.
func (l *log) unspill(below uint64) {
	if l.inScratch && l.scratchFrom < below {
		l.sp.unspill(l.sp.key(kindBlock, l.id, l.scratchFrom), l.sp.key(kindBlock, l.id, below))
		l.inScratch, l.scratchFrom = below < l.end, below
	}
}

// spilled estimates how many bytes of the entries are only on disk.
func (l *log) spilled() int64 {
	if len(l.resident) == len(l.names) {
		return 0
	}
	return l.bytes * int64(len(l.names)-len(l.resident)) / int64(len(l.names))
}

// free gives up the memory of a log whose entries are no longer needed.
func (l *log) free() {
	for len(l.names) > 0 {
		l.dropBlock()
	}
	l.names, l.resident, l.recent, l.milestones = nil, nil, nil, nil
}

// load reads the entries numbered from head to end-1 from the store and calls visit for each.
// After each block, it calls settle, which may evict blocks. The log is sealed afterwards.
func (l *log) load(head, end uint64, visit func(entry, place) error, settle func()) {
	l.head, l.end, l.saved, l.stored, l.sealed = head, head, end, end, true
	lo := l.sp.key(kindBlock, l.id)
	err := l.sp.store.Scan(lo, l.sp.key(kindBlock, l.id+1), func(key, value []byte) error {
		if len(key) != len(lo)+8 {
			return damaged("the key of a block of rows is malformed")
		}
		n := binary.BigEndian.Uint64(key[len(lo):])
		if n > l.end || len(l.names) > 0 && n != l.end {
			return damaged("a block of rows is missing")
		}
		if len(l.names) == 0 {
			l.inStore, l.storeFrom = true, n
		}
		b := slices.Clone(value)
		l.names, l.resident = append(l.names, n), append(l.resident, b)
		l.hold(cap(b))
		l.sp.held += blockOverhead
		before := l.end
		for at := 0; at < len(b); n++ {
			e, size := cutEntry(b[at:])
			if size == 0 {
				return damaged("a block of rows is malformed")
			}
			if n == head {
				l.first, l.firstSize, l.frontAt = e, size, at+size
			}
			if n >= head {
				if err := visit(e, l.count(e.time, at, size)); err != nil {
					return err
				}
			}
			at += size
		}
		if l.end == before {
			return damaged("a block has no rows")
		}
		settle()
		return l.sp.err
	})
	if err == nil && l.end != end {
		err = damaged("the number of rows is wrong")
	}
	l.sp.fail(loading, err)
}
