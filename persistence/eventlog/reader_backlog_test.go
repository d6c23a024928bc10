package eventlog_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gemello/gemello/persistence/eventlog"
)

// backlogReader returns a reader whose fetches bring at most maxBytes, or one batch.
func backlogReader(t *testing.T, l *eventlog.Log, maxBytes int32) *eventlog.Reader {
	t.Helper()
	r, err := l.NewReader(eventlog.ReaderOptions{Packed: true, Backlog: true, MaxBytes: maxBytes, MaxPartitionBytes: maxBytes, MaxWait: 20 * time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.Close)
	return r
}

// taken is what a reader has returned of one partition.
type taken struct {
	records []string // with all their fields
	decoded int      // how many of them the Kafka client has decoded
	err     error
}

// takeUpTo reads a partition until its position is at least to, or a batch has an error.
func takeUpTo(t *testing.T, r *eventlog.Reader, from, to int64) (got taken) {
	t.Helper()
	var piece eventlog.Piece
	for from < to {
		batches, err := r.Poll(within(t))
		if err != nil {
			t.Fatal(err)
		}
		for _, b := range batches {
			if b.First != from {
				t.Fatalf("got a batch from %d at position %d", b.First, from)
			}
			if got.err = b.Err; got.err != nil {
				return got
			}
			from, got.decoded = b.Next, got.decoded+len(b.Records)
			for {
				part, err := b.Take(&piece, 3)
				if err != nil {
					t.Fatal(err)
				}
				if len(part) == 0 {
					break
				}
				for _, r := range part {
					got.records = append(got.records, fmt.Sprintf("%s %t %q %d %v %s/%d %d %d %d", word(r), r.Key == nil, r.Headers,
						r.Timestamp.UnixMilli(), r.Attrs, r.Topic, r.Partition, r.ProducerID, r.ProducerEpoch, r.LeaderEpoch))
				}
			}
		}
	}
	return got
}

// batchedHook receives a value for each record that the Kafka client has put into a batch.
type batchedHook chan struct{}

func (h batchedHook) OnProduceRecordPartitioned(*kgo.Record, int32) { h <- struct{}{} }

// produceBatch writes one batch of four records.
func (u *underTest) produceBatch(t *testing.T, topic string, partition int32, codec kgo.CompressionCodec) {
	t.Helper()
	batched := make(batchedHook, 4)
	cl, err := kgo.NewClient(kgo.SeedBrokers(u.seed), kgo.ProducerBatchCompression(codec), kgo.ManualFlushing(),
		kgo.WithHooks(batched), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	var promise kgo.FirstErrPromise
	for i := range 4 {
		r := &kgo.Record{Topic: topic, Partition: partition, Value: []byte(strings.Repeat("v", 100*i))}
		if i%2 == 0 {
			r.Key, r.Headers = fmt.Append(nil, i), []kgo.RecordHeader{{Key: "n", Value: fmt.Append(nil, i)}}
		}
		cl.Produce(within(t), r, promise.Promise())
		// The client holds records back until it knows their topic, and then batches them one by one.
		// A flush that began earlier could send the first records as a batch of their own.
		select {
		case <-batched:
		case <-within(t).Done():
			t.Fatal("the record was not put into a batch")
		}
	}
	if err := errors.Join(cl.Flush(within(t)), promise.Err()); err != nil {
		t.Fatal(err)
	}
}

// editPartition returns an edit for underTest.edited that changes the partitions of fetches.
func editPartition(edit func(*kmsg.FetchResponseTopicPartition)) func(kmsg.Response) bool {
	return func(resp kmsg.Response) bool {
		if fetch, ok := resp.(*kmsg.FetchResponse); ok {
			for _, topic := range fetch.Topics {
				for i := range topic.Partitions {
					edit(&topic.Partitions[i])
				}
			}
		}
		return true
	}
}

func TestBacklogReader(t *testing.T) {
	u := newLog(t)
	topic := u.topic(t, "log", eventlog.TopicSpec{})
	for _, codec := range []kgo.CompressionCodec{kgo.NoCompression(), kgo.GzipCompression(), kgo.SnappyCompression(), kgo.Lz4Compression(), kgo.ZstdCompression()} {
		u.produceBatch(t, topic, 0, codec)
	}
	u.openTransaction(t, "core", record(topic, 0, "a", "aborted"), record(topic, 0, "a", "aborted"))
	if err := u.term(t, "core").Commit(within(t), []eventlog.Record{record(topic, 0, "a", "committed")}); err != nil {
		t.Fatal(err)
	}
	u.openTransaction(t, "other", record(topic, 0, "a", "open"))
	const from, end = 2, 25 // from the middle of a batch to the open transaction
	consumer := u.reader(t, eventlog.ReaderOptions{})
	consumer.Assign(topic, 0, from)
	want := takeUpTo(t, consumer, from, end).records
	if len(want) != 19 {
		t.Fatalf("the consumer has read %q", want)
	}
	read := func(t *testing.T, l *eventlog.Log, maxBytes int32) taken {
		r := backlogReader(t, l, maxBytes)
		r.Assign(topic, 0, from)
		return takeUpTo(t, r, from, end)
	}

	t.Run("returns the consumer's records without decoding them ahead", func(t *testing.T) {
		cut := u.edited(t, editPartition(func(p *kmsg.FetchResponseTopicPartition) {
			p.RecordBatches = append(slices.Clip(p.RecordBatches), p.RecordBatches[:min(40, len(p.RecordBatches))]...)
		}))
		for _, got := range []taken{read(t, u.Log, 1<<20), read(t, u.Log, 1), read(t, cut, 1)} {
			if !slices.Equal(got.records, want) || got.decoded > 0 || got.err != nil {
				t.Errorf("got %+v\nwant %q", got, want)
			}
		}
	})

	for name, fault := range map[string]func(*kmsg.FetchResponseTopicPartition){
		"a broken connection": nil,
		"a new leader": func(p *kmsg.FetchResponseTopicPartition) {
			p.ErrorCode, p.RecordBatches = kerr.FencedLeaderEpoch.Code, nil
		},
		"a wrong checksum":  func(p *kmsg.FetchResponseTopicPartition) { p.RecordBatches[len(p.RecordBatches)-1]++ },
		"a batch cut short": func(p *kmsg.FetchResponseTopicPartition) { p.RecordBatches = p.RecordBatches[:30] },
	} {
		t.Run("loses and repeats nothing after "+name, func(t *testing.T) {
			var responses atomic.Int32
			got := read(t, u.edited(t, func(resp kmsg.Response) bool {
				return responses.Add(1) != 3 || fault != nil && editPartition(fault)(resp)
			}), 1)
			if !slices.Equal(got.records, want) || got.decoded != len(want)-6 || got.err != nil {
				t.Errorf("got %+v\nwant %q", got, want)
			}
		})
	}

	t.Run("reports a batch that stays corrupt", func(t *testing.T) {
		got := read(t, u.edited(t, editPartition(func(p *kmsg.FetchResponseTopicPartition) { p.RecordBatches[len(p.RecordBatches)-1]++ })), 1)
		if len(got.records) > 0 || got.err == nil {
			t.Errorf("got %+v", got)
		}
	})

	t.Run("detects that a new leader has truncated the log", func(t *testing.T) {
		var responses atomic.Int32
		got := read(t, u.edited(t, func(resp kmsg.Response) bool {
			if ends, ok := resp.(*kmsg.OffsetForLeaderEpochResponse); ok {
				ends.Topics[0].Partitions[0].EndOffset = 4
			}
			return responses.Add(1) != 3
		}), 1)
		if !slices.Equal(got.records, want[:6]) || !errors.Is(got.err, eventlog.ErrOffsetOutOfRange) {
			t.Errorf("got %+v", got)
		}
	})

	t.Run("reports an offset beyond the end, and can be assigned again", func(t *testing.T) {
		r := backlogReader(t, u.Log, 1<<20)
		r.Assign(topic, 0, 99)
		if got := takeUpTo(t, r, 99, 100); !errors.Is(got.err, eventlog.ErrOffsetOutOfRange) {
			t.Errorf("got %+v", got)
		}
		r.Assign(topic, 0, from)
		if got := takeUpTo(t, r, from, end); !slices.Equal(got.records, want) || got.decoded > 0 {
			t.Errorf("got %+v", got)
		}
	})

	t.Run("holds a paused partition back", func(t *testing.T) {
		r := backlogReader(t, u.Log, 1)
		r.Assign(topic, 0, from)
		takeUpTo(t, r, from, 4)
		r.Pause(topic, 0)
		ctx, cancel := context.WithTimeout(within(t), 50*time.Millisecond)
		defer cancel()
		if batches, err := r.Poll(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %+v, %v", batches, err)
		}
		r.Resume(topic, 0)
		if got := takeUpTo(t, r, 4, end); !slices.Equal(got.records, want[2:]) {
			t.Errorf("got %+v", got)
		}
	})

	t.Run("lets partitions take turns", func(t *testing.T) {
		other := u.topic(t, "other", eventlog.TopicSpec{})
		u.produceBatch(t, other, 0, kgo.NoCompression())
		r := backlogReader(t, u.Log, 1)
		r.Assign(topic, 0, 0)
		r.Assign(other, 0, 0)
		seen := map[string]bool{}
		for range 2 {
			batches, err := r.Poll(within(t))
			if err != nil {
				t.Fatal(err)
			}
			for _, b := range batches {
				seen[b.Topic] = true
			}
		}
		if len(seen) != 2 {
			t.Errorf("two fetches have read only %v", seen)
		}
	})

	for name, again := range map[string]bool{"was deleted": false, "was deleted and created again": true} {
		t.Run("stops at a topic that "+name, func(t *testing.T) {
			if testing.Short() && !again {
				t.Skip("slow: runs in make test-all")
			}
			t.Parallel()
			gone := u.topic(t, fmt.Sprint("again-", again), eventlog.TopicSpec{})
			u.produceBatch(t, gone, 0, kgo.NoCompression())
			r := backlogReader(t, u.Log, 1<<20)
			r.Assign(gone, 0, 0)
			takeUpTo(t, r, 0, 4)
			if _, err := u.admin(t).DeleteTopic(within(t), gone); err != nil {
				t.Fatal(err)
			}
			if again {
				if _, err := u.admin(t).CreateTopic(within(t), 1, -1, nil, gone); err != nil {
					t.Fatal(err)
				}
				u.produceBatch(t, gone, 0, kgo.NoCompression())
				u.produceBatch(t, gone, 0, kgo.NoCompression())
			}
			if got := takeUpTo(t, r, 4, 8); len(got.records) > 0 || !errors.Is(got.err, eventlog.ErrNoTopic) {
				t.Errorf("got %+v", got)
			}
		})
	}
}
