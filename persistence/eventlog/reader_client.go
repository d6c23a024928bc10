package eventlog

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// clientSource fetches from any log, by the consumer of the Kafka client. It is owned by the
// goroutine that polls.
//
// The client takes an assigned offset as it is only if it knows the topic. Otherwise it waits for the
// topic, and silently moves the offset into the range that the partition has by then. The reader of a
// topic that was deleted and created again would then wait at the wrong end, and never fail. So after an
// error about a whole topic, its partitions are inexact. Each is given to the client again when it brings
// records, or when the errors have stopped.
type clientSource struct {
	cl       *kgo.Client
	log      *Log
	control  bool                        // hand out control records
	position map[topicPartition]progress // of the assigned partitions
	missing  map[topicPartition]int      // how often in a row the topic did not exist
	topicIDs map[topicPartition][16]byte // of partitions whose earlier records were read elsewhere

	inexact map[topicPartition]time.Time // when the last error about the whole topic came
}

// topicSettles is how long the errors about a topic must have stopped for the topic to count as known.
const topicSettles = 10 * metadataMinAge

// origin is where the records before a position came from. It lets the consumer detect that
// the position has lost its meaning.
type origin struct {
	topicID [16]byte // zeros: unknown
	epoch   int32    // of the leader that wrote the last record
}

const noEpoch = -1

func newClientSource(l *Log, o ReaderOptions, more ...kgo.Opt) (*clientSource, error) {
	level := kgo.ReadCommitted()
	if o.ReadUncommitted {
		level = kgo.ReadUncommitted()
	}
	cl, err := newClient(l, append(more,
		kgo.FetchIsolationLevel(level),
		// Without them the end of a transactional topic is never seen: its last
		// record is a control record.
		kgo.KeepControlRecords(),
		kgo.ConsumeResetOffset(kgo.NoResetOffset()),
		kgo.FetchMaxBytes(o.MaxBytes),
		kgo.FetchMaxPartitionBytes(o.MaxPartitionBytes),
		kgo.FetchMaxWait(o.MaxWait),
		// To learn that a topic is gone, which the client takes for a passing
		// state.
		kgo.KeepRetryableFetchErrors(),
	)...)
	if err != nil {
		return nil, fmt.Errorf("cannot create the Kafka consumer: %w", err)
	}
	return &clientSource{
		cl: cl, log: l, control: o.control,
		position: make(map[topicPartition]progress), missing: make(map[topicPartition]int),
		topicIDs: make(map[topicPartition][16]byte), inexact: make(map[topicPartition]time.Time),
	}, nil
}

func (r *clientSource) close() { r.cl.Close() }

func (r *clientSource) poll(ctx context.Context) ([]Batch, error) {
	for tp, failedAt := range r.inexact {
		if time.Since(failedAt) >= topicSettles {
			r.consumeAgain(tp)
		}
	}

	// The client does not say when a topic is back. Without a context, it does not wait at all.
	if ctx != nil && len(r.inexact) > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, topicSettles)
		defer cancel()
	}

	return r.batches(r.cl.PollFetches(ctx))
}

func (r *clientSource) apply(c assignmentChange) {
	one := map[string][]int32{c.tp.topic: {c.tp.partition}}
	switch c.kind {
	case changeAssign:
		r.assign(c.tp, progress{c.offset, c.id}, origin{epoch: noEpoch})
	case changeUnassign:
		delete(r.position, c.tp)
		delete(r.missing, c.tp)
		delete(r.topicIDs, c.tp)
		delete(r.inexact, c.tp)
		r.cl.RemoveConsumePartitions(one)
		r.cl.ResumeFetchPartitions(one)
	case changePause:
		r.cl.PauseFetchPartitions(one)
	case changeResume:
		r.cl.ResumeFetchPartitions(one)
	}
}

func (r *clientSource) assign(tp topicPartition, at progress, from origin) {
	one := map[string][]int32{tp.topic: {tp.partition}}
	if _, ok := r.position[tp]; ok {
		r.cl.RemoveConsumePartitions(one)
	}
	r.cl.ResumeFetchPartitions(one)
	r.position[tp], r.topicIDs[tp] = at, from.topicID
	r.consume(tp, from.epoch)
}

// consume has the client read an assigned partition from its position.
func (r *clientSource) consume(tp topicPartition, epoch int32) {
	delete(r.inexact, tp)

	offset := r.log.ownOffset(tp.topic, r.position[tp].next)
	r.cl.AddConsumePartitions(map[string]map[int32]kgo.Offset{
		tp.topic: {tp.partition: kgo.NoResetOffset().At(offset).WithEpoch(epoch)},
	})
}

// consumeAgain takes the client back to the position of an inexact partition. A pause stays.
func (r *clientSource) consumeAgain(tp topicPartition) {
	r.cl.RemoveConsumePartitions(map[string][]int32{tp.topic: {tp.partition}})
	r.consume(tp, noEpoch)
}

// replaced reports whether records come from a new topic that has the name of the partition's.
func (r *clientSource) replaced(tp topicPartition, id [16]byte) bool {
	want, none := r.topicIDs[tp], [16]byte{}
	return id != want && id != none && want != none
}

// eachPartition is [kgo.Fetches.EachPartition] with the ID of the topic.
func eachPartition(fetches kgo.Fetches, visit func(p kgo.FetchTopicPartition, topicID [16]byte)) {
	for _, f := range fetches {
		for _, t := range f.Topics {
			for _, p := range t.Partitions {
				visit(kgo.FetchTopicPartition{Topic: t.Topic, FetchPartition: p}, t.TopicID)
			}
		}
	}
}

// batches turns fetches into batches. An error that is not about a topic is
// returned.
func (r *clientSource) batches(fetches kgo.Fetches) (batches []Batch, err error) {
	eachPartition(fetches, func(p kgo.FetchTopicPartition, topicID [16]byte) {
		if p.Err != nil {
			switch {
			case errors.Is(p.Err, context.Canceled), errors.Is(p.Err, context.DeadlineExceeded):
				return // the end of the wait
			case p.Topic == "":
				err = fmt.Errorf("cannot read from the log: %w", closedError(p.Err))
				return
			case p.Partition < 0:
				// The whole topic.
				for _, tp := range r.assigned(p.Topic) {
					batches = r.failed(batches, tp, p.Err)
				}
				for _, tp := range r.assigned(p.Topic) { // those that the error has not stopped
					r.inexact[tp] = time.Now()
				}
				return
			}
		}
		tp := topicPartition{p.Topic, p.Partition}
		at, ok := r.position[tp]
		if !ok {
			return // unassigned meanwhile
		}
		if r.replaced(tp, topicID) {
			batches = r.failed(batches, tp, ErrNoTopic)
			return
		}
		if _, inexact := r.inexact[tp]; inexact && len(p.Records) > 0 {
			r.consumeAgain(tp)
			return
		}
		first := r.log.ContinuedFrom(p.Topic)
		if len(p.Records) > 0 && p.Records[0].Offset+first < at.next {
			// After a truncation, the client goes back by itself, and can return those records before its error.
			batches = r.failed(batches, tp, fmt.Errorf("the log was truncated to offset %d: %w", p.Records[0].Offset+first, kerr.OffsetOutOfRange))
			return
		}
		if n := len(p.Records); n > 0 {
			if first != 0 {
				for _, rec := range p.Records {
					rec.Offset += first
				}
			}
			b := Batch{
				Topic: p.Topic, Partition: p.Partition, TopicID: topicID,
				First: at.next, Next: p.Records[n-1].Offset + 1, Assignment: at.assignment,
				Stable: p.LastStableOffset + first, High: p.HighWatermark + first,
				Records: p.Records,
			}
			if !r.control {
				b.Records = withoutControl(p.Records)
			}
			r.position[tp] = progress{b.Next, at.assignment}
			delete(r.missing, tp)
			batches = append(batches, b)
		}
		if p.Err != nil {
			batches = r.failed(batches, tp, p.Err)
		}
	})
	return batches, err
}

// failed appends the batch that stops a partition, unless the error is one that
// passes.
func (r *clientSource) failed(batches []Batch, tp topicPartition, err error) []Batch {
	if _, ok := r.position[tp]; !ok {
		return batches // it was stopped with another one of its topic
	}
	if kerr.IsRetriable(err) {
		// The client looks for the leader by itself. All that matters of this
		// is a topic that stays away.
		if !errors.Is(err, kerr.UnknownTopicOrPartition) && !errors.Is(err, kerr.UnknownTopicID) {
			return batches
		}
		if r.missing[tp]++; r.missing[tp] < unknownTopicRetries {
			return batches
		}
	}
	stop := []topicPartition{tp}
	gone := errors.Is(readError(err), ErrNoTopic)
	if gone {
		stop = r.assigned(tp.topic)
	}
	for _, tp := range stop {
		at := r.position[tp]
		r.apply(assignmentChange{kind: changeUnassign, tp: tp})
		batches = append(batches, stopped(tp, at, err))
	}
	if gone {
		// The client would go on asking for the deleted topic when there is a new one.
		r.cl.PurgeTopicsFromClient(tp.topic)
	}
	return batches
}

// assigned returns the partitions of a topic that are read.
func (r *clientSource) assigned(topic string) (list []topicPartition) {
	for tp := range r.position {
		if tp.topic == topic {
			list = append(list, tp)
		}
	}
	return list
}

// stopped is the batch that ends a partition.
func stopped(tp topicPartition, at progress, err error) Batch {
	return Batch{
		Topic: tp.topic, Partition: tp.partition, First: at.next, Next: at.next, Assignment: at.assignment,
		Err: fmt.Errorf("cannot read topic %s partition %d at offset %d: %w", tp.topic, tp.partition, at.next, readError(err)),
	}
}

// withoutControl drops control records in place.
func withoutControl(records []*Record) []*Record {
	for i, rec := range records {
		if !rec.Attrs.IsControl() {
			continue
		}
		kept := records[:i]
		for _, rec := range records[i+1:] {
			if !rec.Attrs.IsControl() {
				kept = append(kept, rec)
			}
		}
		return kept
	}
	return records
}

// readError gives the client's error the name that callers look for.
func readError(err error) error {
	if _, ok := errors.AsType[*kgo.ErrDataLoss](err); ok || errors.Is(err, kerr.OffsetOutOfRange) {
		return fmt.Errorf("%w: %w", ErrOffsetOutOfRange, err)
	}
	if errors.Is(err, kerr.UnknownTopicOrPartition) || errors.Is(err, kerr.UnknownTopicID) {
		return fmt.Errorf("%w: %w", ErrNoTopic, err)
	}
	return needs("Read", err)
}
