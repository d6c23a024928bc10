package gateway

import (
	"slices"
	"sync"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/ingest"
)

// PublishAll implements ingest.Link. A large batch goes to the log in parts, each of which
// waits for the rates and for room in the node's buffers.
func (l *link) PublishAll(all []ingest.Message, done func(error)) {
	result := &batchResult{pending: 1, done: done}
	var err error
	for part := range slices.Chunk(all, l.Limiter.partSize()) {
		l.Limiter.Messages(l.ctx, &l.usage, len(part))
		if l.ctx.Err() != nil {
			err = ingest.ErrClosed
			break
		}
		result.add()
		l.node.PublishAll(l.ctx, l.telemetry(), contentsOf(part), result.finish)
	}
	result.finish(err)
}

// batchResult calls done once, with the first error, when all parts of a batch have finished.
type batchResult struct {
	done func(error)

	mu      sync.Mutex // guards the following
	pending int        // parts in flight, and one more until the last part has been added
	err     error
}

func (r *batchResult) add() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.pending++
}

func (r *batchResult) finish(err error) {
	r.mu.Lock()
	if r.err == nil {
		r.err = err
	}
	r.pending--
	last, first := r.pending == 0, r.err
	r.mu.Unlock()
	if last {
		r.done(IngestError(first))
	}
}

func contentsOf(all []ingest.Message) []registry.Content {
	contents := make([]registry.Content, len(all))
	for i, m := range all {
		contents[i] = registry.Content(m)
	}
	return contents
}
