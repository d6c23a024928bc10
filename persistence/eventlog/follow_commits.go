package eventlog

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gemello/gemello/internal/pause"
)

const (
	// commitsMaxWait is how long the log holds a fetch of FollowCommits that finds
	// nothing. Take-overs depend on these records, and what is behind such a wait,
	// such as a leader that has moved, is noticed with its end.
	commitsMaxWait = 100 * time.Millisecond
	// commitsMaxBackoff bounds the pauses between attempts at a log that is away.
	commitsMaxBackoff = 500 * time.Millisecond
	// commitsMaxHeld bounds the bytes held of open transactions.
	commitsMaxHeld = 8 << 20
	// logStart is what a reader takes for the first offset that is on the log.
	logStart = -2
)

// FollowCommits calls visit for every committed record of a topic from the
// given offsets on, as soon as the marker of its transaction is on the log,
// until ctx ends; that is no error. Records outside transactions come at once.
// It goes on by itself when the log comes back; topics and permissions that are
// missing are errors.
//
// reached, when not nil, is told how far a partition was read, open transactions
// included, after visit has seen what of that is committed.
//
// It is made for compacted topics: of several records that a transaction has with
// the same key only the newest need come. The records of a transaction come in their
// order, and so do transactions of one transactional id; others come as they are
// committed, so offsets may go back. A partition whose position is not on the
// log any more goes on at the log's start, and what is there comes again.
func (l *Log) FollowCommits(ctx context.Context, topic string, from map[int32]int64, visit func(*Record), reached func(partition int32, next int64)) error {
	r, err := newReader(l, ReaderOptions{ReadUncommitted: true, control: true, MaxWait: commitsMaxWait},
		kgo.RetryBackoffFn(pause.Backoff{First: 2 * metadataMinAge, Max: commitsMaxBackoff}.Delay))
	if err != nil {
		return err
	}
	defer r.Close()
	assignments := map[int32]uint64{}
	for p, at := range from {
		assignments[p] = r.Assign(topic, p, at)
	}
	open := openTransactions{visit: visit, of: map[partitionProducer]*openTransaction{}, readAgain: func(p partitionProducer, from, to int64) error {
		return l.readProducer(ctx, topic, p, from, to, visit)
	}}
	for {
		batches, err := r.Poll(ctx)
		if ctx.Err() != nil {
			return nil
		}
		if err != nil && !pause.For(ctx, commitsMaxBackoff) {
			return nil
		}
		for _, b := range batches {
			if b.Assignment != assignments[b.Partition] {
				continue
			}
			if b.Err == nil {
				b.Err = open.takeAll(b.Records)
			}
			switch {
			case b.Err == nil:
				if reached != nil {
					reached(b.Partition, b.Next)
				}
			case ctx.Err() != nil:
				return nil
			case errors.Is(b.Err, ErrOffsetOutOfRange):
				// Markers may be among what was skipped.
				open.forget(b.Partition)
				assignments[b.Partition] = r.Assign(topic, b.Partition, logStart)
			default:
				return fmt.Errorf("cannot read new records from the checkpoints topic: %w", b.Err)
			}
		}
	}
}

// readProducer visits what a producer wrote in [from, to) of a partition, whether it is
// committed or not.
func (l *Log) readProducer(ctx context.Context, topic string, p partitionProducer, from, to int64, visit func(*Record)) error {
	f, err := newFetcher(l, topic, p.partition)
	if err != nil {
		return err
	}
	defer f.close()
	f.level, f.wireLevel = kgo.ReadUncommitted(), 0
	return f.readRange(ctx, from, to, func(r *Record) error {
		if r.ProducerID == p.id && r.Attrs.IsTransactional() {
			visit(r)
		}
		return nil
	})
}
