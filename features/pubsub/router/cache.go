package router

import (
	"cmp"
	"slices"
	"sync"

	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// chunk has all messages among the offsets from first up to next. Its elements are never changed.
type chunk struct {
	first, next int64
	messages    []*bus.Message
	bytes       int64
	// start is 0 unless the chunk has only the messages that were copied. It is then where the log began,
	// and round is state.Copies.Before of the round that made the copies.
	start, round int64
}

// from returns the messages at and after an offset.
func (c *chunk) from(offset int64) []*bus.Message {
	i, _ := slices.BinarySearchFunc(c.messages, offset, func(m *bus.Message, offset int64) int { return cmp.Compare(m.Offset, offset) })
	return c.messages[i:]
}

func (c *chunk) has(offset int64) bool { return c.first <= offset && offset < c.next }

func (c *chunk) add(next int64, messages []*bus.Message) {
	c.next, c.messages = next, append(c.messages, messages...)
	for _, m := range messages {
		c.bytes += state.SizeOf(m)
	}
}

// A recent chunk is complete when it has chunkBytes or chunkRecords. Loaded chunks have at most that size.
const (
	chunkBytes   = 256 << 10
	chunkRecords = 1024
)

// cache holds decoded messages for all subscribers of a node: the newest messages, and older chunks that
// a subscriber has had to load. The two have separate budgets, so that subscribers who are far behind
// cannot drive out what all others are about to read.
type cache struct {
	mu             sync.RWMutex // guards the following
	recent, loaded shelf
}

type shelf struct {
	chunks       []*chunk // oldest first
	bytes, limit int64
}

func newCache(bytes int64) *cache {
	return &cache{recent: shelf{limit: bytes / 2}, loaded: shelf{limit: bytes / 2}}
}

// trim always keeps the newest chunk.
func (s *shelf) trim() {
	for len(s.chunks) > 1 && s.bytes > s.limit {
		s.bytes -= s.chunks[0].bytes
		s.chunks[0] = nil
		s.chunks = s.chunks[1:]
	}
}

func (s *shelf) find(offset int64) *chunk {
	for _, c := range slices.Backward(s.chunks) {
		if c.has(offset) {
			return c
		}
	}
	return nil
}

// addRecent takes the messages among the offsets that follow those of the previous call.
func (c *cache) addRecent(first, next int64, messages []*bus.Message) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := &c.recent
	if n := len(s.chunks); n == 0 || s.chunks[n-1].bytes >= chunkBytes || s.chunks[n-1].next-s.chunks[n-1].first >= chunkRecords {
		s.chunks = append(s.chunks, &chunk{first: first, bytes: chunkOverhead})
		s.bytes += chunkOverhead
	}
	last := s.chunks[len(s.chunks)-1]
	s.bytes -= last.bytes
	last.add(next, messages)
	s.bytes += last.bytes
	s.trim()
}

// chunkOverhead is charged for each chunk. It also keeps the lists of chunks short.
const chunkOverhead = 16 << 10

func (c *cache) addLoaded(loaded chunk) {
	c.mu.Lock()
	defer c.mu.Unlock()
	loaded.bytes += chunkOverhead
	c.loaded.chunks = append(c.loaded.chunks, &loaded)
	c.loaded.bytes += loaded.bytes
	c.loaded.trim()
}

// get returns a copy of the chunk that has an offset.
func (c *cache) get(offset int64) (chunk, bool) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	found := c.recent.find(offset)
	if found == nil {
		found = c.loaded.find(offset)
	}
	if found == nil {
		return chunk{}, false
	}
	return *found, true
}

// oldestRecent returns the offset from which on the cache has all messages, or head if it has none.
func (c *cache) oldestRecent(head int64) int64 {
	c.mu.RLock()
	defer c.mu.RUnlock()
	if len(c.recent.chunks) == 0 {
		return head
	}
	return c.recent.chunks[0].first
}
