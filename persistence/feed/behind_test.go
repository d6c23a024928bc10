package feed

import (
	"context"
	"runtime"
	"strings"
	"sync"
	"testing"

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
	rig := newRig(t, budget)
	rig.commit(strings.Repeat("e", events))
	feed := rig.feed
	ctx, cancel := context.WithCancel(rig.ctx)

	before := liveHeap()
	var readers sync.WaitGroup
	defer readers.Wait()
	defer cancel()
	waiting := make(chan struct{}, stalled)
	for range stalled {
		readers.Go(func() {
			_ = feed.Read(ctx, 0, 0, func(*eventlog.Record, int64, Newest) bool { waiting <- struct{}{}; return false }, nil)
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
	err := feed.Read(reading, 0, 0, func(r *eventlog.Record, _ int64, _ Newest) bool {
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
	if tl.add(b, nil, most); len(tl.records) == 0 || len(tl.records) > most/200 {
		t.Errorf("%d records are kept in %d bytes", len(tl.records), most)
	}
}
