package host

import (
	"cmp"
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

// slowCall is the simulated time of one unit of slow work.
const slowCall = 20 * time.Millisecond

// working is a core that does some work for each record.
type working struct {
	*scheduled
	work           func(*working) error
	records, ticks atomic.Int64
}

func (w *working) Apply(r *partition.Record) error {
	if err := w.work(w); err != nil {
		return err
	}
	w.records.Add(1)
	return w.scheduled.Apply(r)
}

func (w *working) Tick(_, _ windows.Tick) error {
	w.ticks.Add(1)
	return nil
}

// runWorking runs a core whose backlog is one batch.
func runWorking(t *testing.T, shared *turns, source string, backlog int64, work func(*working) error) *working {
	w := &working{scheduled: newScheduled(source, 0, 0), work: work}
	w.term.core, w.term.group.turns, w.term.requests = w, shared, make(chan *request, 1)
	b := eventlog.Batch{Next: backlog}
	for ; w.sent < backlog; w.sent++ {
		b.Records = append(b.Records, &eventlog.Record{Offset: w.sent, Timestamp: time.Now()})
	}
	w.term.queue.push(b)
	go func() {
		defer w.term.inputTurn.give()
		_ = w.term.loop(t.Context())
	}()
	return w
}

// slowWork lists the ways in which a core can be busy for long.
var slowWork = map[string]func(context.Context, *working) error{
	"records": func(ctx context.Context, _ *working) error {
		pause.For(ctx, slowCall)
		return nil
	},
	"pieces of one record": func(ctx context.Context, w *working) (err error) {
		for err == nil && pause.For(ctx, slowCall) {
			err = w.term.betweenPieces(true)
		}
		return cmp.Or(err, ctx.Err())
	},
	"function calls for one record": func(ctx context.Context, w *working) error {
		for pause.For(ctx, slowCall) {
			w.term.yield()
		}
		return nil
	},
}

func TestATopicKeepsUpBesideManySlowPartitions(t *testing.T) {
	for name, work := range slowWork {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				shared := newTurns(1)
				for range 32 {
					runWorking(t, shared, "slow", 200, func(w *working) error { return work(t.Context(), w) })
				}
				synctest.Wait()
				quick := runWorking(t, shared, "quick", 0, func(*working) error { return nil })
				quick.send(t, "", time.Millisecond, time.Second)
				pause.Wake(quick.term.queue.answered)
				pause.For(t.Context(), 3*slowCall)
				if records, ticks := quick.records.Load(), quick.ticks.Load(); records != 1000 || ticks != 1 {
					t.Errorf("the quick core has had %d records and %d ticks, want 1000 and 1", records, ticks)
				}
			})
		})
	}
}

func TestABusyCoreCommitsAndAnswers(t *testing.T) {
	for _, name := range []string{"records", "pieces of one record"} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := runWorking(t, newTurns(1), "slow", 1000, func(w *working) error { return slowWork[name](t.Context(), w) })
				pause.For(t.Context(), 10*testInterval)
				if n := len(w.committed()); n < 7 {
					t.Errorf("%d commits in 10 intervals", n)
				}
				ctx, cancel := context.WithTimeout(t.Context(), 50*slowCall)
				defer cancel()
				if err := w.term.Do(ctx, func(Core) {}); err != nil {
					t.Errorf("a request to the busy core: %v", err)
				}
			})
		})
	}
}

func TestBusyTopicsGetEqualTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		shared := newTurns(1)
		var cores []*working
		for _, source := range []string{"a", "b", "b", "b", "b"} {
			cores = append(cores, runWorking(t, shared, source, 1000, func(w *working) error { return slowWork["records"](t.Context(), w) }))
		}
		pause.For(t.Context(), 200*slowCall)
		for i, want := range []int64{100, 25, 25, 25, 25} {
			if got := cores[i].records.Load(); got < want-2 || got > want+2 {
				t.Errorf("core %d has applied %d of 200 records, want about %d", i, got, want)
			}
		}
	})
}

func TestASlowRecoveryLetsSavesAndOtherTopicsGoFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slow, sibling, other := newScheduled("slow", 0, 0).term, newScheduled("slow", 1, 0).term, newScheduled("other", 0, 0).term
		slow.group.turns = newTurns(1)
		sibling.group, other.group = slow.group, slow.group
		go func() {
			_ = slow.recoverInTurn(t.Context(), func() error {
				return slowWork["function calls for one record"](t.Context(), &working{scheduled: &scheduled{term: slow}})
			})
		}()
		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), 4*longSlice)
		defer cancel()
		nothing := func() error { return nil }
		if err := other.recoverInTurn(ctx, nothing); err != nil {
			t.Errorf("the recovery of another topic: %v", err)
		}
		if err := sibling.saveInTurn(ctx, nothing); err != nil {
			t.Errorf("a save: %v", err)
		}
		if sibling.recoverInTurn(ctx, nothing) == nil {
			t.Error("two partitions of one topic recovered at once with one turn")
		}
	})
}
