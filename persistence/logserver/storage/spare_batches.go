package storage

import "github.com/cockroachdb/pebble/v2"

const (
	// retainedBytes is the size up to which the memory of a Pebble batch is used
	// again: that of any build, as the memory doubles when it grows.
	retainedBytes = 2 * maxBuildBytes
	// maxSpare is one batch that is filled while another is committed.
	maxSpare = 2
)

// spareBatches holds Pebble batches of one database for the next builds: growing
// one for each build is an eighth of what a busy log's processor does. Pebble's own
// pool keeps small ones, and only until the next garbage collection.
type spareBatches chan *pebble.Batch

func newSpareBatches() spareBatches { return make(spareBatches, maxSpare) }

// put takes a batch that was committed.
func (s spareBatches) put(b *pebble.Batch) {
	b.Reset()
	select {
	case s <- b:
	default:
		_ = b.Close() // only memory
	}
}

// newBatch returns an empty batch and where it goes after its commit.
func (e *engine) newBatch() (*pebble.Batch, spareBatches) {
	e.mu.RLock()
	defer e.mu.RUnlock()
	select {
	case b := <-e.spare:
		return b, e.spare
	default:
		return e.db.NewBatch(pebble.WithMaxRetainedSizeBytes(retainedBytes)), e.spare
	}
}
