package store

import (
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"
)

// Scratch is disk space for what a core can't keep in memory between two
// flushes. It is neither synced nor logged, and empty after Open. One goroutine
// writes; several may read.
type Scratch struct {
	// Set by Store.Scratch.
	dir     string
	reserve int64
	fs      *guardedFS
	db      hiddenDB
	limit   int // bytes in the memtable at which it is flushed

	// Owned by the goroutine that writes.
	memBytes int             // bytes written since the last flush began
	flushed  <-chan struct{} // closed when the last flush has ended; nil: there was none
}

// Scratch returns the store's scratch space and makes it on the first call. It
// is closed with the store.
func (s *Store) Scratch() (*Scratch, error) {
	s.scratchMu.Lock()
	defer s.scratchMu.Unlock()
	if s.scratch != nil {
		return s.scratch, nil
	}
	c := &Scratch{dir: s.path(scratchDir), reserve: s.opts.ReserveBytes, fs: newGuardedFS(s.opts.FS), limit: s.opts.MemTableSize}
	e := engineOptions(s.opts, c.fs)
	// Pebble would hold up a writer until a full disk has room. The limit is
	// therefore kept here, and Pebble's own is out of reach.
	e.MemTableSize *= 2
	e.MemTableStopWritesThreshold = 4
	// Pebble repeats what failed until it succeeds; that is how a full disk is
	// seen to have room again.
	e.EventListener.FlushEnd = func(i pebble.FlushInfo) { c.fs.backgroundDone(i.Err) }
	e.EventListener.CompactionEnd = func(i pebble.CompactionInfo) { c.fs.backgroundDone(i.Err) }
	var err error
	if c.db, err = pebble.Open(c.dir, e); err != nil {
		return nil, fmt.Errorf("cannot open the temporary state directory %s: %w", c.dir, classify(err))
	}
	s.scratch = c
	return c, nil
}

// Set stores value under key. On a full disk it returns ErrDiskFull.
func (s *Scratch) Set(key, value []byte) error {
	if err := s.reserveMemory(len(key) + len(value)); err != nil {
		return err
	}
	return s.wrap("write", pebbleDB(s.db).Set(key, value, pebble.NoSync))
}

// DeleteRange removes the keys in [lo, hi). An empty range is no change.
func (s *Scratch) DeleteRange(lo, hi []byte) error {
	if !less(lo, hi) {
		return nil
	}
	if err := s.reserveMemory(len(lo) + len(hi)); err != nil {
		return err
	}
	return s.wrap("write", pebbleDB(s.db).DeleteRange(lo, hi, pebble.NoSync))
}

// Get and Scan are as Store's.
func (s *Scratch) Get(key []byte) ([]byte, error) {
	v, err := getFrom(pebbleDB(s.db), key)
	return v, s.wrap("read", err)
}

// Scan visits the keys in [lo, hi) in order, as they were when it began.
func (s *Scratch) Scan(lo, hi []byte, visit func(key, value []byte) error) error {
	return scanIn(pebbleDB(s.db), s.dir, lo, hi, visit)
}

// entryOverhead is what an entry takes in memory beside its key and value.
const entryOverhead = 64

// reserveMemory reserves n bytes of the memtable. When the limit is reached it starts a flush
// in the background, after the flush before has ended.
func (s *Scratch) reserveMemory(n int) error {
	if s.fs.isDetached.Load() {
		return s.wrap("write", ErrFailed)
	}
	if err := s.fs.background(); err != nil {
		return s.wrap("write", err)
	}
	if s.memBytes += n + entryOverhead; s.memBytes < s.limit {
		return nil
	}
	s.memBytes -= n + entryOverhead
	if err := s.fs.checkFree(s.dir, s.reserve); err != nil {
		return s.wrap("write", err)
	}
	if s.flushed != nil {
		select {
		case <-s.fs.failed: // left from an earlier failure
		default:
		}
		select {
		case <-s.flushed:
		case <-s.fs.failed:
			if err := s.fs.background(); err != nil {
				return s.wrap("write", err)
			}
			return s.wrap("write", errors.New("the write was aborted, because an earlier write to the disk has just failed; try again"))
		}
	}
	var err error
	if s.flushed, err = pebbleDB(s.db).AsyncFlush(); err != nil {
		return s.wrap("write", err)
	}
	s.memBytes = n + entryOverhead
	return nil
}

func (s *Scratch) wrap(op string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("cannot %s temporary state in %s: %w", op, s.dir, classify(err))
}

// close drops the space. Its files would be removed by the next Open; removing
// them here gives the room back earlier.
func (s *Scratch) close() error {
	err := pebbleDB(s.db).Close()
	if errors.Is(classify(err), ErrDiskFull) {
		err = nil
	}
	return errors.Join(err, s.fs.RemoveAll(s.dir))
}
