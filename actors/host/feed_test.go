package host

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
)

// TestABacklogDoesNotWaitForQuietPartitions reads a backlog that fills the queue
// dozens of times, beside a partition that has nothing. The log holds a question to
// which it has no answer for half a second, so waiting for it each time would take
// longer than this test may.
func TestABacklogDoesNotWaitForQuietPartitions(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 60*time.Second)
	defer cancel()
	log := newTestLog(t, nil, eventlog.TopicSpec{Name: "t", Partitions: 2})
	const records, batch = 800, 64 << 10
	key := []byte("k")
	backlog := make([]*eventlog.Record, records)
	for i := range backlog {
		backlog[i] = &eventlog.Record{Topic: "t", Key: key, Value: make([]byte, batch)}
	}
	log.append(backlog...)
	busy := eventlog.Partition(key, 2)

	f := openFeed(t, log.Log)
	quiet := f.open("t", [16]byte{}, 1-busy, 0, 0, Reading{})
	q := f.open("t", [16]byte{}, busy, 0, records, Reading{})
	read := func(q *queue, partition int32, from, to int64) {
		t.Helper()
		for from < to {
			select {
			case <-q.ready:
			case <-ctx.Done():
				t.Fatalf("partition %d stands at %d of %d", partition, from, to)
			}
			for {
				b, ok, resume := q.pop()
				if !ok {
					break
				}
				if b.Err != nil || b.First != from {
					t.Fatalf("batch from %d at %d: %v", b.First, from, b.Err)
				}
				from = b.Next
				if resume {
					f.resume("t", partition, q)
				}
			}
		}
	}
	read(q, busy, 0, records)
	// When it has caught up, it goes on with the quiet ones, and nothing is lost.
	f.part(time.Now().Add(2 * caughtUp))
	f.mu.Lock()
	back := f.assigned[topicPartition{"t", busy}].reader == f.quiet
	f.mu.Unlock()
	if !back {
		t.Error("the partition is still read as one with a backlog")
	}
	log.append(&eventlog.Record{Topic: "t", Key: key})
	read(q, busy, records, records+1)
	if _, ok, _ := quiet.pop(); ok {
		t.Error("the quiet partition has a batch")
	}
}

// The core has read one record of the deleted topic, and the new topic has one record too.
func TestACoreAtTheEndOfANewTopicLearnsThatItIsAnother(t *testing.T) {
	spec := eventlog.TopicSpec{Name: "t", Partitions: 1}
	log := newTestLog(t, nil, spec)
	deleted, err := log.Topic(t.Context(), "t")
	if err != nil {
		t.Fatal(err)
	}

	if err := log.DeleteTopics(t.Context(), "t"); err != nil {
		t.Fatal(err)
	}
	if err := log.EnsureTopics(t.Context(), spec); err != nil {
		t.Fatal(err)
	}
	log.append(&eventlog.Record{Topic: "t"})
	created, err := log.Topic(t.Context(), "t")
	if err != nil {
		t.Fatal(err)
	}

	f := openFeed(t, log.Log)
	current := f.open("t", created.ID, 0, 1, 1, Reading{})
	f.confirmTopic(t.Context(), "t")
	if b, ok, _ := current.pop(); ok {
		t.Errorf("a core of the new topic got %+v", b)
	}

	outdated := f.open("t", deleted.ID, 0, 1, 1, Reading{})
	f.confirmTopic(t.Context(), "t")
	if b, ok, _ := outdated.pop(); !ok || b.TopicID != created.ID {
		t.Errorf("a core of the deleted topic got %+v, want a batch with the ID %v", b, created.ID)
	}
}

func openFeed(t *testing.T, log *eventlog.Log) *Feed {
	t.Helper()
	g := &Group{GroupOptions: GroupOptions{Log: log, Reader: eventlog.ReaderOptions{MaxBytes: 8 << 20}, Logger: slog.New(slog.DiscardHandler)}}
	f, err := g.NewFeed(KindDevices)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- f.Run(ctx) }()
	t.Cleanup(func() { cancel(); _ = <-ended })
	return f
}
