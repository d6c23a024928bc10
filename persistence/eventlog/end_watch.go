package eventlog

import (
	"context"
	"errors"
	"sync"

	"github.com/gemello/gemello/internal/pause"
)

// endWatchBytes bounds a fetch of the endWatch, which needs only the offsets.
const endWatchBytes = 64 << 10

// endWatch tells budgeted readers when partitions of a log in another process have more.
//
// Kafka reports that only by answering a fetch that waits. Such a fetch takes a connection,
// and brings records whether or not there is memory for them; so one reader waits for all,
// and throws the records away. The zero value is ready for use.
type endWatch struct {
	mu     sync.Mutex // guards the following, and the fields of each watchedEnd
	ends   map[topicPartition]*watchedEnd
	users  int           // calls of enter without their leave
	reader *Reader       // nil while there is no user
	done   chan struct{} // closed when the goroutine of reader has ended
}

type watchedEnd struct {
	topicPartition
	assignment uint64
	users      int
	next       int64         // the partition has committed records or markers before this offset
	moved      chan struct{} // closed and renewed when next or err changes
	err        error         // why the partition is not watched any more
}

// enter has a partition watched until leave is called; from an offset on, if nobody watches it yet.
func (w *endWatch) enter(l *Log, tp topicPartition, from int64) (_ *watchedEnd, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.reader == nil {
		if w.reader, err = newReader(l, ReaderOptions{MaxBytes: endWatchBytes, MaxPartitionBytes: endWatchBytes}); err != nil {
			return nil, err
		}
		w.ends, w.done = map[topicPartition]*watchedEnd{}, make(chan struct{})
		go w.follow(w.reader, w.ends, w.done)
	}
	e := w.ends[tp]
	if e == nil {
		e = &watchedEnd{topicPartition: tp, next: from, moved: make(chan struct{})}
		e.assignment = w.reader.Assign(tp.topic, tp.partition, from)
		w.ends[tp] = e
	}
	e.users++
	w.users++
	return e, nil
}

// leave ends what enter began. e may be nil.
func (w *endWatch) leave(e *watchedEnd) {
	if e == nil {
		return
	}
	w.mu.Lock()
	reader, done := w.reader, w.done
	if e.users--; e.users == 0 && w.ends[e.topicPartition] == e {
		delete(w.ends, e.topicPartition)
		reader.Unassign(e.topic, e.partition)
	}
	w.users--
	last := w.users == 0
	if last {
		w.reader = nil
	}
	w.mu.Unlock()
	if last {
		reader.Close()
		<-done
	}
}

// beyond returns a channel that is closed when a partition may have records from an offset on,
// or nil if it has some now. The error says why the partition is not watched any more.
func (w *endWatch) beyond(e *watchedEnd, offset int64) (<-chan struct{}, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if e.err != nil || e.next > offset {
		return nil, e.err
	}
	return e.moved, nil
}

func (w *endWatch) follow(reader *Reader, ends map[topicPartition]*watchedEnd, done chan<- struct{}) {
	defer close(done)
	for {
		batches, err := reader.Poll(context.Background())
		if errors.Is(err, ErrClosed) {
			return
		}
		w.mu.Lock()
		for _, b := range batches {
			tp := topicPartition{b.Topic, b.Partition}
			e := ends[tp]
			if e == nil || e.assignment != b.Assignment {
				continue
			}
			if e.next, e.err = max(b.Next, b.Stable), b.Err; e.err != nil {
				delete(ends, tp)
			}
			close(e.moved)
			e.moved = make(chan struct{})
		}
		w.mu.Unlock()
		if err != nil {
			pause.For(context.Background(), budgetedRetryDelay)
		}
	}
}
