package storage

import (
	"cmp"
	"slices"
	"sync"
)

const (
	// tailShare is the size of the tail cache as a fraction of the block cache.
	tailShare = 8
	// maxTailBatches bounds the batches that one partition has in the tail cache.
	maxTailBatches = 256
)

// tailCache keeps the newest record batches in memory. Most readers are at the end of their
// partition, and opening a Pebble iterator for each read costs far more than the few records that
// the read returns.
//
// All partitions share one ring buffer, in which new batches overwrite the oldest ones. Memory
// therefore does not grow with the number of partitions, and holds no pointers.
//
// Invariants:
//
//   - A batch is added after its sync, and before its offsets are published.
//   - The batches of a partition have no gaps, and end at the partition's high watermark.
//   - No batch belongs to an aborted transaction, because an abort empties the partition's tail.
//     A read from the cache therefore needs no list of aborted transactions.
//
// Compacted topics are not cached, because compaction rewrites their batches.
type tailCache struct {
	mu   sync.RWMutex // guards the following, and the field tail of every partition
	ring []byte
	head int64 // bytes written so far; the ring holds the last len(ring) of them
}

// cachedBatch locates a batch in the ring.
type cachedBatch struct {
	base, next int64 // offsets
	at         int64 // the cache's head when the batch was added
	size       int
}

// newBatch is a batch that a build appends to a partition.
type newBatch struct {
	p          *partition
	base, next int64
	raw        []byte // valid until the build's requests are answered; nil empties the tail
}

// add caches the batches of a build that is durable.
func (c *tailCache) add(batches []newBatch) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, b := range batches {
		p := b.p
		if b.raw == nil || len(b.raw) > len(c.ring)/2 || p.conf.Load().compact {
			p.tail = nil
			continue
		}
		if len(p.tail) == maxTailBatches {
			p.tail = slices.Delete(p.tail, 0, maxTailBatches/4)
		}
		p.tail = append(p.tail, cachedBatch{base: b.base, next: b.next, at: c.head, size: len(b.raw)})
		n := copy(c.ring[c.head%int64(len(c.ring)):], b.raw)
		copy(c.ring, b.raw[n:])
		c.head += int64(len(b.raw))
	}
}

// read appends the batches that r asks for, up to the offset end, to buf. It returns false if the
// cache does not hold the first of these batches.
func (c *tailCache) read(p *partition, r Read, end int64, buf []byte) ([]byte, bool) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	first, _ := slices.BinarySearchFunc(p.tail, r.Offset+1, func(b cachedBatch, next int64) int { return cmp.Compare(b.next, next) })
	batches := p.tail[first:]
	if len(batches) == 0 || batches[0].base > r.Offset || batches[0].at < c.head-int64(len(c.ring)) || p.conf.Load().compact {
		return buf, false
	}
	n, size := 0, 0
	for n < len(batches) && batches[n].base < end && (size+batches[n].size <= r.MaxBytes || n == 0 && r.AtLeastOne) {
		size += batches[n].size
		n++
	}
	buf = slices.Grow(buf, size)
	for _, b := range batches[:n] {
		part := c.ring[b.at%int64(len(c.ring)):]
		part = part[:min(len(part), b.size)]
		buf = append(append(buf, part...), c.ring[:b.size-len(part)]...)
	}
	return buf, true
}
