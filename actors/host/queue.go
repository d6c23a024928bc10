package host

import (
	"sync"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/offsetgap"
)

// Limits of a queue in bytes of keys and values.
const (
	queueMost  = 6 << 20
	queueLeast = 256 << 10
)

// queue carries batches from a feed to the host of one core. It holds at most
// high bytes and one fetch: above that the feed pauses the partition, and resumes
// it when the host has drained the queue to a third. Pausing a partition throws
// away what the client has buffered for it, so the two are far apart.
type queue struct {
	ready    chan struct{} // holds one token while batches wait
	answered chan struct{} // holds one token after Feed.Watch has asked the log
	high     int
	gaps     offsetgap.List // of the partition

	mu      sync.Mutex // guards the following; nothing is called while it is held
	batches []eventlog.Batch
	bytes   int
	paused  bool
	stable  int64   // newest last stable offset that the feed has seen
	asked   Reading // when the log was last asked for it: all that was there by then lies below
}

// newQueue returns a queue for a share of a node's input in memory.
func newQueue(share int) *queue {
	return &queue{ready: make(chan struct{}, 1), answered: make(chan struct{}, 1), high: max(queueLeast, min(queueMost, share))}
}

// push appends a batch and reports whether the partition must be paused now.
func (q *queue) push(b eventlog.Batch) (mustPause bool) {
	q.mu.Lock()
	q.batches = append(q.batches, b)
	q.bytes += b.Bytes()
	q.stable = max(q.stable, b.Stable)
	if q.bytes > q.high && !q.paused {
		q.paused, mustPause = true, true
	}
	q.mu.Unlock()
	pause.Wake(q.ready)
	return mustPause
}

// pop takes the oldest batch and reports whether the partition must be resumed.
func (q *queue) pop() (b eventlog.Batch, ok, resume bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.batches) == 0 {
		return eventlog.Batch{}, false, false
	}
	b = q.batches[0]
	q.batches[0] = eventlog.Batch{}
	q.batches = q.batches[1:]
	q.bytes -= b.Bytes()
	if q.paused && q.bytes < q.high/3 {
		q.paused, resume = false, true
	}
	if len(q.batches) > 0 {
		pause.Wake(q.ready)
	}
	return b, true, resume
}

// remind signals ready if batches wait. A host calls it if it has used that signal for other input.
func (q *queue) remind() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.batches) > 0 {
		pause.Wake(q.ready)
	}
}

// full reports whether the feed holds the partition back.
func (q *queue) full() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.paused
}

// idleSince reports whether a core at position next has read all there was at a
// moment, and that moment: no batch waits, nothing is paused, and the position is
// the last stable offset as the log said it then. Before an answer that is newer
// than the silence there is no idleness: the log may be out of reach, or this
// process may have been frozen, while records came.
func (q *queue) idleSince(next int64) (Reading, bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.asked, len(q.batches) == 0 && !q.paused && next >= q.stable
}

// known notes the log's answer to a question for the last stable offset that was
// put at a moment.
func (q *queue) known(stable int64, asked Reading) {
	q.mu.Lock()
	q.stable, q.asked = max(q.stable, stable), asked
	q.mu.Unlock()
}

// lag returns how many offsets lie between next and the last stable offset.
func (q *queue) lag(next int64) int64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.gaps.Count(next, q.stable)
}
