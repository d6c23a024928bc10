package sinktest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/gemello/gemello/sinks"
)

// Kind describes a kind of sink to the suite.
type Kind struct {
	ExactlyOnce bool // no row may arrive twice
	Unordered   bool // Destination.Delivered cannot tell the order in which rows arrived
	// New returns an empty destination for the topic of env. It is called for each case.
	New func(t *testing.T, env Env) Destination
}

// Destination is where the rows of one case arrive.
type Destination struct {
	// Sink returns a new sink for the destination, as a node creates when it starts. A sink that
	// collects rows should deliver them within a fraction of a second.
	Sink func() sinks.Sink
	// Row returns the value of row number n. nil: {"n":N}.
	Row func(n int) []byte
	// BadRow is a value that becomes a dead letter. nil: the destination accepts every value.
	BadRow []byte
	// Delivered returns the numbers of all rows that have arrived, including repeats.
	Delivered func() []int
	// Outage makes the destination fail until the returned function is called. nil: only errors
	// that the suite injects are tested.
	Outage func() (end func())
}

// Run runs the suite.
func Run(t *testing.T, kind Kind) {
	env := NewEnv(t)
	for _, c := range []struct {
		name string
		run  func(*trial)
	}{
		{"order", testOrder}, {"restart", testRestart}, {"crash", testCrash}, {"errors", testErrors},
		{"outage", testOutage}, {"bad_row", testBadRow}, {"takeover", testTakeover},
	} {
		t.Run(c.name, func(t *testing.T) {
			env := env.ForHub(t, "hub"+strings.ReplaceAll(c.name, "_", ""))
			c.run(&trial{T: t, kind: kind, env: env, to: kind.New(t, env)})
		})
	}
}

// trial is one case of the suite. Row n is in partition n mod Partitions.
type trial struct {
	*testing.T
	kind Kind
	env  Env
	to   Destination
	rows int // committed so far
}

func (t *trial) record(n int) sinks.Record {
	r := sinks.Record{Partition: int32(n % Partitions), Key: fmt.Appendf(nil, "k%d", n), Value: fmt.Appendf(nil, `{"n":%d}`, n)}
	if t.to.Row != nil {
		r.Value = t.to.Row(n)
	}
	return r
}

// next returns the next n rows, which the caller commits.
func (t *trial) next(n int) (records []sinks.Record) {
	for range n {
		records = append(records, t.record(t.rows))
		t.rows++
	}
	return records
}

func (t *trial) commit(n int) { t.env.Commit(t, t.next(n)...) }

func (t *trial) start() Running { return Start(t, t.env.Options(t.to.Sink())) }

// settle waits until all rows have arrived and a worker is idle, and checks the destination.
func (t *trial) settle(w Running, once bool) {
	t.Helper()
	Eventually(t, func() error {
		if s := w.Status(t.Context()); s.State != sinks.StateIdle || s.Partitions == 0 {
			return fmt.Errorf("waiting for an idle sink, but the status is %+v", s)
		}
		return compare(t.to.Delivered(), t.rows, once || t.kind.ExactlyOnce, !t.kind.Unordered)
	})
	w.AwaitIdle(t) // the rows may have become readable after the status was taken
}

// compare checks that the rows 0 to rows-1 have arrived, and no others.
func compare(arrived []int, rows int, once, ordered bool) error {
	seen := map[int]bool{}
	for _, n := range arrived {
		switch {
		case n < 0 || n >= rows:
			return fmt.Errorf("row %d has arrived, but was not committed", n)
		case seen[n] && once:
			return fmt.Errorf("row %d has arrived twice in %v", n, arrived)
		case ordered && n >= Partitions && !seen[n-Partitions]:
			return fmt.Errorf("row %d has arrived before row %d in %v", n, n-Partitions, arrived)
		}
		seen[n] = true
	}
	if len(seen) < rows {
		return fmt.Errorf("only %d of %d rows have arrived: %v", len(seen), rows, slices.Sorted(maps.Keys(seen)))
	}
	return nil
}

// testOrder delivers a backlog and then new rows, and checks what the worker reports about them.
func testOrder(t *trial) {
	sink := t.to.Sink()
	must(t, sink.Check(t.Context()))
	sink.Close()
	if arrived := t.to.Delivered(); len(arrived) > 0 {
		t.Fatalf("Check has delivered %v", arrived)
	}
	t.commit(12)
	t.commit(1)
	w := t.start()
	t.settle(w, true)
	t.commit(7)
	t.settle(w, true)
	w.Await(t, "the count of all rows", func(s sinks.Status) bool { return s.Delivered == int64(t.rows) && s.DeadLetters+s.Lost == 0 })
	w.Stop()
	committed, err := t.env.Log.GroupOffsets(t.Context(), t.env.Options(nil).Group, t.env.Topic)
	must(t, err)
	ranges, err := t.env.Log.Offsets(t.Context(), t.env.Topic)
	must(t, err)
	for p, r := range ranges {
		if committed[p] < r.Stable-1 { // the worker may have stopped before the last marker
			t.Errorf("the group is at offset %d of partition %d, which ends at %d", committed[p], p, r.Stable)
		}
	}
}

// testRestart checks that an orderly restart repeats no row, whatever the kind promises.
func testRestart(t *trial) {
	for range 2 {
		t.commit(6)
		w := t.start()
		t.settle(w, true)
		w.Stop()
	}
}

// testCrash starts a worker whose predecessor had no time to commit its offsets.
func testCrash(t *trial) {
	t.commit(6)
	w := t.start()
	t.settle(w, true)
	w.Stop()
	first := map[int32]int64{}
	for p := range int32(Partitions) {
		first[p] = 0
	}
	must(t, t.env.Log.CommitGroupOffsets(t.Context(), t.env.Options(nil).Group, map[string]map[int32]int64{t.env.Topic: first}))
	t.commit(6)
	t.settle(t.start(), false)
}

// testErrors makes calls fail, first without an effect and then after their effect.
func testErrors(t *trial) {
	var down atomic.Bool
	var lostAnswers atomic.Int32
	down.Store(true)
	w := Start(t, t.env.Options(faultySink{t.to.Sink(), func(_ context.Context, call func() error) error {
		if down.Load() {
			return errors.New("the line is down")
		}
		err := call()
		if err == nil && lostAnswers.Add(-1) >= 0 {
			return errors.New("the answer was lost")
		}
		return err
	}}))
	t.commit(6)
	w.Await(t, "the cause and the lag", func(s sinks.Status) bool {
		return s.State == sinks.StateRetrying && s.Cause == "the line is down" && s.Lag == 6 && !s.Oldest.IsZero()
	})
	lostAnswers.Store(3)
	down.Store(false)
	t.settle(w, false)
	lostAnswers.Store(2)
	t.commit(6)
	t.settle(w, false)
}

// testOutage lets the real destination fail, both while a worker runs and when a worker starts.
func testOutage(t *trial) {
	if t.to.Outage == nil {
		return
	}
	retrying := func(s sinks.Status) bool { return s.State == sinks.StateRetrying && s.Cause != "" && s.Lag > 0 }
	t.commit(4)
	w := t.start()
	t.settle(w, true)
	for _, restart := range []bool{false, true} {
		end := t.to.Outage()
		if restart {
			w.Stop()
			w = t.start()
		}
		t.commit(4)
		w.Await(t, "the cause", retrying)
		end()
		t.settle(w, false)
	}
	if letters := t.env.DeadLetters(t); len(letters) > 0 {
		t.Errorf("an outage has caused dead letters: %+v", letters)
	}
}

// testBadRow puts a bad row in the middle of one partition's batch and at the end of the other's.
func testBadRow(t *trial) {
	if t.to.BadRow == nil {
		return
	}
	t.commit(4) // lets a destination derive its columns from good rows
	w := t.start()
	t.settle(w, true)
	records := append(t.next(4), sinks.Record{Partition: 0, Key: []byte("bad"), Value: t.to.BadRow})
	records = append(append(records, t.next(6)...), sinks.Record{Partition: 1, Key: []byte("bad"), Value: t.to.BadRow})
	t.env.Commit(t, records...)
	t.settle(w, true)
	w.Await(t, "the counts", func(s sinks.Status) bool { return s.DeadLetters == 2 && s.Delivered == int64(t.rows) })
	letters := t.env.DeadLetters(t)
	w.Stop()
	t.commit(2)
	t.settle(t.start(), true)
	if len(letters) != 2 {
		t.Fatalf("the dead letters are %+v, want 2", letters)
	}
	for _, l := range letters {
		bad := records[4]
		if l.Partition == 1 {
			bad = records[len(records)-1]
		}
		if l.Reason != "sink" || l.Sink != "test" || l.Detail == "" || l.Source != t.env.Topic || l.Offset != bad.Offset || l.Payload != string(bad.Value) {
			t.Errorf("the dead letter of offset %d is %+v", bad.Offset, l)
		}
	}
}

// testTakeover freezes a worker just before it writes. A second worker takes over, and then the
// first worker wakes up and writes its outdated batch, because it does not know of the takeover.
func testTakeover(t *trial) {
	var freeze, lost atomic.Bool
	var frozen, thawed atomic.Int32
	thaw := make(chan struct{})
	o := t.env.Options(faultySink{t.to.Sink(), func(ctx context.Context, call func() error) error {
		if freeze.Load() {
			frozen.Add(1)
			defer thawed.Add(1)
			select {
			case <-thaw:
			case <-ctx.Done():
			}
		}
		return call()
	}})
	o.Mine = func(int32) bool { return !lost.Load() }
	first := Start(t, o)
	t.commit(4)
	t.settle(first, true)
	freeze.Store(true)
	t.commit(4)
	Eventually(t, func() error { return need(frozen.Load() > 0, "the first worker does not write") })
	second := t.start()
	t.commit(4)
	t.settle(second, false)
	freeze.Store(false)
	close(thaw)
	Eventually(t, func() error { return need(thawed.Load() == frozen.Load(), "the first worker's write does not end") })
	t.settle(first, false)
	lost.Store(true)
	first.Await(t, "the end of the first worker's work", func(s sinks.Status) bool { return s.Partitions == 0 })
	t.commit(4)
	t.settle(second, false)
}

func need(ok bool, otherwise string) error {
	if !ok {
		return errors.New(otherwise)
	}
	return nil
}
