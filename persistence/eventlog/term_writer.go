package eventlog

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/gemello/gemello/persistence/logserver/batch"
)

// termTopic is a topic that a term has written to.
type termTopic struct {
	info       TopicInfo
	partitions []*termPartition
	seen       uint64 // the commit in which it was looked up last

	// batchBytes is the size at which a batch is full. The goroutine that writes lowers it: see term_split.go.
	batchBytes atomic.Int32
}

// termPartition numbers the batches of a term for a partition.
type termPartition struct {
	topic  *termTopic
	number int32
	filled *termBatch // takes records; nil: none does

	producer int64 // that sequence belongs to
	epoch    int16
	sequence int32 // of the next record
}

// termBatch is a batch of a commit.
type termBatch struct {
	partition *termPartition
	batch     batch.Builder
	base      *batchBase // valid once the batch is stored

	stored  bool
	refusal error      // set if the log has refused the batch for its size
	rest    *termBatch // the next part of a batch that was split, or nil
}

// noProducer is the producer ID, the epoch and the sequence number of a batch outside transactions.
const noProducer = -1

// seal returns the batch as the producer's next one of its partition.
func (b *termBatch) seal(producer int64, epoch int16) []byte {
	if producer == noProducer {
		return b.batch.Seal(batch.Producer{ID: noProducer, Epoch: noProducer, Sequence: noProducer})
	}
	p := b.partition
	if p.producer != producer || p.epoch != epoch {
		p.producer, p.epoch, p.sequence = producer, epoch, 0
	}
	return b.batch.Seal(batch.Producer{ID: producer, Epoch: epoch, Sequence: p.sequence, Transactional: true})
}

// written notes where the log has put the batch.
func (b *termBatch) written(base int64) {
	b.stored = true
	b.base.offset = base
	b.base.count = b.batch.Count()
	b.partition.sequence = batch.AddSequence(b.partition.sequence, b.batch.Count())
}

// failed notes what the log has answered instead of storing the batch.
func (b *termBatch) failed(err error) {
	if tooLarge(err) {
		b.refusal = err
	}
}

// minCompress is how many bytes of a term's batch are worth compressing.
const minCompress = 256

// compress compresses a full batch, if the term's options ask for that.
func (t *Term) compress(b *batch.Builder) {
	if t.options.Compress {
		t.packers.compress(b, batch.LZ4, minCompress)
	}
}

// termWriter brings the records of one commit to the log. It is owned by the goroutine that
// commits; the goroutine that writes ahead has the batches that it was given.
type termWriter struct {
	term   *Term
	stamp  time.Time
	topic  *termTopic // of the last record
	filled []*termBatch
	bytes  int     // of those
	places []place // of the rows of the newest part

	written bool        // some batches are
	ahead   *aheadWrite // nil: nothing is written meanwhile
}

// aheadWrite is of batches that are written while the next ones are filled.
type aheadWrite struct {
	batches []*termBatch
	done    chan struct{} // closed when err is known
	err     error
}

// place says where a record is: so many behind the first one of its batch.
type place struct {
	base  *batchBase
	delta int32
}

// add encodes rows, and writes batches when they are large.
func (w *termWriter) add(ctx context.Context, part []Row) error {
	w.places = slices.Grow(w.places[:0], len(part))
	for i := range part {
		r := &part[i]
		if w.topic == nil || r.Topic != w.topic.info.Name {
			var err error
			if w.topic, err = w.term.lookUp(ctx, r.Topic); err != nil {
				return sinkError(r.Topic, err)
			}
		}
		n := int32(len(w.topic.partitions))
		if r.Partition < 0 {
			r.Partition = Partition(r.Key, n)
		} else if r.Partition >= n {
			return sinkError(r.Topic, kerr.UnknownTopicOrPartition)
		}
		if r.Timestamp.IsZero() {
			r.Timestamp = w.stamp
		}
		b, err := w.batchFor(ctx, w.topic.partition(r.Partition), r.bytes())
		if err != nil {
			return err
		}
		w.places = append(w.places, place{b.base, b.batch.Count()})
		before := b.batch.Size()
		b.batch.AddPacked(r.Timestamp.UnixMilli(), r.Key, r.Value, r.Headers)
		w.bytes += b.batch.Size() - before
	}
	return nil
}

// lookUp returns a topic, which it looks at once a commit: it may have been deleted.
func (t *Term) lookUp(ctx context.Context, name string) (*termTopic, error) {
	topic := t.topics[name]
	if topic != nil && topic.seen == t.commits {
		return topic, nil
	}
	info, err := t.log.topic(ctx, name)
	if err != nil {
		return nil, err
	}
	if topic == nil {
		topic = &termTopic{info: info}
		topic.batchBytes.Store(t.options.MaxBatchBytes)
		t.topics[name] = topic
	}
	if info.ID != topic.info.ID {
		return nil, kerr.InconsistentTopicID // it was made anew
	}
	if more := int(t.used(name, info.Partitions)) - len(topic.partitions); more > 0 {
		topic.partitions = append(topic.partitions, make([]*termPartition, more)...)
	}
	topic.seen = t.commits
	return topic, nil
}

// partition returns the state of a partition, which is created at its first use. A term writes to only
// one partition of most topics.
func (t *termTopic) partition(n int32) *termPartition {
	if t.partitions[n] == nil {
		t.partitions[n] = &termPartition{topic: t, number: n}
	}
	return t.partitions[n]
}

// batchFor returns the batch that takes a record of a size.
func (w *termWriter) batchFor(ctx context.Context, p *termPartition, size int) (*termBatch, error) {
	if size+batch.HeaderBytes > int(w.term.options.MaxBatchBytes) {
		return nil, sinkError(p.topic.info.Name, kerr.MessageTooLarge)
	}

	// A larger record gets a batch of its own, which the topic may still accept.
	most := int(p.topic.batchBytes.Load())
	if p.filled != nil && p.filled.batch.Size()+size > most || w.bytes > 0 && w.bytes+size > w.term.options.MaxBytes/2 {
		if err := w.writeAhead(ctx); err != nil {
			return nil, err
		}
	}
	if p.filled == nil {
		b, ok := w.term.batches.Get().(*termBatch)
		if !ok {
			b = new(termBatch)
		}
		b.partition, b.base = p, new(batchBase)
		if w.written {
			// There are many records, and growing step by step would copy them twice.
			b.batch.Grow(min(most, w.term.options.MaxBytes/2/len(p.topic.partitions)))
		}
		p.filled = b
		w.filled = append(w.filled, b)
	}
	return p.filled, nil
}

// writeAhead has the batches written while the next ones are filled.
func (w *termWriter) writeAhead(ctx context.Context) error {
	if err := w.await(); err != nil {
		return err
	}
	a := &aheadWrite{batches: w.take(), done: make(chan struct{})}
	w.ahead, w.written = a, true
	go func() {
		defer close(a.done)
		a.err = w.term.write(ctx, a.batches, false)
	}()
	return nil
}

// take returns the batches, which take no more records.
func (w *termWriter) take() []*termBatch {
	batches := w.filled
	for _, b := range batches {
		b.partition.filled = nil
		w.term.compress(&b.batch)
	}
	w.filled, w.bytes = nil, 0
	return batches
}

// await waits for what is written ahead.
func (w *termWriter) await() error {
	a := w.ahead
	if a == nil {
		return nil
	}
	<-a.done
	if w.ahead = nil; a.err != nil {
		return a.err
	}
	w.release(a.batches)
	return nil
}

// end writes what is left, which is something, and commits. It sets the offsets of the last part.
func (w *termWriter) end(ctx context.Context, last []Row) error {
	if err := w.await(); err != nil {
		return err
	}
	batches := w.take()
	if err := w.term.write(ctx, batches, true); err != nil {
		return err
	}
	w.release(batches)
	for i, at := range w.places {
		last[i].Offset = at.base.offsetOf(at.delta)
	}
	return nil
}

// abandon gives up after an error. The log may still hold on to batches, so they are not
// used again.
func (w *termWriter) abandon() {
	if w.ahead != nil {
		<-w.ahead.done
	}
}

// release gives the memory of batches to other commits.
func (w *termWriter) release(batches []*termBatch) {
	for _, b := range batches {
		b.batch.Reset()
		*b = termBatch{batch: b.batch}
		w.term.batches.Put(b)
	}
}
