package eventlog

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ErrHanging means that a transaction has stayed open for longer than any transaction of the hub can. A Kafka
// broker that shuts down can lose the marker that ends a transaction, and neither fencing nor a timeout replaces it.
var ErrHanging = errors.New("a transaction seems to hang in Kafka; find it with 'kafka-transactions.sh find-hanging', and end it with 'kafka-transactions.sh abort'")

// hangingAfter exceeds the longest timeout of the hub's transactions, plus the time that Kafka takes to notice.
const hangingAfter = 90 * time.Second

// ReadRange calls visit for the committed records in [from, to) of a
// partition, in order, and returns when the position is to; that it waits for
// transactions that are open before to is what makes it see all of them. An
// error of visit ends it. Records share memory with the fetch they came in.
// It is ErrOffsetOutOfRange if from is not on the log, and if to is beyond its
// end.
//
// It is made for speed, with a client of its own and large fetches. What is read on behalf
// of a client is read with [Log.ScanRange].
func (l *Log) ReadRange(ctx context.Context, topic string, partition int32, from, to int64, visit func(*Record) error) error {
	if from >= to {
		return nil
	}
	f, err := newFetcher(l, topic, partition)
	if err != nil {
		return err
	}
	defer f.close()
	return f.readRange(ctx, from, to, visit)
}

// LastByKey returns the newest committed record with the key. It takes the
// high watermark first, and waits for the transactions that are open before
// it, so a record committed before the call is never missed. It reads from
// near the tail, stepping back in growing strides. The wait can end with [ErrHanging].
func (l *Log) LastByKey(ctx context.Context, topic string, partition int32, key []byte) (*Record, bool, error) {
	last, _, err := l.lastBefore(ctx, topic, partition, key, func(r Range) int64 { return r.High })
	return last, last != nil, err
}

// LastCommitted returns the newest record with the key below the last stable
// offset, without waiting for open transactions, and that offset, from which
// FollowCommits goes on.
func (l *Log) LastCommitted(ctx context.Context, topic string, partition int32, key []byte) (r *Record, next int64, found bool, err error) {
	r, next, err = l.lastBefore(ctx, topic, partition, key, func(r Range) int64 { return r.Stable })
	return r, next, r != nil, err
}

// lastBefore returns the newest committed record with the key before an end that it
// chooses, and that end.
//
// The record may be written anew meanwhile, behind the end, and compacted away before it is
// read. So when there is none, what was written since is searched as well. A key that is
// written all the time is found soon; for one that was never written a few rounds are enough.
func (l *Log) lastBefore(ctx context.Context, topic string, partition int32, key []byte, choose func(Range) int64) (last *Record, end int64, err error) {
	const rounds = 10
	f, err := newFetcher(l, topic, partition)
	if err != nil {
		return nil, 0, err
	}
	defer f.close()
	f.patience = hangingAfter
	for round, from := 0, int64(0); round < rounds; round++ {
		r, err := f.bounds(ctx, l)
		if err != nil {
			return nil, 0, err
		}
		if end = choose(r); round > 0 && end <= from {
			break
		}
		if last, err = readBack(ctx, l, f, max(from, r.Start), end, key); err != nil || last != nil {
			return last, end, err
		}
		from = end
	}
	return nil, end, nil
}

// readBack returns the newest record with the key between two offsets.
func readBack(ctx context.Context, l *Log, f *fetcher, start, end int64, key []byte) (last *Record, err error) {
	stride := int64(lastByKeyStride)
	for to := end; to > start && last == nil; {
		from := max(start, l.Gaps(f.topic, f.partition).Back(to, stride))
		err := f.readRange(ctx, from, to, func(rec *Record) error {
			if bytes.Equal(rec.Key, key) {
				last = rec
			}
			return nil
		})
		if errors.Is(err, ErrOffsetOutOfRange) {
			// Retention has passed from meanwhile; what is gone there is gone.
			var r Range
			if r, err = f.bounds(ctx, l); err == nil && r.Start <= from {
				err = ErrOffsetOutOfRange
			}
			if err == nil {
				start = r.Start
				continue
			}
		}
		if err != nil {
			return nil, err
		}
		to, stride = from, stride*4
	}
	return last, nil
}

const (
	lastByKeyStride = 256
	readBackBytes   = 1 << 20 // a step; all partitions may be read back at the same time
)

// fetcher reads one partition with fetches of its own. A consumer would not do:
// it tells of records only, and a range may end in batches whose records
// compaction has removed. A raw fetch tells the position after them.
type fetcher struct {
	cl         *kgo.Client
	topic      string
	partition  int32
	leader     int32 // -1: to be looked up
	decompress kgo.Decompressor
	level      kgo.IsolationLevel
	wireLevel  int8          // the same in a request
	first      int64         // see continuedTopics
	patience   time.Duration // with an open transaction; 0: no limit
}

func newFetcher(l *Log, topic string, partition int32) (*fetcher, error) {
	cl, err := newClient(l, namedFetches())
	if err != nil {
		return nil, fmt.Errorf("cannot read topic %s: %w", topic, err)
	}
	return &fetcher{cl: cl, topic: topic, partition: partition, leader: -1, decompress: kgo.DefaultDecompressor(), level: kgo.ReadCommitted(), wireLevel: 1, first: l.ContinuedFrom(topic)}, nil
}

func (f *fetcher) close() { f.cl.Close() }

// bounds returns the range of the partition, and notes its leader for the next fetch.
func (f *fetcher) bounds(ctx context.Context, l *Log) (r Range, err error) {
	r, f.leader, err = l.locate(ctx, f.topic, f.partition)
	return r, err
}

type fetched struct {
	fp   kgo.FetchPartition
	next int64
	err  error
}

// readRange fetches one step ahead of visit, so that decoding and visiting
// overlap.
func (f *fetcher) readRange(ctx context.Context, from, to int64, visit func(*Record) error) error {
	ctx, cancel := context.WithCancel(ctx)
	steps := make(chan fetched, 1)
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		defer close(steps)
		for at := from; at < to; {
			var s fetched
			s.fp, s.next, s.err = f.fetch(ctx, at, to)
			select {
			case steps <- s:
			case <-ctx.Done():
				return
			}
			if s.err != nil {
				return
			}
			at = s.next
		}
	}()
	defer func() {
		cancel()
		<-stopped
	}()
	at := from
	for s := range steps {
		if s.err != nil {
			return fmt.Errorf("cannot read topic %s partition %d at offset %d (reading up to offset %d): %w", f.topic, f.partition, at, to, s.err)
		}
		for _, rec := range s.fp.Records {
			if rec.Offset >= to {
				break
			}
			if err := visit(rec); err != nil {
				return err
			}
		}
		at = s.next
	}
	if at < to {
		return fmt.Errorf("cannot read topic %s partition %d at offset %d (reading up to offset %d): %w", f.topic, f.partition, at, to, ctx.Err())
	}
	return nil
}

// fetch returns what is committed at offset at, and the position after it. It
// waits while there is nothing.
func (f *fetcher) fetch(ctx context.Context, at, to int64) (kgo.FetchPartition, int64, error) {
	pause := time.NewTimer(0)
	defer pause.Stop()
	began := time.Now()
	for {
		select {
		case <-ctx.Done():
			return kgo.FetchPartition{}, at, ctx.Err()
		case <-pause.C:
		}
		if at < f.first {
			return kgo.FetchPartition{}, at, fmt.Errorf("cannot read older records, because the partition starts at offset %d: %w", f.first, ErrOffsetOutOfRange)
		}
		p, err := f.request(ctx, at-f.first, readBackBytes, fetchMaxWait)
		if err == nil {
			err = kerr.ErrorForCode(p.ErrorCode)
		}
		switch {
		case err == nil:
			if to-f.first > p.HighWatermark && p.HighWatermark >= 0 {
				return kgo.FetchPartition{}, at, fmt.Errorf("cannot read further, because the partition ends at offset %d: %w", p.HighWatermark+f.first, ErrOffsetOutOfRange)
			}
			fp, next := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{
				Offset: at - f.first, IsolationLevel: f.level, Topic: f.topic, Partition: f.partition,
			}, p, f.decompress, nil)
			if fp.Err != nil {
				return fp, at, readError(fp.Err)
			}
			if next += f.first; next > at {
				for _, r := range fp.Records {
					r.Offset += f.first
				}
				return fp, next, nil
			}
			if f.patience > 0 && time.Since(began) > f.patience && p.LastStableOffset < p.HighWatermark {
				return fp, at, fmt.Errorf("%w (start offset %d)", ErrHanging, p.LastStableOffset)
			}
			// Nothing yet: the broker has already waited.
			pause.Reset(0)
		case ctx.Err() != nil:
			return kgo.FetchPartition{}, at, ctx.Err()
		case errors.Is(err, kerr.CorruptMessage):
			// Another fetch would only help if the damage came on the way, and the
			// connection has its own checks.
			return kgo.FetchPartition{}, at, readError(err)
		case kerr.IsRetriable(err) && !errors.Is(err, kerr.UnknownTopicOrPartition), kgo.IsRetryableBrokerErr(err):
			// A leader that moved or restarts.
			f.leader, began = -1, time.Now()
			pause.Reset(metadataMinAge)
		default:
			return kgo.FetchPartition{}, at, readError(err)
		}
	}
}

func (f *fetcher) request(ctx context.Context, at int64, maxBytes int32, maxWait time.Duration) (*kmsg.FetchResponseTopicPartition, error) {
	if f.leader < 0 {
		md, err := requestMetadata(ctx, f.cl, f.topic)
		if err != nil {
			return nil, err
		}
		t, ok := md.Topics[f.topic]
		if !ok {
			return nil, ErrNoTopic
		}
		if t.Err != nil {
			return nil, t.Err
		}
		p, ok := t.Partitions[f.partition]
		if !ok {
			return nil, kerr.UnknownTopicOrPartition
		}
		if p.Leader < 0 {
			return nil, kerr.LeaderNotAvailable
		}
		f.leader = p.Leader
	}
	req := kmsg.NewPtrFetchRequest()
	req.ReplicaID = -1
	req.MaxWaitMillis = int32(maxWait.Milliseconds())
	req.MinBytes = 1
	req.MaxBytes = maxBytes
	req.IsolationLevel = f.wireLevel
	req.SessionEpoch = -1
	rt := kmsg.NewFetchRequestTopic()
	rt.Topic = f.topic
	rp := kmsg.NewFetchRequestTopicPartition()
	rp.Partition = f.partition
	rp.CurrentLeaderEpoch = -1
	rp.FetchOffset = at
	rp.PartitionMaxBytes = maxBytes
	rt.Partitions = append(rt.Partitions, rp)
	req.Topics = append(req.Topics, rt)
	kresp, err := watched(f.cl.Broker(int(f.leader)).RetriableRequest).Request(ctx, req)
	if err != nil {
		return nil, err
	}
	resp := kresp.(*kmsg.FetchResponse)
	if err := kerr.ErrorForCode(resp.ErrorCode); err != nil {
		return nil, err
	}
	for i := range resp.Topics {
		for j := range resp.Topics[i].Partitions {
			if p := &resp.Topics[i].Partitions[j]; p.Partition == f.partition {
				return p, nil
			}
		}
	}
	return nil, errNoAnswer
}
