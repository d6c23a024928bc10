package eventlog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/internal/nodetime"
)

// batchMaxBytes is what is put in one batch of one partition. It
// stays below the default max.message.bytes of brokers (1,048,588), since a
// batch above that is refused.
const batchMaxBytes = 1_000_000

// TermOptions tune a term.
type TermOptions struct {
	// Timeout bounds a transaction: a commit that takes longer is aborted by
	// the log, and an abandoned one holds up readers that long; 0 is 15 s.
	Timeout time.Duration
	// MaxBytes bounds what a commit buffers of its records at a time; beyond it
	// Commit waits for acknowledgements; 0 is 4 MiB.
	MaxBytes int
	// MaxBatchBytes bounds one batch of one partition, and so a record; 0 is 1,000,000.
	// The term finds a lower limit of a topic by itself.
	MaxBatchBytes int32
	// Compress compresses batches with LZ4. It costs CPU on both sides and pays
	// where the network or the log's disk is the limit.
	Compress bool
}

// Term is one life of one transactional id. It is for one goroutine; Close may
// be called from any.
//
// It builds its record batches itself and does not use the producer of the Kafka
// client, which holds each record as a value of its own and needs several
// goroutines to bring it to the log: with many small rows that cost as much as
// the windows that made them.
//
// # Steps of a commit
//
//  1. Records are encoded into one batch for each partition (termWriter).
//  2. When these have MaxBytes/2, or one of them is full, they are written, and the
//     next ones are filled meanwhile.
//  3. The last ones are written with the end of the transaction: a log in this process
//     does both in one step, others are asked for the end when they have acknowledged
//     all (transactionLog).
type Term struct {
	id      string
	options TermOptions
	log     transactionLog
	used    func(topic string, partitions int32) int32 // see partitionLimits
	metrics *metrics
	clock   *nodetime.Clock
	batches *sync.Pool // of *termBatch, large ones for the commits under way
	packers *packers
	halted  *atomic.Bool // see Log.HaltCommits
	closed  context.Context
	close   context.CancelFunc

	// Owned by the goroutine that commits.
	topics  map[string]*termTopic
	commits uint64 // so far
	err     error  // what ended the term
}

// transactionLog is what a term needs of a log. Its methods are called by one goroutine at a
// time, but for close.
type transactionLog interface {
	// topic looks up a topic that records are to be written to.
	topic(ctx context.Context, name string) (TopicInfo, error)
	// write adds batches to the transaction, which begins with the first ones, and commits it
	// with the last ones. When it returns without error they are durable and have their base
	// offsets. After an error it may still hold on to them. If a batch is too large, the transaction
	// stays open, and each batch says whether it was stored or refused.
	write(ctx context.Context, batches []*termBatch, last bool) error
	close()
}

// NewTerm begins a term. When it returns, every earlier term of the id, here
// or elsewhere, is fenced, and what it left open is aborted.
func (l *Log) NewTerm(ctx context.Context, transactionalID string, o TermOptions) (*Term, error) {
	o.Timeout = cmp.Or(o.Timeout, 15*time.Second)
	log, err := l.transactions(ctx, transactionalID, o.Timeout)
	if err != nil {
		return nil, fmt.Errorf("cannot start the transactional producer %s: %w", transactionalID, err)
	}
	l.metrics.terms.Inc()
	return l.newTerm(transactionalID, log, o), nil
}

func (l *Log) transactions(ctx context.Context, id string, timeout time.Duration) (transactionLog, error) {
	if l.opts.Server != nil {
		return newDirectTransactions(ctx, l.opts.Server, l.syncs, id, timeout)
	}
	implicit, err := l.addsPartitions(ctx)
	if err != nil {
		return nil, err
	}
	return newRemoteTransactions(ctx, l, id, timeout, implicit)
}

func (l *Log) newTerm(id string, log transactionLog, o TermOptions) *Term {
	o.MaxBytes = cmp.Or(o.MaxBytes, 4<<20)
	o.MaxBatchBytes = cmp.Or(o.MaxBatchBytes, batchMaxBytes)
	t := &Term{
		id: id, options: o, log: log, used: l.usedPartitions, metrics: l.metrics, clock: l.opts.Clock,
		batches: &l.termBatches, packers: &l.packers, halted: &l.opts.setbacks.halted, topics: make(map[string]*termTopic),
	}
	t.closed, t.close = context.WithCancel(context.Background())
	return t
}

// Commit writes the records and commits them as one transaction. A record goes
// to its Partition, or, if that is negative, to the one Partition gives to its
// key. At least one record is required, since an empty transaction would not
// prove that the term still stands.
//
// On success each record's Partition and Offset are where it is. A zero
// Timestamp becomes the log's time, and stays in the record. On any error
// the term is over: the transaction is aborted, or its outcome is not known,
// and the next term finds out. The records are the term's until Commit returns.
// ctx bounds the whole; the term's time-out does so too.
func (t *Term) Commit(ctx context.Context, records []Record) error {
	rows := make([]Row, len(records))
	for i := range records {
		rows[i] = rowOf(&records[i])
	}
	part := rows
	err := t.CommitParts(ctx, func() []Row {
		next := part
		part = nil
		return next
	})
	if err != nil {
		return err
	}
	for i := range records {
		r, row := &records[i], &rows[i]
		r.Partition, r.Offset, r.Timestamp = row.Partition, row.Offset, row.Timestamp
	}
	return nil
}

// CommitParts is Commit for rows that need not exist at the same time: next
// returns those that come next, and none after the last. The memory of what it returned
// before may be used again then. Offsets are set in the last part alone.
func (t *Term) CommitParts(ctx context.Context, next func() []Row) error {
	start := time.Now()
	n, err := t.commit(ctx, next)
	if err != nil {
		t.metrics.commitErrors.WithLabelValues(Classify(err).String()).Inc()
		t.err = err
		t.Close()
		return err
	}
	t.metrics.commitSeconds.Observe(time.Since(start).Seconds())
	t.metrics.commitRecords.Add(float64(n))
	return nil
}

func (t *Term) commit(ctx context.Context, next func() []Row) (n int, err error) {
	if t.closed.Err() != nil || t.halted.Load() {
		return 0, fmt.Errorf("cannot commit a transaction of producer %s: %w", t.id, &termError{cmp.Or[error](t.err, ErrClosed)})
	}
	ctx, cancel := context.WithTimeout(ctx, t.options.Timeout)
	defer cancel()
	defer context.AfterFunc(t.closed, cancel)()
	t.commits++
	w := termWriter{term: t, stamp: t.clock.Stamp()}
	var last []Row
	for part := next(); len(part) > 0; part = next() {
		if err = w.add(ctx, part); err != nil {
			break
		}
		last = part
		n += len(part)
	}
	if err == nil && n == 0 {
		err = errors.New("internal error: an empty transaction is not allowed; it must contain at least one record")
	}
	if err == nil {
		err = w.end(ctx, last)
	}
	if err != nil {
		cancel()
		w.abandon()
		if t.closed.Err() != nil {
			err = ErrClosed
		}
		return 0, fmt.Errorf("cannot commit a transaction of producer %s: %w", t.id, &termError{closedError(err)})
	}
	return n, nil
}

// Close ends the term; what it left open is aborted by the next term of the id
// or by the log after the time-out.
func (t *Term) Close() {
	t.close()
	t.log.close()
}
