package eventlog

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/gemello/gemello/internal/nodetime"
	"github.com/gemello/gemello/persistence/syncwait"
)

// AppenderOptions bound an appender.
type AppenderOptions struct {
	// MaxRecords and MaxBytes bound what is appended and not yet acknowledged;
	// 0 is 100,000 records and 64 MiB.
	MaxRecords, MaxBytes int
	// Linger is how long a batch may wait for more records; 0 sends
	// at once, and records that come while a request is under way share the
	// next one. At most a minute.
	Linger time.Duration
	// MaxBatchBytes bounds one batch of one partition, and so a record; 0 is
	// 1,000,000. Smaller ones are what other clients send, not what is fastest.
	MaxBatchBytes int32
	// DeliveryTimeout is how long a record is tried before done gets an error,
	// where its fate is known; 0 is 30 s.
	DeliveryTimeout time.Duration
	// Compress compresses large batches, if the log is in this process: its disk has much less
	// to write then.
	Compress bool
	// CanWait selects the records that may wait for a shared sync (Options.SyncWait). If it is nil,
	// no record waits.
	CanWait func(*Record) bool
}

// Appender writes records outside transactions: idempotent, acks=all, ordered
// within a key. It is safe for concurrent use.
type Appender struct {
	producer  producer
	metrics   *metrics
	budget    *semaphore.Weighted // bytes that may be in flight
	maxBytes  int64               // of budget
	minWeight int64               // of a record, so that budget bounds their number as well
	clock     *nodetime.Clock
	log       *Log
	canWait   func(*Record) bool
	leave     func() // removes the producer from the log's scheduler

	mu      sync.Mutex // guards the following
	express *Appender  // nil until it is needed
	closed  bool
}

// producer sends the records of an appender: in the order of the calls within a partition,
// and each record once, even when it has to be sent again.
type producer interface {
	// produce takes a record whose key, value and headers have size bytes. It
	// sets its partition and, before done, its offset.
	produce(r *Record, size int, p patience, done func(*Record, error))
	// produceAll takes records of one topic. done gets an error unless the log has
	// acknowledged all.
	produceAll(all []Record, size int, p patience, done func(*Record, error))
	syncwait.Writer
	flush(ctx context.Context) error
	close()
}

// NewAppender makes an appender with a producer of its own.
func (l *Log) NewAppender(o AppenderOptions) (*Appender, error) {
	o.MaxRecords = cmp.Or(o.MaxRecords, 100_000)
	o.MaxBytes = cmp.Or(o.MaxBytes, 64<<20)
	o.MaxBatchBytes = cmp.Or(o.MaxBatchBytes, batchMaxBytes)
	o.DeliveryTimeout = cmp.Or(o.DeliveryTimeout, 30*time.Second)
	var out producer
	if l.opts.Server != nil {
		var p *packers
		if o.Compress {
			p = &l.packers
		}
		out = newDirectProducers(l, o, p)
	} else {
		client, err := newClientProducer(l, o)
		if err != nil {
			return nil, fmt.Errorf("cannot create the Kafka producer: %w", err)
		}
		out = client
	}
	return &Appender{
		producer:  out,
		metrics:   l.metrics,
		clock:     l.opts.Clock,
		log:       l,
		canWait:   o.CanWait,
		leave:     l.syncs.Add(out),
		budget:    semaphore.NewWeighted(int64(o.MaxBytes)),
		maxBytes:  int64(o.MaxBytes),
		minWeight: int64(max(1, o.MaxBytes/o.MaxRecords)),
	}, nil
}

// Express returns a second appender, whose records do not queue behind those of a. On a full disk, a
// keeps repeating refused records, although the log would accept more urgent records. Closing a closes
// both appenders.
func (a *Appender) Express() (_ *Appender, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.closed {
		return nil, ErrClosed
	}
	if a.express == nil {
		a.express, err = a.log.NewAppender(AppenderOptions{MaxRecords: 10_000, MaxBytes: 4 << 20})
	}
	return a.express, err
}

// Append writes r to the partition that Partition gives to its key; what
// r.Partition holds is overwritten. A zero Timestamp becomes the log's time,
// for logs that don't stamp on their own.
//
// While the appender is over its limits Append blocks, until ctx ends; ctx
// bounds that wait alone and not the delivery, since records of others share
// the batch. done is called exactly once, after the log has acknowledged the
// record (r.Partition and r.Offset are set) or given up on it: from the
// client's goroutine, which serves all records, so it must not block; or from
// within Append if the record was never accepted. r must not be touched
// until then.
func (a *Appender) Append(ctx context.Context, r *Record, done func(*Record, error)) {
	size := recordSize(r)
	weight, err := a.admit(ctx, r.Topic, max(int64(size), a.minWeight))
	if err != nil {
		done(r, err)
		return
	}
	if r.Timestamp.IsZero() {
		r.Timestamp = a.clock.Stamp()
	}
	p := a.patienceOf(r)
	a.producer.produce(r, size, p, func(r *Record, err error) {
		p.acknowledged()
		if err = a.finish(r.Topic, weight, 1, size, err); err == nil {
			r.Offset += a.log.ContinuedFrom(r.Topic)
		}
		done(r, err)
	})
}

// AppendAll writes records of one topic, in their order within each partition, and calls done once: when
// the log has acknowledged all of them, or has given up on one. It costs much less than a call of
// Append for each. What that says of ctx and done holds, but offsets are not set, and the slices of
// records and headers are the caller's again when AppendAll returns; the bytes that they name are not.
func (a *Appender) AppendAll(ctx context.Context, all []Record, done func(error)) {
	if len(all) == 0 {
		done(nil)
		return
	}
	size, weight := a.weigh(all)
	weight, err := a.admit(ctx, all[0].Topic, weight)
	if err != nil {
		done(err)
		return
	}
	a.produceAll(all, size, weight, done)
}

// TryAppendAll is AppendAll for a caller that must not wait. If the appender is over its limits,
// TryAppendAll returns false, takes no record and does not call done.
func (a *Appender) TryAppendAll(all []Record, done func(error)) bool {
	if len(all) == 0 {
		done(nil)
		return true
	}
	size, weight := a.weigh(all)
	if !a.budget.TryAcquire(weight) {
		return false
	}
	a.produceAll(all, size, weight, done)
	return true
}

// weigh returns the bytes of records, and how much of the budget they take.
func (a *Appender) weigh(all []Record) (size int, weight int64) {
	for i := range all {
		one := recordSize(&all[i])
		size += one
		weight += max(int64(one), a.minWeight)
	}
	return size, min(weight, a.maxBytes)
}

// produceAll passes on records that were admitted with a weight.
func (a *Appender) produceAll(all []Record, size int, weight int64, done func(error)) {
	for i := range all {
		if all[i].Timestamp.IsZero() {
			all[i].Timestamp = a.clock.Stamp()
		}
	}
	topic, n, p := all[0].Topic, len(all), a.patienceOf(&all[0])
	a.producer.produceAll(all, size, p, func(_ *Record, err error) {
		p.acknowledged()
		done(a.finish(topic, weight, n, size, err))
	})
}

func recordSize(r *Record) int {
	size := len(r.Key) + len(r.Value)
	for i := range r.Headers {
		size += len(r.Headers[i].Key) + len(r.Headers[i].Value)
	}
	return size
}

// admit waits for room. One semaphore bounds bytes and records: each record takes its bytes or
// its share of the records, whichever is more. What is larger than all room waits for all of it
// and is then judged by the log.
func (a *Appender) admit(ctx context.Context, topic string, weight int64) (int64, error) {
	weight = min(weight, a.maxBytes)
	if !a.budget.TryAcquire(weight) {
		a.metrics.appendBlocked.Inc()
		if err := a.budget.Acquire(ctx, weight); err != nil {
			a.metrics.appendRefused.Inc()
			return 0, fmt.Errorf("cannot append to topic %s because the log's brokers are not keeping up and the write buffer is full: %w", topic, err)
		}
	}
	return weight, nil
}

// finish gives the room back and counts what was done.
func (a *Appender) finish(topic string, weight int64, records, size int, err error) error {
	a.budget.Release(weight)
	if err != nil {
		a.metrics.appendErrors.Inc()
		return fmt.Errorf("cannot append to topic %s: %w", topic, sinkError(topic, closedError(err)))
	}
	a.metrics.appendRecords.Add(float64(records))
	a.metrics.appendBytes.Add(float64(size))
	return nil
}

// Flush waits until all that was appended is done, or ctx ends.
func (a *Appender) Flush(ctx context.Context) error {
	if err := a.producer.flush(ctx); err != nil {
		return fmt.Errorf("cannot flush pending records to the log: %w", err)
	}
	return nil
}

// Close fails what is not acknowledged yet, with ErrClosed; it may still
// arrive. Call Flush first to avoid that.
func (a *Appender) Close() {
	a.leave()
	a.producer.close()
	a.mu.Lock()
	defer a.mu.Unlock()
	a.closed = true
	if a.express != nil {
		a.express.Close()
	}
}

// whenAll returns what is to be called n times, the last of which calls done, with the first error
// that there was.
func whenAll(n int, done func(*Record, error)) func(*Record, error) {
	if n == 1 {
		return done
	}
	var left atomic.Int32
	var failed atomic.Pointer[error]
	left.Store(int32(n))
	return func(_ *Record, err error) {
		if err != nil {
			failed.CompareAndSwap(nil, &err)
		}
		if left.Add(-1) > 0 {
			return
		}
		if first := failed.Load(); first != nil {
			done(nil, *first)
			return
		}
		done(nil, nil)
	}
}
