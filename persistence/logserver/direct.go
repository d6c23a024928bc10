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

// Write writes record batches, all durable in one sync, and calls done once, after
// the sync; see storage.Log.
func (s *Server) Write(batches []Append, o WriteOptions, done func([]Appended)) {
	bytes := 0
	for i := range batches {
		bytes += len(batches[i].Batch)
	}
	s.metrics.appended.Add(float64(bytes))
	s.metrics.appends.Add(float64(len(batches)))
	s.log.Write(batches, o, done)
}

// Sync starts the writes that were left for later.
func (s *Server) Sync() { s.log.Sync() }

// Read returns what is in a partition from an offset on, in memory of its own; likely is how
// many bytes that probably has. See storage.
func (s *Server) Read(r Read, likely int) Fetched {
	var buf []byte
	if likely = min(likely+likely/4, r.MaxBytes); likely > 0 {
		buf = make([]byte, 0, likely)
	}
	got := s.log.Read(r, buf)
	s.metrics.fetched.Add(float64(len(got.Batches)))
	return got
}

// Watch returns a channel that is closed when there may be more to read of a partition. It is
// called before the Read that decides whether to wait.
func (s *Server) Watch(topic string, partition int32) <-chan struct{} {
	return s.log.Watch(storage.TopicPartition{Topic: topic, Partition: partition})
}

// Topic returns a topic if it exists.
func (s *Server) Topic(name string) (Topic, bool) { return s.log.Topic(name) }

// Topics returns all topics.
func (s *Server) Topics() []Topic { return s.log.Topics() }

// Stable returns the range of a partition's offsets that readers of committed records can read.
func (s *Server) Stable(topic string, partition int32) (start, end int64, err error) {
	start, end, _, err = s.log.Offsets(storage.TopicPartition{Topic: topic, Partition: partition})
	return start, end, err
}

// Writable returns a topic that records may be written to. Errors:
// UnknownTopicOrPartition, NotEnoughReplicas.
func (s *Server) Writable(topic string) (Topic, error) {
	t, known := s.log.Topic(topic)
	if !known {
		return t, kerr.UnknownTopicOrPartition
	}
	if !enoughReplicas(t) {
		return t, kerr.NotEnoughReplicas
	}
	return t, nil
}

// NewProducer returns a producer id and its epoch, with which a batch that is
// repeated after KAFKA_STORAGE_ERROR is written once.
func (s *Server) NewProducer(ctx context.Context) (id int64, epoch int16, err error) {
	return s.log.InitProducer(ctx, "", 0, -1, -1)
}

// NewOwner returns the producer id and epoch of a new owner of a transactional id. Earlier
// ones can write nothing any more, and what they left open is aborted.
func (s *Server) NewOwner(ctx context.Context, txnID string, timeout time.Duration) (id int64, epoch int16, err error) {
	return s.log.InitProducer(ctx, txnID, timeout, -1, -1)
}

// enoughReplicas tells whether acks=all can be had of the one broker that there is.
func enoughReplicas(t storage.Topic) bool {
	want := t.Configs["min.insync.replicas"]
	return want == "" || want == "1"
}
