package rowstore

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/stage"
)

// Never is the time of something that is not there: the oldest row of an empty container, or the
// timer of a key that has none.
const Never windows.Tick = math.MaxInt64

// The first byte of a key after a container's prefix. See docs/internals/formats/rows.md.
const (
	kindHeader = 1
	kindBlock  = 2
	kindMarks  = 3
	kindValue  = 4
	kindIndex  = 5 // in scratch space only
	kindEnd    = 6

	formatVersion = 1
)

const (
	// bookingStep is by how many bytes a container may grow or shrink before it tells the budget,
	// whose counter all processors share.
	bookingStep = 16 << 10
	// spillFloor is how much a container keeps in memory even when others have used up the
	// budget. Without a floor, it would write a tiny run to disk for every row.
	spillFloor = 256 << 10
)

// space is what the parts of one container share: the places where they keep data, their account
// with the budget, and the first error.
type space struct {
	stage.Storage
	store windows.State // Storage.Store, or what Load was given

	step, floor int64 // bookingStep and spillFloor, scaled down for a small budget
	held        int64 // bytes in memory
	booked      int64 // what the budget knows of held
	pending     int64 // bytes that the next Save will write
	scratched   bool  // something was written to scratch space
	keyBuf      []byte
	err         error

	objects *windows.ObjectPool // for the records of decoded rows; usually nil
}

func newSpace(s stage.Storage) *space {
	s.Prefix = slices.Clone(s.Prefix)
	sp := &space{Storage: s, store: s.Store, step: math.MaxInt64}
	if s.Budget != nil {
		sp.step = min(bookingStep, s.Budget.Limit()/1024)
		sp.floor = min(spillFloor, s.Budget.Limit()/128)
	}
	return sp
}

// mustSpill books the container's memory if it has changed by more than a step, and then reports
// whether the budget is exceeded.
func (s *space) mustSpill() bool {
	d := s.held - s.booked
	return (d > s.step || -d > s.step) && s.book() < 0
}

// book brings the budget up to date and returns the room that is left in it.
func (s *space) book() (room int64) {
	if s.Budget == nil {
		return math.MaxInt64
	}
	room = s.Budget.Add(s.held - s.booked)
	s.booked = s.held
	return room
}

// crowded reports whether a container that has begun to spill should go on. The container frees a
// little more than it must, so that the next row does not exceed the budget again.
func (s *space) crowded() bool { return s.err == nil && s.book() < s.floor }

// tight reports whether so much of the budget is used that new rows may soon exceed it.
func (s *space) tight() bool { return s.Budget != nil && s.book() < s.Budget.Limit()/4*3 }

// expect notes how many bytes the next Save will write.
func (s *space) expect(bytes int64) {
	if s.Unsaved != nil {
		*s.Unsaved += bytes - s.pending
	}
	s.pending = bytes
}

// key returns a new storage key that consists of the prefix, the kind and the given numbers.
func (s *space) key(kind byte, numbers ...uint64) []byte {
	return s.appendKey(make([]byte, 0, len(s.Prefix)+1+8*len(numbers)), kind, numbers...)
}

// tempKey is like key, but its result is valid only until the next call.
func (s *space) tempKey(kind byte, numbers ...uint64) []byte {
	s.keyBuf = s.appendKey(s.keyBuf[:0], kind, numbers...)
	return s.keyBuf
}

func (s *space) appendKey(dst []byte, kind byte, numbers ...uint64) []byte {
	dst = append(append(dst, s.Prefix...), kind)
	for _, n := range numbers {
		dst = binary.BigEndian.AppendUint64(dst, n)
	}
	return dst
}

// fail keeps the first error. A container that has failed returns no more rows.
func (s *space) fail(operation string, err error) {
	if s.err == nil && err != nil {
		s.err = fmt.Errorf("cannot %s: %w", operation, err)
	}
}

func damaged(what string) error { return fmt.Errorf("%s: %w", what, windows.ErrState) }

// spill writes to scratch space and reports whether it succeeded.
func (s *space) spill(key, value []byte) bool {
	if !s.scratched { // an earlier container with this prefix may have left something
		s.scratched = true
		s.unspill(s.key(0), s.key(kindEnd))
	}
	s.fail("write the pipeline's state to disk", s.Scratch.Set(key, value))
	return s.err == nil
}

func (s *space) unspill(lo, hi []byte) {
	s.fail("delete temporary state", s.Scratch.DeleteRange(lo, hi))
}

// read returns a value that must exist, or nil after a failure.
func (s *space) read(from windows.State, key []byte) []byte {
	v, err := from.Get(key)
	if err == nil && len(v) == 0 {
		err = damaged("a block of rows is missing")
	}
	s.fail("read the pipeline's state from disk", err)
	return v
}

// loadHeader attaches the store and returns the numbers of the container's header, which are nil
// if nothing is saved.
func (s *space) loadHeader(store windows.State) []uint64 {
	s.store = store
	b, err := store.Get(s.key(kindHeader))
	if err != nil || b == nil {
		s.fail(loading, err)
		return nil
	}
	if len(b) == 0 || b[0] != formatVersion {
		s.fail(loading, damaged("its format version is unknown"))
		return nil
	}
	numbers := []uint64{}
	for b = b[1:]; len(b) > 0; {
		n, size := binary.Uvarint(b)
		if size <= 0 {
			s.fail(loading, errHeader())
			return nil
		}
		numbers, b = append(numbers, n), b[size:]
	}
	return numbers
}

const loading = "load the pipeline's saved state"

func errHeader() error { return damaged("its header is malformed") }

func (s *space) saveHeader(b windows.Batch, numbers ...uint64) {
	v := []byte{formatVersion}
	for _, n := range numbers {
		v = binary.AppendUvarint(v, n)
	}
	b.Set(s.key(kindHeader), v)
}

// release returns the container's memory to the budget.
func (s *space) release() {
	s.held = 0
	s.book()
	s.Budget = nil
}

// size describes a container with so many entries, of which so many bytes are only on disk.
func (s *space) size(entries, spilled int64) stage.Size {
	if entries == 0 {
		return stage.Size{}
	}
	return stage.Size{Entries: entries, Memory: s.held, Spilled: spilled}
}
