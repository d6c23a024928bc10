package inputs

import (
	"context"
	"errors"
	"time"

	"github.com/gemello/gemello/edge/forward"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

// queue keeps account of one input topic. Three offsets divide the topic:
//
//	start ── settled, still on disk ── head ── waiting ── end ── not counted yet
//
// The queue's goroutine counts new records, which moves end, and tidies the topic: it drops waiting
// records that have expired, have no room or have lost their module, and deletes settled records,
// which moves start. Subscriptions settle the records that the module has answered.
//
// Everybody who settles records begins at or before head and skips none, and settleLocked ignores
// a record before head. So each record is counted once, whoever reaches it first.
//
// The queue counts bytes itself, because the log reports compressed sizes and cannot say how many
// records a range of offsets holds.
type queue struct {
	s                    *Service
	topic, module, input string
	wake                 chan struct{} // there is something to tidy
	stop                 func()        // ends the goroutine and waits for it; only the service's goroutine uses it

	// Owned by the goroutine.
	start  int64
	tidied time.Time
	warned time.Time // about dropping for lack of room

	// Guarded by the service's lock.
	head, end             int64
	waiting, waitingBytes int64
	settled               map[outcome]int64
	kept                  []stretch // settled records that a pipeline may need again, oldest first
	keptBytes             int64
}

// stretch is a run of records that ends before an offset.
type stretch struct{ next, bytes int64 }

const (
	// Limits of one read of new records.
	scanRecords, scanBytes = 512, 128 << 10
	// tidySoon is how long a queue that has been quiet waits for more changes before it tidies.
	tidySoon = 50 * time.Millisecond
	// stretches is the limit divided by the size of a stretch.
	stretches = 64
	// stopTimeout bounds the last deletion, which waits for a sync of what may be a busy SD card.
	stopTimeout = 15 * time.Second
)

// settleLocked takes the oldest waiting record out of the queue.
func (q *queue) settleLocked(offset, size int64, o outcome) {
	if offset < q.head {
		return
	}
	q.head, q.waiting, q.waitingBytes = offset+1, q.waiting-1, q.waitingBytes-size
	q.settled[o]++
}

func (q *queue) run(ctx context.Context) {
	for {
		err := q.follow(ctx)
		if ctx.Err() != nil {
			break
		}
		q.s.o.Logger.Warn("cannot read the input of a module; retrying", "module", q.module, "input", q.input, "err", err)
		pause.For(ctx, retryDelay)
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTimeout)
	defer cancel()
	if _, piped := q.s.progress(q.topic); !piped {
		if err := q.deleteBefore(ctx, q.position()); err != nil {
			q.s.o.Logger.Warn("cannot record which input messages an edge module has received, so the module may get its last messages again", "module", q.module, "input", q.input, "err", err)
		}
	}
}

func (q *queue) position() int64 {
	q.s.mu.Lock()
	defer q.s.mu.Unlock()
	return q.head
}

// follow counts and tidies the topic until it fails or ctx ends.
func (q *queue) follow(ctx context.Context) error {
	tail, err := q.open(ctx)
	if err != nil {
		return err
	}
	defer tail.Close()
	timer := time.NewTimer(0)
	defer timer.Stop()
	var due time.Time // when to tidy next; zero: nothing is due
	plan := func(in time.Duration) {
		in = max(in, q.s.tidyEvery-time.Since(q.tidied))
		if at := time.Now().Add(in); due.IsZero() || at.Before(due) {
			due = at
			timer.Reset(in)
		}
	}
	for {
		b, err := tail.Read(ctx, scanRecords, scanBytes)
		if err != nil {
			return err
		}
		if q.count(&b); len(b.Records) > 0 {
			plan(tidySoon)
		}
		if !due.IsZero() && !time.Now().Before(due) {
			again, err := q.tidy(ctx)
			if err != nil && (ctx.Err() != nil || errors.Is(err, eventlog.ErrOffsetOutOfRange)) {
				return err
			} else if err != nil { // such as a full disk, which must not stop the deliveries
				q.s.o.Logger.Warn("cannot delete old messages of a module's input; retrying", "module", q.module, "input", q.input, "err", err)
				again = retryDelay
			}
			if due, q.tidied = (time.Time{}), time.Now(); again > 0 {
				plan(again)
			}
		}
		if tail.Moved() == nil {
			continue
		}
		select {
		case <-tail.Moved():
		case <-timer.C:
		case <-q.wake:
			plan(tidySoon)
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// open returns a tail at the first record that is not counted.
func (q *queue) open(ctx context.Context) (*eventlog.Tail, error) {
	info, err := q.s.o.Log.Topic(ctx, q.topic)
	if err != nil {
		return nil, err
	}
	ranges, err := q.s.o.Log.Offsets(ctx, q.topic)
	if err != nil {
		return nil, err
	}
	q.s.mu.Lock()
	defer q.s.mu.Unlock()
	// At the first call, or if an operator has deleted waiting records or the topic, count anew.
	if r := ranges[0]; r.Start > q.head || r.High < q.end {
		q.start, q.head, q.end = r.Start, r.Start, r.Start
		q.waiting, q.waitingBytes, q.kept, q.keptBytes = 0, 0, nil, 0
	}
	return q.s.o.Log.NewTail(info, 0, q.end), nil
}

// count adds new records to the waiting ones, and wakes whoever must act on them.
func (q *queue) count(b *eventlog.Batch) {
	s := q.s
	s.mu.Lock()
	defer s.mu.Unlock()
	if q.end = b.Next; len(b.Records) == 0 {
		return
	}
	for _, r := range b.Records {
		q.waiting, q.waitingBytes = q.waiting+1, q.waitingBytes+forward.Size(r)
	}
	for sub := range s.subscriptions {
		if sub.module == q.module {
			pause.Wake(sub.wake)
		}
	}
	level := s.levelLocked()
	for _, other := range s.queues {
		if other.waitingBytes > level {
			pause.Wake(other.wake)
		}
	}
}

func (q *queue) deleteBefore(ctx context.Context, offset int64) error {
	if offset <= q.start {
		return nil
	}
	if err := q.s.o.Log.DeleteRecords(ctx, q.topic, 0, offset); err != nil {
		return err
	}
	q.start = offset
	q.s.mu.Lock()
	defer q.s.mu.Unlock()
	if q.idleLocked() {
		q.s.Refresh() // the input may be reclaimed now
	}
	for len(q.kept) > 0 && q.kept[0].next <= offset {
		q.keptBytes, q.kept = q.keptBytes-q.kept[0].bytes, q.kept[1:]
	}
	return nil
}
