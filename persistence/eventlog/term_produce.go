package eventlog

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// sending is a batch on its way to a broker.
type sending struct {
	*termBatch
	raw []byte
	err error // of the last attempt; nil: it is written
}

func (s *sending) topic() string { return s.partition.topic.info.Name }

// attempt sends batches to the leaders of their partitions, and returns those that have to be
// sent again. An error means that it would not help.
func (r *remoteTransactions) attempt(ctx context.Context, batches []*sending) (again []*sending, err error) {
	for _, b := range batches {
		b.err = errNoAnswer
		info, err := r.topic(ctx, b.topic())
		if err == nil && info.ID != b.partition.topic.info.ID {
			err = kerr.InconsistentTopicID // the topic was created again, so no broker will accept the batch
		}
		if err != nil {
			return nil, sinkError(b.topic(), err)
		}
	}
	if !r.implicit {
		if err := r.addPartitions(ctx, batches); err != nil {
			return nil, err
		}
	}
	leaders := make(map[int32][]*sending)
	for _, b := range batches {
		if !r.implicit && !r.added[b.partition] {
			continue // b.err says why
		}
		leader, known := r.topics[b.topic()].leaders[b.partition.number]
		if !known {
			b.err = kerr.LeaderNotAvailable
			continue
		}
		leaders[leader] = append(leaders[leader], b)
	}
	var all sync.WaitGroup
	for leader, part := range leaders {
		if len(leaders) == 1 {
			r.produce(ctx, leader, part) // without another goroutine, as on a single broker
			break
		}
		all.Go(func() { r.produce(ctx, leader, part) })
	}
	all.Wait()
	for _, b := range batches {
		if b.err == nil {
			continue
		}
		if !passes(b.err) {
			b.failed(b.err)
			err = worse(err, sinkError(b.topic(), b.err))
			continue
		}
		if !errors.Is(b.err, kerr.ConcurrentTransactions) {
			r.topics[b.topic()].stale = true
		}
		again = append(again, b)
	}
	if len(again) > 0 || err != nil {
		err = cmp.Or(ctx.Err(), err)
	}
	return again, err
}

// passes reports whether the same request may succeed later.
func passes(err error) bool {
	if code, ok := errors.AsType[*kerr.Error](err); ok {
		return (code.Retriable || code == kerr.ConcurrentTransactions || code == kerr.OperationNotAttempted) && code != kerr.CorruptMessage
	}
	// A broker that is away or has moved; what ends for good says so by a code, or by the end of the client.
	return !errors.Is(err, kgo.ErrClientClosed) && !refusedForGood(err)
}

// produce sends batches in one request and notes what becomes of each.
func (r *remoteTransactions) produce(ctx context.Context, leader int32, batches []*sending) {
	req := kmsg.NewPtrProduceRequest()
	if req.Acks = -1; r.id != "" {
		req.TransactionID = &r.id
	}
	for _, b := range batches {
		name, id := b.topic(), b.partition.topic.info.ID
		at := slices.IndexFunc(req.Topics, func(t kmsg.ProduceRequestTopic) bool { return t.Topic == name })
		if at < 0 {
			t := kmsg.NewProduceRequestTopic()
			t.Topic, t.TopicID = name, id
			at, req.Topics = len(req.Topics), append(req.Topics, t)
		}
		p := kmsg.NewProduceRequestTopicPartition()
		p.Partition, p.Records = b.partition.number, b.raw
		req.Topics[at].Partitions = append(req.Topics[at].Partitions, p)
	}
	answer, err := r.cl.Broker(int(leader)).Request(ctx, req)
	if err != nil {
		for _, b := range batches {
			b.err = err
		}
		return
	}
	resp := answer.(*kmsg.ProduceResponse)
	for i := range resp.Topics {
		t := &resp.Topics[i]
		for j := range t.Partitions {
			p := &t.Partitions[j]
			for _, b := range batches {
				// Newer versions give the id in place of the name.
				if b.partition.number == p.Partition && (b.topic() == t.Topic || t.Topic == "" && b.partition.topic.info.ID == t.TopicID) {
					if b.err = kerr.ErrorForCode(p.ErrorCode); b.err == nil {
						b.written(p.BaseOffset)
					}
				}
			}
		}
	}
}

// addPartitions tells the log of the partitions that are new to the transaction.
func (r *remoteTransactions) addPartitions(ctx context.Context, batches []*sending) error {
	req := kmsg.NewPtrAddPartitionsToTxnRequest()
	req.TransactionalID, req.ProducerID, req.ProducerEpoch = r.id, r.producer, r.epoch
	for _, b := range batches {
		if r.added[b.partition] {
			continue
		}
		at := slices.IndexFunc(req.Topics, func(t kmsg.AddPartitionsToTxnRequestTopic) bool { return t.Topic == b.topic() })
		if at < 0 {
			t := kmsg.NewAddPartitionsToTxnRequestTopic()
			t.Topic = b.topic()
			at, req.Topics = len(req.Topics), append(req.Topics, t)
		}
		req.Topics[at].Partitions = append(req.Topics[at].Partitions, b.partition.number)
	}
	if len(req.Topics) == 0 {
		return nil
	}
	resp, err := req.RequestWith(ctx, r.cl)
	if err != nil {
		return err
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			for _, b := range batches {
				if b.topic() == t.Topic && b.partition.number == p.Partition {
					if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
						b.err = err
					} else {
						r.added[b.partition] = true
					}
				}
			}
		}
	}
	return nil
}
