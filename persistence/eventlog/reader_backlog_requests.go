package eventlog

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gemello/gemello/persistence/logserver"
	"github.com/gemello/gemello/persistence/logserver/batch"
)

// lookUp finds the leaders of partitions, and marks those without a leader as failed.
func (s *backlogSource) lookUp(parts []askedPartition) {
	failAll(parts)
	req := kmsg.NewPtrMetadataRequest()
	for i := range parts {
		name := &parts[i].topic
		if !slices.ContainsFunc(req.Topics, func(t kmsg.MetadataRequestTopic) bool { return *t.Topic == *name }) {
			req.Topics = append(req.Topics, kmsg.MetadataRequestTopic{Topic: name})
		}
	}
	resp, err := req.RequestWith(context.Background(), s.cl)
	if err != nil {
		return
	}
	for _, t := range resp.Topics {
		if t.ErrorCode != 0 || t.Topic == nil {
			continue
		}
		for _, found := range t.Partitions {
			at := slices.IndexFunc(parts, func(p askedPartition) bool { return p.partition == found.Partition && p.topic == *t.Topic })
			if at >= 0 && found.Leader >= 0 {
				p := &parts[at]
				p.leader, p.leaderEpoch, p.topicID, p.failed = found.Leader, found.LeaderEpoch, t.TopicID, false
			}
		}
	}
}

func failAll(parts []askedPartition) {
	for i := range parts {
		parts[i].failed = true
	}
}

// fetch reads the next batch of each partition from their leader.
func (s *backlogSource) fetch(leader int32, parts []askedPartition) {
	const topicsByID = 13 // the first version of Fetch without the names of topics
	resp, err := s.fetchRequest(parts).RequestWith(context.Background(), s.cl.Broker(int(leader)))
	if err != nil || resp.ErrorCode != 0 {
		failAll(parts)
		return
	}
	bytes, moved := 0, false
	for _, t := range resp.Topics {
		for i := range t.Partitions {
			got := &t.Partitions[i]
			for j := range parts {
				p := &parts[j]
				if p.partition == got.Partition && (resp.Version < topicsByID && p.topic == t.Topic || resp.Version >= topicsByID && p.topicID == t.TopicID) {
					p.failed = p.batch.packed != nil || !s.read(p, got)
					bytes, moved = bytes+len(got.RecordBatches), moved || p.batch.packed != nil
				}
			}
		}
	}
	if bytes > 0 && !moved {
		failAll(parts) // the same request would get the same useless response, without a pause
	}
}

func (s *backlogSource) fetchRequest(parts []askedPartition) *kmsg.FetchRequest {
	req := kmsg.NewPtrFetchRequest()
	req.ReplicaID, req.SessionEpoch = -1, -1
	req.MaxWaitMillis, req.MinBytes, req.MaxBytes = int32(s.options.MaxWait.Milliseconds()), 1, s.options.MaxBytes
	if !s.options.ReadUncommitted {
		req.IsolationLevel = 1
	}
	for i := range parts {
		p := &parts[i]
		at := slices.IndexFunc(req.Topics, func(t kmsg.FetchRequestTopic) bool { return t.Topic == p.topic })
		if at < 0 {
			at, req.Topics = len(req.Topics), append(req.Topics, kmsg.FetchRequestTopic{Topic: p.topic, TopicID: p.topicID})
		}
		ask := kmsg.NewFetchRequestTopicPartition()
		ask.Partition, ask.CurrentLeaderEpoch = p.partition, p.leaderEpoch
		ask.FetchOffset, ask.PartitionMaxBytes = s.log.ownOffset(p.topic, p.next), s.options.MaxPartitionBytes
		req.Topics[at].Partitions = append(req.Topics[at].Partitions, ask)
	}
	return req
}

// read makes a batch of a partition's part of a response, and moves the partition past that
// batch. It reports false if the consumer must take over.
func (s *backlogSource) read(p *askedPartition, got *kmsg.FetchResponseTopicPartition) bool {
	if got.ErrorCode != 0 || got.PreferredReadReplica >= 0 {
		return false
	}
	raw, err := wholeBatches(got.RecordBatches)
	if err != nil {
		return false
	}
	first := s.log.ContinuedFrom(p.topic)
	packed := &packedRecords{raw: raw, from: p.next - first, first: first, control: s.options.control, decompressor: s.decompressor}
	if !s.options.ReadUncommitted {
		for _, a := range got.AbortedTransactions {
			packed.aborted = append(packed.aborted, logserver.Aborted{ProducerID: a.ProducerID, FirstOffset: a.FirstOffset})
		}
	}
	var last batch.Header
	for rest := raw; len(rest) > 0; rest = rest[last.Size():] {
		if last, err = batch.Peek(rest); err != nil {
			return false
		}
		packed.left += int(last.Count)
	}
	if len(raw) == 0 || last.Next()+first <= p.next {
		return true
	}
	p.batch = Batch{
		Topic: p.topic, Partition: p.partition, TopicID: p.topicID, Assignment: p.assignment, First: p.next, Next: last.Next() + first,
		Stable: got.LastStableOffset + first, High: got.HighWatermark + first, packed: packed,
	}
	p.next = p.batch.Next
	if p.leaderEpoch != noEpoch { // otherwise the broker cannot be asked where an epoch ends
		p.epoch = last.LeaderEpoch
	}
	return true
}
