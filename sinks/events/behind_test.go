package events

import (
	"context"
	"fmt"
	"log/slog"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/broker"
	"github.com/gemello/gemello/persistence/eventlog"
)

func liveHeap() int64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

func TestReadersThatAreBehindShareOneBudget(t *testing.T) {
	const events, stalled, budget = 5000, 50, 1 << 20
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	server, err := broker.Start(ctx, broker.Options{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	log, err := eventlog.Open(ctx, eventlog.Options{Broker: server, ReadBytes: budget})
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	if err := log.EnsureTopics(ctx, eventlog.TopicSpec{Name: "events", Partitions: 1}); err != nil {
		t.Fatal(err)
	}
	term, err := log.NewTerm(ctx, "writer", eventlog.TermOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer term.Close()
	records := make([]eventlog.Record, events)
	for i := range records {
		records[i] = eventlog.Record{Topic: "events", Value: fmt.Appendf(nil, "%0100d", i)}
	}
	if err := term.Commit(ctx, records); err != nil {
		t.Fatal(err)
	}
	feed := New(log, "events", slog.New(slog.DiscardHandler))

	before := liveHeap()
	var readers sync.WaitGroup
	defer readers.Wait()
	defer cancel()
	waiting := make(chan struct{}, stalled)
	for range stalled {
		readers.Go(func() {
			_ = feed.Read(ctx, 0, 0, func(*eventlog.Record, Newest) bool { waiting <- struct{}{}; return false }, nil)
		})
	}
	for range stalled {
		select {
		case <-waiting:
		case <-ctx.Done():
			t.Fatal("a reader was offered no event")
		}
	}
	// With fetches of its own each reader would hold 2 MiB.
	if grown := liveHeap() - before; grown > 16*budget {
		t.Errorf("%d stalled readers take %d bytes, the budget is %d", stalled, grown, budget)
	}

	// Another reader gets all events, each once, though it declines every first offer.
	reading, stop := context.WithCancel(ctx)
	defer stop()
	ready, next, declined := make(chan struct{}, 1), int64(0), false
	err = feed.Read(reading, 0, 0, func(r *eventlog.Record, _ Newest) bool {
		if r.Offset != next {
			t.Errorf("event %d was offered, want %d", r.Offset, next)
			stop()
		}
		if declined = !declined; declined {
			ready <- struct{}{}
			return false
		}
		if next++; next == events {
			stop()
		}
		return true
	}, ready)
	if next != events {
		t.Errorf("beside stalled readers %d of %d events were read: %v", next, events, err)
	}
}

// Small records take much more memory than their values do.
func TestATailCountsTheMemoryOfSmallRecords(t *testing.T) {
	const most = 100 << 10
	b := &eventlog.Batch{Next: 10_000}
	for i := range b.Next {
		b.Records = append(b.Records, record(i, 1))
	}
	tl := &tail{moved: make(chan struct{})}
	if tl.add(b, most); len(tl.records) == 0 || len(tl.records) > most/200 {
		t.Errorf("%d records are kept in %d bytes", len(tl.records), most)
	}
}
