package storage

import (
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

func TestRetentionKeepsItsPeriodOnASlowTopic(t *testing.T) {
	c := newClock()
	l := open(t, c.options(vfs.NewMem()))
	defer l.Close()
	mustCreate(t, l, "a", 2, "retention.ms", "60000")
	for sent := int64(1); sent <= 45; sent++ {
		put(t, l, at("a", 0), keyed{}, "", kv{key: "k"})
		put(t, l, at("a", 1), keyed{ms: l.now() + 600_000}, "", kv{key: "k"}) // from a clock that is ahead
		c.move(2 * time.Second)
		mustKeepUp(t, l)
		for p, start := range starts(t, l, at("a", 0), at("a", 1)) {
			if kept := sent - start; kept < min(sent, 30) || kept > 31 {
				t.Fatalf("partition %d keeps %d of %d records, want those of the last 60 to 63 s", p, kept, sent)
			}
		}
	}
	if got := l.shortestRunSpan(); got != 3*time.Second {
		t.Errorf("retention runs every %v, want 3s", got)
	}
}

func TestAShortenedRetentionTrimsALongRun(t *testing.T) {
	c := newClock()
	o := c.options(vfs.NewMem())
	o.Floor = func(_ string, p int32) (int64, bool) { return 0, p == 2 }
	l := open(t, o)
	plain, misdated, held := at("a", 0), at("a", 1), at("a", 2)
	mustCreate(t, l, "a", 3)
	for range 10 {
		c.move(11 * time.Second)
		for _, tp := range []TopicPartition{plain, misdated, held} {
			put(t, l, tp, keyed{}, "", kv{key: "k"})
		}
	}
	put(t, l, misdated, keyed{ms: l.now() + 600_000}, "", kv{key: "k"})
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	o.Retention = time.Minute
	l = open(t, o)
	defer l.Close()
	for _, want := range []int64{4, 5} {
		mustKeepUp(t, l)
		if got := starts(t, l, plain, misdated, held); got[0] != want || got[1] != want || got[2] != 0 {
			t.Errorf("logs begin at %v, want [%d %[2]d 0]", got, want)
		}
		c.move(11 * time.Second)
	}
}

// Earlier releases did not end a run at a restart or at a step of the clock, so the timestamps in
// a run can be much further apart than the own times of its records.
func TestTrimmingDoesNotCountAStepOfTheClockWithinARun(t *testing.T) {
	m := newMachine()
	l := open(t, m.options(vfs.NewMem()))
	defer l.Close()
	tp := at("a", 0)
	mustCreate(t, l, "a", 1, "retention.ms", "86400000", "message.timestamp.after.max.ms", "864000000")
	put(t, l, tp, keyed{ms: m.now().UnixMilli()}, "", kv{key: "before the step"})
	put(t, l, tp, keyed{ms: m.now().Add(3 * day).UnixMilli()}, "", kv{key: "after the step"})
	m.set = 3 * day
	for _, step := range []struct {
		passed time.Duration
		start  int64
	}{{time.Minute, 0}, {23 * time.Hour, 0}, {25 * time.Hour, 2}} {
		m.passed = step.passed
		mustKeepUp(t, l)
		if got := starts(t, l, tp)[0]; got != step.start {
			t.Fatalf("after %v the log begins at %d, want %d", step.passed, got, step.start)
		}
	}
}
