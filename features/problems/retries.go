package problems

import (
	"sync"
	"time"

	"github.com/gemello/gemello/features/problems/causes"
)

// retries remembers how many dead letters each sink had counted when its last retry ended. A retry does not lower
// that count, and describes only its own work.
type retries struct {
	since time.Time // when this node began to count

	mu   sync.Mutex
	seen map[string]retryMark // by sink
}

type retryMark struct {
	id          string
	deadLetters int64
}

// subtract leaves in the count of each sink only the dead letters that came after its last retry.
func (r *retries) subtract(sinks []causes.Sink) {
	r.mu.Lock()
	defer r.mu.Unlock()

	seen := map[string]retryMark{}
	for i := range sinks {
		s := &sinks[i]
		if s.Retry == nil || s.Retry.Finished.Before(r.since) { // a running retry has no such time yet
			continue
		}

		mark := r.seen[s.Name]
		if mark.id != s.Retry.ID {
			mark = retryMark{id: s.Retry.ID, deadLetters: s.DeadLetters}
		}

		// Another node may have restarted, and lost its part of the count.
		mark.deadLetters = min(mark.deadLetters, s.DeadLetters)
		seen[s.Name] = mark
		s.DeadLetters -= mark.deadLetters
	}
	r.seen = seen
}
