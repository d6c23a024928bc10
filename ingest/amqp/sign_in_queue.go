package amqp

import (
	"sync"
	"sync/atomic"
)

const (
	// ownSignIns is how many sign-ins a connection may always have in progress, and maxSignIns how many
	// it may have while the server has spare turns. In a cluster, each sign-in waits for the log, so a
	// connection with thousands of devices needs many at once.
	ownSignIns = 8
	maxSignIns = 128
	// spareSignIns is the number of spare turns. It keeps a hundred such connections from filling the
	// partitions' mailboxes, which the connected devices need too.
	spareSignIns = 256

	// maxQueuedSignIns bounds the bytes of the requests that wait on one connection. Each request counts
	// queuedOverhead more than its encoded size.
	maxQueuedSignIns = 4 << 20
	queuedOverhead   = 256
	// Once sharedQueuedSignIns bytes wait on all connections together, each connection may queue only
	// ownQueuedSignIns. The device limit cannot protect this memory, because it applies after the wait.
	sharedQueuedSignIns = 8 << 20
	ownQueuedSignIns    = 4 << 10
)

// signInQueue starts the sign-ins of a connection in the order of their arrival, a few at a time. If the
// connection's reader waited for a turn itself, the messages of the connected devices would be stuck
// behind thousands of attach frames. The reader waits only when the queue is full.
type signInQueue struct {
	spare chan struct{} // holds a token for each of the server's spare turns that is in use
	total *atomic.Int64 // the bytes in all queues of the server

	mu      sync.Mutex // guards the following
	room    sync.Cond  // signaled when bytes falls
	waiting []signIn
	bytes   int
	running int // those beyond ownSignIns use spare turns
}

type signIn struct {
	start func(done func())
	bytes int
}

func newSignInQueue(spare chan struct{}, total *atomic.Int64) *signInQueue {
	q := &signInQueue{spare: spare, total: total}
	q.room.L = &q.mu
	return q
}

// add queues a request of the given size. start is called under the queue's lock. It must pass the work
// to another goroutine, which calls done at the end.
func (q *signInQueue) add(size int, start func(done func())) {
	q.mu.Lock()
	defer q.mu.Unlock()
	// The reader waits only behind its own requests, so other connections need not wake it.
	for q.bytes >= maxQueuedSignIns || q.bytes >= ownQueuedSignIns && q.total.Load() >= sharedQueuedSignIns {
		q.room.Wait()
	}
	q.waiting = append(q.waiting, signIn{start, size + queuedOverhead})
	q.countLocked(size + queuedOverhead)
	q.startLocked()
}

func (q *signInQueue) countLocked(bytes int) {
	q.bytes += bytes
	q.total.Add(int64(bytes))
}

func (q *signInQueue) startLocked() {
	for len(q.waiting) > 0 && q.running < maxSignIns {
		if q.running >= ownSignIns {
			select {
			case q.spare <- struct{}{}:
			default:
				return
			}
		}
		next := q.waiting[0]
		q.waiting[0] = signIn{}
		if q.waiting = q.waiting[1:]; len(q.waiting) == 0 {
			q.waiting = nil
		}
		q.running++
		q.countLocked(-next.bytes)
		q.room.Signal()
		next.start(q.done)
	}
}

func (q *signInQueue) done() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.running--; q.running >= ownSignIns {
		<-q.spare
	}
	q.startLocked()
}

// discard drops the waiting sign-ins of a connection that has ended.
func (q *signInQueue) discard() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.waiting = nil
	q.countLocked(-q.bytes)
}
