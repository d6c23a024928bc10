package logserver

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/gemello/gemello/persistence/logserver/storage"
)

// What a client of the same process hands over without a connection: an Append is a
// record batch for a partition, an Appended what became of it. They are checked and
// kept like those of Produce with acks=all, from one who may write everything.
type (
	Append   = storage.Append
	Appended = storage.Appended
	Topic    = storage.Topic
	Read     = storage.Read
	Fetched  = storage.Fetched
	Aborted  = storage.Aborted

	WriteOptions = storage.WriteOptions
)

// ErrClosed is what direct appends get after Close.
var ErrClosed = storage.ErrClosed

func (s *server) Write(batches []Append, o WriteOptions, done func([]Appended)) {
	bytes := 0
	for i := range batches {
		bytes += len(batches[i].Batch)
	}
	s.metrics.appended.Add(float64(bytes))
	s.metrics.appends.Add(float64(len(batches)))
	s.log.Write(batches, o, done)
}

func (s *server) Sync() { s.log.Sync() }

func (s *server) Read(r Read, buf []byte) Fetched {
	got := s.log.Read(r, buf[:0])
	s.metrics.fetched.Add(float64(len(got.Batches)))
	return got
}

func (s *server) Watch(topic string, partition int32) <-chan struct{} {
	return s.log.Watch(storage.TopicPartition{Topic: topic, Partition: partition})
}

func (s *server) Topic(name string) (Topic, bool) { return s.log.Topic(name) }

func (s *server) Topics() []Topic { return s.log.Topics() }

func (s *server) Stable(topic string, partition int32) (start, end int64, err error) {
	start, end, _, err = s.log.Offsets(storage.TopicPartition{Topic: topic, Partition: partition})
	return start, end, err
}

func (s *server) Writable(topic string) (Topic, error) {
	t, known := s.log.Topic(topic)
	if !known {
		return t, kerr.UnknownTopicOrPartition
	}
	if !enoughReplicas(t) {
		return t, kerr.NotEnoughReplicas
	}
	return t, nil
}

func (s *server) NewProducer(ctx context.Context) (id int64, epoch int16, err error) {
	return s.log.InitProducer(ctx, "", 0, -1, -1)
}

func (s *server) NewOwner(ctx context.Context, txnID string, timeout time.Duration) (id int64, epoch int16, err error) {
	return s.log.InitProducer(ctx, txnID, timeout, -1, -1)
}

// enoughReplicas reports whether a single server can satisfy acks=all.
func enoughReplicas(t storage.Topic) bool {
	want := t.Configs["min.insync.replicas"]
	return want == "" || want == "1"
}
