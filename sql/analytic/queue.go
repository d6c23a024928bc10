package analytic

import (
	"crypto/sha256"
	"encoding/binary"
	"iter"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowstore"
)

const (
	// chunkBytes is the size from which the tail of a queue becomes a chunk.
	chunkBytes = 512
	// maxChunkKey is the longest key that the names of chunks repeat. A longer key is hashed.
	maxChunkKey = 64
)

// entry is what a call keeps of one row.
type entry struct {
	time    windows.Tick
	payload []byte
}

func appendEntry(dst []byte, e entry) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(e.payload)))
	dst = binary.LittleEndian.AppendUint64(dst, uint64(e.time))
	return append(dst, e.payload...)
}

// cutEntry returns the entry at the start of b, and its size. If b is malformed, the stage fails and
// the size is that of b.
func (s *Stage) cutEntry(b []byte) (e entry, size int) {
	n, at := binary.Uvarint(b)
	if at <= 0 || len(b) < at+8 || n > uint64(len(b)-at-8) {
		s.damaged("a queue is malformed")
		return entry{}, len(b)
	}
	size = at + 8 + int(n)
	return entry{windows.Tick(binary.LittleEndian.Uint64(b[at:])), b[at+8 : size]}, size
}

// queue is a double-ended queue of entries, ordered by time. It consists of the head, the chunks
// numbered from low to high-1, and the tail.
//
// Only the head and the tail belong to the state of the key. Each chunk is stored by itself and never
// changes. If the whole queue were one value, a key with a million entries could not be spilled, and
// every commit would write all of its entries again.
//
// The methods are those of [Stage], because they read chunks, and they work on the current key. An
// entry that they return is valid until the queue changes.
type queue struct {
	head, tail []byte
	low, high  uint64
	len        int64
	id         uint32 // among the queues of a key
}

// chunkName returns the key of a chunk, which is valid until the next call.
func (s *Stage) chunkName(q *queue, number uint64) []byte {
	name := s.name[:0]
	if len(s.key) <= maxChunkKey {
		name = append(append(name, byte(len(s.key))), s.key...)
	} else {
		if s.keyHash == nil {
			sum := sha256.Sum256(s.key)
			s.keyHash = sum[:]
		}
		name = append(append(name, 0xff), s.keyHash...)
	}
	s.name = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(name, q.id), number)
	return s.name
}

// chunk returns a chunk that must exist, or nil after a failure.
func (s *Stage) chunk(q *queue, number uint64) *rowstore.Entry[[]byte] {
	e := s.chunks.Peek(s.chunkName(q, number))
	if e == nil {
		s.damaged("a part of a queue is missing")
	}
	return e
}

// takeChunk deletes a chunk and returns its entries.
func (s *Stage) takeChunk(q *queue, number uint64) []byte {
	e := s.chunk(q, number)
	if e == nil {
		return nil
	}
	entries := e.Value
	s.chunks.Delete(e)
	return entries
}

// push appends an entry with the time of the current row.
func (s *Stage) push(q *queue, payload []byte) { s.pushEntry(q, entry{s.row.Time, payload}) }

func (s *Stage) pushValue(q *queue, v *windows.Value) {
	s.payload = rowstore.AppendValue(s.payload[:0], v)
	s.push(q, s.payload)
}

func (s *Stage) pushEntry(q *queue, e entry) {
	if len(q.tail) >= chunkBytes {
		chunk, _ := s.chunks.Open(s.chunkName(q, q.high))
		chunk.Value = append([]byte(nil), q.tail...)
		q.high++
		q.tail = reusable(q.tail)
	}
	q.tail = appendEntry(q.tail, e)
	q.len++
}

// front returns the oldest entry of a queue that is not empty.
func (s *Stage) front(q *queue) entry {
	e, _ := s.cutEntry(s.firstPart(q))
	return e
}

// firstPart returns the head if the oldest entry is not in the tail, and otherwise the tail.
func (s *Stage) firstPart(q *queue) []byte {
	if len(q.head) == 0 && q.low < q.high {
		q.head = s.takeChunk(q, q.low)
		q.low++
	}
	if len(q.head) > 0 {
		return q.head
	}
	return q.tail
}

func (s *Stage) popFront(q *queue) {
	_, size := s.cutEntry(s.firstPart(q))
	switch q.len--; {
	case len(q.head) > size:
		q.head = q.head[size:]
	case len(q.head) > 0:
		q.head = nil
	case len(q.tail) > size:
		q.tail = q.tail[:copy(q.tail, q.tail[size:])]
	default:
		q.tail = reusable(q.tail)
	}
}

// back returns the newest entry of a queue that is not empty.
func (s *Stage) back(q *queue) entry {
	e, _ := s.cutEntry(q.tail[s.lastInTail(q):])
	return e
}

// lastInTail returns where the newest entry begins, after it has moved that entry to the tail.
func (s *Stage) lastInTail(q *queue) int {
	if len(q.tail) == 0 && q.low < q.high {
		q.high--
		q.tail = s.takeChunk(q, q.high)
	} else if len(q.tail) == 0 {
		q.tail, q.head = q.head, nil
	}
	for at := 0; ; {
		_, size := s.cutEntry(q.tail[at:])
		if at+size == len(q.tail) {
			return at
		}
		at += size
	}
}

func (s *Stage) popBack(q *queue) {
	at := s.lastInTail(q)
	q.tail = q.tail[:at]
	q.len--
}

// all yields the entries of a queue, the oldest first.
func (s *Stage) all(q *queue) iter.Seq[entry] {
	return func(yield func(entry) bool) {
		part := func(b []byte) bool {
			for len(b) > 0 {
				e, size := s.cutEntry(b)
				if !yield(e) {
					return false
				}
				b = b[size:]
			}
			return true
		}
		if !part(q.head) {
			return
		}
		for number := q.low; number < q.high; number++ {
			if chunk := s.chunk(q, number); chunk == nil || !part(chunk.Value) {
				return
			}
		}
		part(q.tail)
	}
}

// reusable returns an empty buffer: b, unless a large value has made b too large to keep.
func reusable(b []byte) []byte {
	if cap(b) > 8*chunkBytes {
		return nil
	}
	return b[:0]
}
