package past

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
)

// extentUnit is the unit in which the scratch file is allocated. Blocks of similar sizes thus take
// extents of the same size, and can reuse each other's space.
const extentUnit = 2 << 10

// blockStore keeps the blocks of all sorted runs of a query: in memory while there is room, and otherwise
// in one scratch file. Each block is read once, which frees its space. It is safe for concurrent use.
type blockStore struct {
	dir                string
	maxMemory, maxDisk int64

	// spare has the memory of blocks that have been read. A long query writes far more blocks than it holds at once.
	spare sync.Pool

	mu     sync.Mutex
	memory int64
	file   *os.File
	linked bool              // the file still has a name
	size   int64             // of the file
	free   map[int64][]int64 // offsets of unused extents, by their size
}

// block says where some bytes are stored.
type block struct {
	data   []byte // nil: they are in the file
	offset int64
	length int
}

func (b *block) extent() int64 { return (int64(b.length) + extentUnit - 1) / extentUnit * extentUnit }

// put stores a copy of data.
func (s *blockStore) put(data []byte) (block, error) {
	b := block{length: len(data)}
	file, err := s.allocate(&b)
	if err == nil && file == nil {
		b.data = s.clone(data)
	} else if err == nil {
		if _, err = file.WriteAt(data, b.offset); err != nil {
			err = fmt.Errorf("cannot write the query's temporary file: %w", err)
		}
	}
	return b, err
}

// fullBlock has room for a block that is full and not compressed, unless its last entry is large.
type fullBlock [blockBytes + 8<<10]byte

func (s *blockStore) clone(data []byte) []byte {
	if len(data) < blockBytes || len(data) > len(fullBlock{}) {
		return slices.Clone(data)
	}

	spare, _ := s.spare.Get().(*fullBlock)
	if spare == nil {
		spare = new(fullBlock)
	}
	return append(spare[:0], data...)
}

// recycle takes the memory of a block that nothing points to.
func (s *blockStore) recycle(data []byte) {
	if cap(data) == len(fullBlock{}) {
		s.spare.Put((*fullBlock)(data[:cap(data)]))
	}
}

// isRoomy reports whether the scratch file may grow large, and has taken only a small part of its limit.
func (s *blockStore) isRoomy() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.maxDisk >= 1<<30 && s.size < s.maxDisk/4
}

// allocate finds room for a block. It returns the scratch file, or nil if the room is in memory.
func (s *blockStore) allocate(b *block) (*os.File, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.memory+int64(b.length) <= s.maxMemory {
		s.memory += int64(b.length)
		return nil, nil
	}
	if free := s.free[b.extent()]; len(free) > 0 {
		b.offset, s.free[b.extent()] = free[len(free)-1], free[:len(free)-1]
		return s.file, nil
	}
	if s.size+b.extent() > s.maxDisk {
		return nil, &DiskError{Limit: s.maxDisk}
	}
	if s.file == nil {
		if err := s.create(); err != nil {
			return nil, fmt.Errorf("cannot create the query's temporary file: %w", err)
		}
	}
	b.offset = s.size
	s.size += b.extent()
	return s.file, nil
}

// create makes the scratch file. Where the system allows it, the file loses its name at once, so that not
// even a crash leaves it behind.
func (s *blockStore) create() (err error) {
	dir := cmp.Or(s.dir, os.TempDir())
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if s.file, err = os.CreateTemp(dir, "sort-*"); err != nil {
		return err
	}
	s.linked, s.free = os.Remove(s.file.Name()) != nil, map[int64][]int64{}
	return nil
}

// take returns the bytes of a block and frees the block. It may use buf, which it then replaces if that is
// too small.
func (s *blockStore) take(b block, buf *[]byte) ([]byte, error) {
	defer s.release(b)
	if b.data != nil {
		return b.data, nil
	}
	*buf = slices.Grow((*buf)[:0], b.length)[:b.length]
	if _, err := s.file.ReadAt(*buf, b.offset); err != nil { // the file was set before the block was made
		return nil, fmt.Errorf("cannot read the query's temporary file: %w", err)
	}
	return *buf, nil
}

// release frees a block.
func (s *blockStore) release(b block) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if b.data != nil {
		s.memory -= int64(b.length)
	} else {
		s.free[b.extent()] = append(s.free[b.extent()], b.offset)
	}
}

// close removes the scratch file. No other call may be in progress.
func (s *blockStore) close() error {
	if s.file == nil {
		return nil
	}
	err := s.file.Close()
	if s.linked {
		err = errors.Join(err, os.Remove(s.file.Name()))
	}
	return err
}
