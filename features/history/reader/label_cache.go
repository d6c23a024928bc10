package reader

import (
	"sync"

	"github.com/gemello/gemello/features/history/logsource"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows/rowid/newest"
)

const (
	// blockOffsets is the size of a block of the log. Block n begins at the offset n*blockOffsets.
	blockOffsets = 1 << 10
	// maxCachedLabels limits the cache to about 12 MiB, which cover over 60 million rows of the log.
	maxCachedLabels = 1 << 16
)

// labelCache remembers which windows are in the blocks of the log, and in the files for which the manifest
// does not tell. A corrected row can arrive at any later time, so each repair of an old day would otherwise
// read all newer rows. A full cache is emptied. The zero value is ready to use.
type labelCache struct {
	mu         sync.Mutex
	entries    int
	files      map[string]newest.Summary
	partitions map[partitionID]*knownBlocks
}

type partitionID struct {
	topic     string // the ID, which changes when a topic is created again
	partition int32
}

type knownBlocks struct {
	// last is the newest record in the blocks. If the log was set back, it no longer has this record.
	last   logsource.First
	blocks map[int64]history.PartInfo
}

// reserve makes room for an entry. The caller holds the lock.
func (c *labelCache) reserve() {
	if c.files == nil || c.entries == maxCachedLabels {
		c.entries, c.files, c.partitions = 0, map[string]newest.Summary{}, map[partitionID]*knownBlocks{}
	}
	c.entries++
}

func (c *labelCache) file(name string) (labels newest.Summary, known bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	labels, known = c.files[name]
	return labels, known
}

func (c *labelCache) putFile(name string, labels newest.Summary) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reserve()
	c.files[name] = labels
}

// unneeded returns the known blocks of which a filter selects nothing. They hold if the log still has last.
func (c *labelCache) unneeded(id partitionID, f *history.Filter) (blocks map[int64]bool, last logsource.First) {
	c.mu.Lock()
	defer c.mu.Unlock()
	known := c.partitions[id]
	if known == nil {
		return nil, last
	}
	blocks = make(map[int64]bool, len(known.blocks))
	for block, info := range known.blocks {
		blocks[block] = !f.Selects(&info)
	}
	return blocks, known.last
}

// putBlock notes the block whose newest record is last.
func (c *labelCache) putBlock(id partitionID, info history.PartInfo, last logsource.First) {
	c.mu.Lock()
	defer c.mu.Unlock()
	block := last.Offset / blockOffsets
	if known := c.partitions[id]; known != nil && known.blocks[block].Rows > 0 {
		return
	}
	c.reserve()
	if c.partitions[id] == nil {
		c.partitions[id] = &knownBlocks{blocks: map[int64]history.PartInfo{}}
	}
	known := c.partitions[id]
	known.blocks[block] = info
	if last.Offset >= known.last.Offset {
		known.last = last
	}
}

func (c *labelCache) forget(id partitionID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.partitions, id)
}
