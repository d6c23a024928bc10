package streams

import (
	"github.com/gemello/gemello/persistence/store"
)

// lazyScratch opens the scratch space of a store at the first write. Most cores never spill, and an open
// scratch space costs as much memory and as many open files as the store itself. Only the core's goroutine
// uses a lazyScratch.
type lazyScratch struct {
	store *store.Store
	open  *store.Scratch // nil before the first write
}

// Set implements windows.Scratch.
func (s *lazyScratch) Set(key, value []byte) (err error) {
	if s.open == nil {
		if s.open, err = s.store.Scratch(); err != nil {
			return err
		}
	}
	return s.open.Set(key, value)
}

// DeleteRange implements windows.Scratch.
func (s *lazyScratch) DeleteRange(lo, hi []byte) error {
	if s.open == nil {
		return nil
	}
	return s.open.DeleteRange(lo, hi)
}

// Get implements windows.Scratch.
func (s *lazyScratch) Get(key []byte) ([]byte, error) {
	if s.open == nil {
		return nil, nil
	}
	return s.open.Get(key)
}

// Scan implements windows.Scratch.
func (s *lazyScratch) Scan(lo, hi []byte, visit func(key, value []byte) error) error {
	if s.open == nil {
		return nil
	}
	return s.open.Scan(lo, hi, visit)
}
