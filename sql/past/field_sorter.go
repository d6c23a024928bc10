package past

import (
	"context"
	"encoding/binary"

	"github.com/gemello/gemello/windows"
)

// FieldSorter orders entries of several fields by a time, on disk if they are many. Within a time, entries with
// equal keys come together, in the order in which they were added.
type FieldSorter struct {
	sorter     sorter
	count      uint64
	bytes      int64
	key, value []byte
}

// NewFieldSorter returns a sorter that uses the limits and Pace of the options, and an eighth of their memory.
// The caller must close the sorter.
func NewFieldSorter(ctx context.Context, o Options) *FieldSorter {
	return &FieldSorter{sorter: newLoneSorter(ctx, o)}
}

// Add copies an entry.
func (s *FieldSorter) Add(t windows.Tick, key []byte, fields ...[]byte) error {
	s.count++
	s.key, s.value = binary.BigEndian.AppendUint64(appendField(appendTime(s.key[:0], t), key), s.count), s.value[:0]
	for _, field := range fields {
		s.value = appendField(s.value, field)
	}

	// Compression only pays when it keeps the entries off the disk.
	s.bytes += int64(len(s.key) + len(s.value))
	s.sorter.codec.raw = s.bytes < s.sorter.codec.store.maxMemory/2

	return s.sorter.add(s.key, s.value)
}

// Drain calls visit for each entry in order. The arguments are valid only during the call.
func (s *FieldSorter) Drain(visit func(key []byte, fields [][]byte) error) error {
	var fields [][]byte
	split := func(key, value []byte) error {
		if err := s.sorter.pacer.step(len(value)); err != nil {
			return err
		}
		for fields = fields[:0]; len(value) > 0; {
			var field []byte
			field, value = cutField(value)
			fields = append(fields, field)
		}
		key, _ = cutField(key[timeBytes:])
		return visit(key, fields)
	}

	if len(s.sorter.runs) == 0 { // nothing to merge
		return s.sorter.emptyBuffer(split)
	}
	return s.sorter.drain(nil, split)
}

// Close removes the scratch file.
func (s *FieldSorter) Close() error { return s.sorter.codec.store.close() }
