package amqp

import "sync"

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
)

// signInQueue starts the sign-ins of a connection in the order of their arrival, a few at a time. If the
// connection's reader waited for a turn itself, the messages of the connected devices would be stuck
// behind thousands of attach frames. The reader waits only when the queue is full.
type signInQueue struct {
	spare chan struct{} // holds a token for each of the server's spare turns that is in use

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

func newSignInQueue(spare chan struct{}) *signInQueue {
	q := &signInQueue{spare: spare}
	q.room.L = &q.mu
	return q
}

// add queues a request of the given size. start is called under the queue's lock. It must pass the work
// to another goroutine, which calls done at the end.
func (q *signInQueue) add(size int, start func(done func())) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for q.bytes >= maxQueuedSignIns {
		q.room.Wait()
	}
	q.waiting = append(q.waiting, signIn{start, size + queuedOverhead})
	q.bytes += size + queuedOverhead
	q.startLocked()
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
		q.bytes -= next.bytes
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
	q.waiting, q.bytes = nil, 0
}
