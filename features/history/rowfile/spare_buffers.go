package rowfile

import "sync"

// SpareBuffers lets buffers use the memory of earlier buffers. A busy hub fills a buffer every second or
// two, and new memory for each buffer would make the garbage collector run more often. On a quiet hub,
// the collector frees the spare memory. The zero value is ready to use.
type SpareBuffers struct{ buffers, blocks sync.Pool }

// Take returns an empty buffer.
func (s *SpareBuffers) Take() *Buffer {
	if b, ok := s.buffers.Get().(*Buffer); ok {
		return b
	}
	return &Buffer{spare: s}
}

// Put takes back a buffer, which must not be used afterwards.
func (s *SpareBuffers) Put(b *Buffer) {
	for _, block := range b.blocks {
		if cap(block) == blockBytes {
			s.blocks.Put((*[blockBytes]byte)(block[:blockBytes]))
		}
	}
	clear(b.keys)
	clear(b.keyIDs)
	*b = Buffer{spare: s, entries: b.entries[:0], keys: b.keys[:0], keyIDs: b.keyIDs}
	s.buffers.Put(b)
}

// block returns an empty block with a capacity. s may be nil.
func (s *SpareBuffers) block(capacity int) []byte {
	if s != nil && capacity == blockBytes {
		if block, ok := s.blocks.Get().(*[blockBytes]byte); ok {
			return block[:0]
		}
	}
	return make([]byte, 0, capacity)
}
