package stagetest

import (
	"maps"
	"slices"
)

// Store implements windows.State and windows.Scratch. The zero value is an empty store.
type Store struct {
	// Entries has the values by their keys.
	Entries map[string][]byte
	// Written counts the bytes of all keys and values that were set.
	Written int
	// Err, unless it is nil, is the result of every method.
	Err error
}

// Get returns a copy of a value, or nil if the key is absent.
func (s *Store) Get(key []byte) ([]byte, error) { return slices.Clone(s.Entries[string(key)]), s.Err }

// Scan visits the entries with lo <= key < hi in order. It overwrites the slices after each visit,
// so that a caller that keeps them fails its test.
func (s *Store) Scan(lo, hi []byte, visit func(key, value []byte) error) error {
	if s.Err != nil {
		return s.Err
	}
	for _, name := range slices.Sorted(maps.Keys(s.Entries)) {
		if name < string(lo) || name >= string(hi) {
			continue
		}
		key, value := []byte(name), slices.Clone(s.Entries[name])
		if err := visit(key, value); err != nil {
			return err
		}
		clear(key)
		clear(value)
	}
	return nil
}

// Set stores a copy of a value.
func (s *Store) Set(key, value []byte) error {
	if s.Entries == nil {
		s.Entries = map[string][]byte{}
	}
	s.Entries[string(key)] = append([]byte{}, value...)
	s.Written += len(key) + len(value)
	return s.Err
}

// DeleteRange deletes the entries with lo <= key < hi.
func (s *Store) DeleteRange(lo, hi []byte) error {
	maps.DeleteFunc(s.Entries, func(key string, _ []byte) bool { return key >= string(lo) && key < string(hi) })
	return s.Err
}

// Batch implements windows.Batch. Like a real batch, it has no effect until it is applied.
type Batch []func(*Store)

// Set implements windows.Batch.
func (b *Batch) Set(key, value []byte) {
	key, value = slices.Clone(key), slices.Clone(value)
	*b = append(*b, func(s *Store) { _ = s.Set(key, value) })
}

// Delete implements windows.Batch.
func (b *Batch) Delete(key []byte) {
	name := string(key)
	*b = append(*b, func(s *Store) { delete(s.Entries, name) })
}

// DeleteRange implements windows.Batch.
func (b *Batch) DeleteRange(lo, hi []byte) {
	lo, hi = slices.Clone(lo), slices.Clone(hi)
	*b = append(*b, func(s *Store) { _ = s.DeleteRange(lo, hi) })
}

// Apply makes the changes of a batch in their order.
func (s *Store) Apply(b Batch) {
	for _, change := range b {
		change(s)
	}
}
