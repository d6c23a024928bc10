package eventlog

import (
	"context"
	"sync"
	"time"

	"github.com/gemello/gemello/persistence/logserver"
	"github.com/gemello/gemello/persistence/logserver/batch"
)

// directProducer writes the records of an appender to a log in this process, without the
// Kafka client: the goroutines of the client take as long for a record as the sync of a fast
// disk.
//
// Records are put into batches where they arrive. One goroutine gives the log a
// request with the first batch of each partition, and the next request when that is
// durable. Records that wait for a shared sync do not wake that goroutine: the scheduler's
// goroutine sends them, unless a record that cannot wait takes them along earlier.
type directProducer struct {
	log       logserver.Server
	linger    time.Duration
	maxBatch  int
	timeout   time.Duration
	packers   *packers  // nil: batches are not compressed
	batchPool sync.Pool // *recordBatch

	wake    chan struct{}             // holds a token when there may be something to send
	results chan []logserver.Appended // of the request that was sent
	sender  *directSender
	cancel  context.CancelFunc
	stopped chan struct{} // closed when the goroutine has ended

	mu         sync.Mutex // guards the following; not held while the log or a sender is called
	partitions map[topicPartition]*partition
	queued     []*partition  // those with batches that were not sent
	due        bool          // the queued batches are not waiting for a shared sync
	flushing   int           // calls of flush, during which no batch lingers
	unacked    int           // deliveries whose done was not called
	drained    chan struct{} // closed when unacked is 0; nil: nobody waits for it
	closed     bool
	packed     []byte // headers of the last record, encoded
}

// partition has the batches for one partition. It is guarded by directProducer.mu.
type partition struct {
	topicPartition
	sequence int32          // of the next record; guarded by directSender.sending
	batches  []*recordBatch // those that were not sent; the last one takes records
}

// recordBatch is a batch with the callbacks of its records. It is guarded by
// directProducer.mu until it is sent, and then by directSender.sending.
type recordBatch struct {
	partition *partition
	since     time.Time // when the first record came
	batch     batch.Builder
	records   []delivery
	tried     bool // an earlier attempt may have written it
	result    logserver.Appended
}

// delivery is of one record, or of those of a call that are in the same batch.
type delivery struct {
	record  *Record // nil if there are several
	records int64
	done    func(*Record, error)
}

// Most bytes that a batch has beside the keys, values and headers of its records:
// for a record its length, attributes, deltas, two lengths and a count, for a header
// two lengths.
const (
	recordOverhead = 32
	headerOverhead = 8
)

func newDirectProducer(log logserver.Server, o AppenderOptions, p *packers) *directProducer {
	ctx, cancel := context.WithCancel(context.Background())
	d := &directProducer{
		log: log, linger: o.Linger, maxBatch: int(o.MaxBatchBytes), timeout: o.DeliveryTimeout, packers: p,
		batchPool: sync.Pool{New: func() any { return new(recordBatch) }},
		wake:      make(chan struct{}, 1), results: make(chan []logserver.Appended, 1),
		cancel: cancel, stopped: make(chan struct{}), partitions: map[topicPartition]*partition{},
	}
	d.sender = &directSender{directProducer: d, ctx: ctx, timer: time.NewTimer(time.Hour), id: -1}
	go d.sender.run()
	return d
}

// produce takes a record, which takes at most size bytes in a batch, for its partition.
func (d *directProducer) produce(r *Record, size int, p patience, done func(*Record, error)) {
	d.mu.Lock()
	if d.closed {
		d.mu.Unlock()
		done(r, ErrClosed)
		return
	}
	c := d.batchFor(topicPartition{r.Topic, r.Partition}, size)
	d.packed = batch.AppendFields(d.packed[:0], r.Headers)
	c.batch.AddPacked(r.Timestamp.UnixMilli(), r.Key, r.Value, d.packed)
	c.records = append(c.records, delivery{r, 1, done})
	d.unacked++
	d.unlockAndSend(p, size)
}

// produceAll takes those of the records that are for one partition, all or none.
func (d *directProducer) produceAll(all []Record, at topicPartition, size int, p patience, done func(*Record, error)) {
	d.mu.Lock()
	if d.closed {
		d.mu.Unlock()
		done(nil, ErrClosed)
		return
	}
	// The callbacks are set last: how many batches there are is known then.
	batches := make([]*recordBatch, 0, 2)
	for i := range all {
		r := &all[i]
		if r.Partition != at.partition {
			continue
		}
		c := d.batchFor(at, encodedSize(r, recordSize(r)))
		if i == 0 || all[i-1].Partition != r.Partition || !sameHeaders(r.Headers, all[i-1].Headers) {
			d.packed = batch.AppendFields(d.packed[:0], r.Headers)
		}
		c.batch.AddPacked(r.Timestamp.UnixMilli(), r.Key, r.Value, d.packed)
		if n := len(batches); n == 0 || batches[n-1] != c {
			batches = append(batches, c)
			c.records = append(c.records, delivery{})
		}
		c.records[len(c.records)-1].records++
	}
	one := whenAll(len(batches), done)
	for _, c := range batches {
		c.records[len(c.records)-1].done = one
	}
	d.unacked += len(batches)
	d.unlockAndSend(p, size)
}

// unlockAndSend releases mu after records were added, and has the records sent unless they wait
// for a shared sync.
func (d *directProducer) unlockAndSend(p patience, size int) {
	held := p.holds(size)
	d.due = d.due || !held
	d.mu.Unlock()
	if !held {
		d.signal()
	}
}

// encodedSize is the most that a record takes in a batch; fields are the bytes of its key, value and headers.
func encodedSize(r *Record, fields int) int {
	return fields + recordOverhead + headerOverhead*len(r.Headers)
}

// sameHeaders reports whether two records share their headers, as most of a device's batch do.
func sameHeaders(a, b []Header) bool {
	return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0])
}

// batchFor returns the batch that takes a record of a size. mu must be held.
func (d *directProducer) batchFor(at topicPartition, size int) *recordBatch {
	l := d.partitions[at]
	if l == nil {
		l = &partition{topicPartition: at}
		d.partitions[at] = l
	}
	if n := len(l.batches); n == 0 {
		d.queued = append(d.queued, l)
	} else if c := l.batches[n-1]; c.batch.Size()+size <= d.maxBatch {
		return c
	}
	c := d.batchPool.Get().(*recordBatch)
	c.partition, c.since = l, time.Now()
	l.batches = append(l.batches, c)
	return c
}

// signal wakes run's goroutine.
func (d *directProducer) signal() {
	select {
	case d.wake <- struct{}{}:
	default:
	}
}

// flush sends what lingers and waits until no record is left.
func (d *directProducer) flush(ctx context.Context) error {
	d.mu.Lock()
	if d.unacked == 0 {
		d.mu.Unlock()
		return nil
	}
	if d.drained == nil {
		d.drained = make(chan struct{})
	}
	empty := d.drained
	d.flushing++
	d.due = true
	d.mu.Unlock()
	defer func() {
		d.mu.Lock()
		d.flushing--
		d.mu.Unlock()
	}()
	d.signal()
	select {
	case <-empty:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// close fails what is not done with ErrClosed.
func (d *directProducer) close() {
	d.cancel()
	<-d.stopped
}
