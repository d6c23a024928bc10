package host

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Feed is the one consumer that all cores of a class on this node share: the
// devices cores have one and the pipelines cores another, so that each has a
// cursor of its own (design 3.6). It hands batches to the queue of the core
// that reads the partition.
//
// A reader has one fetch at a broker under way, and the broker holds it for up to half
// a second when none of its partitions has anything new. A partition whose queue was
// full for a moment would wait for the end of that: it is not part of the fetch. So
// partitions with a backlog are read by a reader of their own, which is never held for
// long, and go back to the other one when they have caught up. Asking for all of them
// more often instead would cost an idle node CPU.
type Feed struct {
	group         *Group
	quiet, behind *eventlog.Reader

	mu       sync.Mutex // guards assigned; the readers may be called while it is held
	assigned map[topicPartition]*assignment
}

// assignment is a partition that a core reads. All but the queue is guarded by the feed.
type assignment struct {
	queue  *queue
	reader *eventlog.Reader
	id     uint64    // of the reader's assignment
	next   int64     // offset after the last batch
	moved  time.Time // when the last batch came, or the partition to its reader
	failed bool      // the reader has given the partition up, and the core will too

	topicID   [16]byte // of the topic that the core reads; zeros if the core does not care
	confirmed bool     // the log has had that topic since the partition came to its reader
}

// caughtUp is how long a partition has to bring nothing before it leaves the reader of
// those with a backlog: one that is written to all the time stays there.
const caughtUp = time.Second

type topicPartition struct {
	topic     string
	partition int32
}

// NewFeed opens a feed for the cores of a kind. Its two readers share the bounds of one.
func (g *Group) NewFeed(kind string) (*Feed, error) {
	o := g.Reader
	o.MaxBytes /= 2
	o.Packed = true
	o.Patient = kind == KindPipelines // requests wait for devices cores
	quiet, err := g.Log.NewReader(o)
	if err != nil {
		return nil, err
	}
	o.MaxWait, o.Backlog, o.Patient = 20*time.Millisecond, true, false
	behind, err := g.Log.NewReader(o)
	if err != nil {
		quiet.Close()
		return nil, err
	}
	return &Feed{group: g, quiet: quiet, behind: behind, assigned: map[topicPartition]*assignment{}}, nil
}

// open assigns the partition from offset on and returns its queue; stable is the
// log's answer to a question put at asked. A queue of
// an earlier term is forgotten: batches that are still under way to it are
// dropped by the host, which knows its position.
func (f *Feed) open(topic string, topicID [16]byte, partition int32, offset, stable int64, asked Reading) *queue {
	q := newQueue(f.group.inputShare())
	q.gaps = f.group.Log.Gaps(topic, partition)
	q.known(stable, asked)
	f.mu.Lock()
	defer f.mu.Unlock()
	tp := topicPartition{topic, partition}
	if a := f.assigned[tp]; a != nil {
		a.reader.Unassign(topic, partition)
	}
	a := &assignment{queue: q, next: offset, topicID: topicID}
	f.assigned[tp] = a
	if offset < stable {
		f.read(tp, a, f.behind)
	} else {
		f.read(tp, a, f.quiet)
	}
	return q
}

// read lets reader go on with a partition, in place of the one that had it. The lock
// must be held.
func (f *Feed) read(tp topicPartition, a *assignment, reader *eventlog.Reader) {
	if a.reader != nil {
		a.reader.Unassign(tp.topic, tp.partition)
	}
	a.reader, a.moved = reader, time.Now()
	a.id = reader.Assign(tp.topic, tp.partition, a.next)
	a.confirmed = a.topicID == [16]byte{}
}

// close takes the partition away again if q is still its queue.
func (f *Feed) close(topic string, partition int32, q *queue) {
	f.mu.Lock()
	defer f.mu.Unlock()
	tp := topicPartition{topic, partition}
	if a := f.assigned[tp]; a != nil && a.queue == q {
		delete(f.assigned, tp)
		a.reader.Unassign(topic, partition)
	}
}

// resume ends a pause that a full queue has caused.
func (f *Feed) resume(topic string, partition int32, q *queue) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if a := f.assigned[topicPartition{topic, partition}]; a != nil && a.queue == q {
		a.moved = time.Now()
		a.reader.Resume(topic, partition)
	}
}

// Run polls both readers until ctx ends, and closes them.
func (f *Feed) Run(ctx context.Context) error {
	defer f.behind.Close()
	defer f.quiet.Close()
	var others sync.WaitGroup
	others.Go(func() { f.poll(ctx, f.behind) })
	others.Go(func() {
		for pause.Tick(ctx, caughtUp) {
			f.part(time.Now())
		}
	})
	f.poll(ctx, f.quiet)
	others.Wait()
	return nil
}

// poll hands out what a reader brings. A poll that fails for a passing reason is
// repeated; the error of one partition reaches that partition's host in its batch.
func (f *Feed) poll(ctx context.Context, reader *eventlog.Reader) {
	for {
		batches, err := reader.Poll(ctx)
		switch {
		case ctx.Err() != nil, errors.Is(err, context.Canceled):
			return
		case err != nil:
			f.group.Logger.Warn("cannot read records from the log; device messages and pipelines are delayed while the node retries", "err", err)
			if !pause.For(ctx, 200*time.Millisecond) {
				return
			}
		}
		for _, b := range batches {
			f.deliver(b, reader)
		}
	}
}

// part gives partitions that have caught up back to the reader of the quiet ones.
func (f *Feed) part(now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for tp, a := range f.assigned {
		if a.reader == f.behind && !a.failed && now.Sub(a.moved) >= caughtUp && !a.queue.full() {
			f.read(tp, a, f.quiet)
		}
	}
}

// Watch asks the log for the ends of all topics that are read, until ctx ends: a
// core is idle only by the log's own word.
//
// The log stamps a record before it syncs the record, so an answer may lack records with slightly
// earlier timestamps. The answer therefore counts for half a tick before the question, or for the
// tick before if the clock has moved less than that.
func (f *Feed) Watch(ctx context.Context) error {
	margin, last := f.group.IdleTick/2, f.group.Clocks()
	for pause.Tick(ctx, f.group.IdleTick) {
		now := f.group.Clocks()
		asked := Reading{now.At.Add(-margin), now.Stamp.Add(-margin)}
		if last.At.After(asked.At) && !last.At.After(now.At) {
			asked = last
		}
		last = now
		for _, topic := range f.topics() {
			stable, err := f.group.Log.Stable(ctx, topic)
			if err != nil {
				f.group.Logger.Debug("cannot get the end offset of a topic", "topic", topic, "err", err)
				continue
			}
			f.confirmTopic(ctx, topic)
			f.known(topic, stable, asked)
		}
	}
	return nil
}

func (f *Feed) topics() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	seen := map[string]bool{}
	for tp := range f.assigned {
		seen[tp.topic] = true
	}
	return slices.Collect(maps.Keys(seen))
}

func (f *Feed) known(topic string, stable map[int32]int64, asked Reading) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for p, at := range stable {
		if a := f.assigned[topicPartition{topic, p}]; a != nil {
			a.queue.known(at, asked)
			pause.Wake(a.queue.answered)
		}
	}
}

func (f *Feed) deliver(b eventlog.Batch, reader *eventlog.Reader) {
	f.mu.Lock()
	defer f.mu.Unlock()
	tp := topicPartition{b.Topic, b.Partition}
	a := f.assigned[tp]
	if a == nil || a.reader != reader || b.Assignment != a.id {
		return // of an earlier assignment
	}
	a.next, a.moved, a.failed = b.Next, time.Now(), b.Err != nil
	if !a.queue.push(b) || a.failed {
		return
	}
	if reader == f.quiet {
		f.read(tp, a, f.behind)
	}
	a.reader.Pause(b.Topic, b.Partition)
}
