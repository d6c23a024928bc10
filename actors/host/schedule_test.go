package host

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/windows"
)

const testInterval = 500 * time.Millisecond

// scheduled runs the loop of a term over a core that only counts records, and notes when it commits.
// A record with a value makes a rare row.
type scheduled struct {
	Core
	term     *term
	effects  *partition.Effects
	position int64
	rare     bool
	sent     int64
	commits  chan time.Time
	disk     time.Duration // how long a commit takes
}

type noHooks struct{ Hooks }

func (noHooks) Noted(Core)                 {}
func (noHooks) Applied(*partition.Effects) {}
func (noHooks) Look(Core, bool)            {}

func (s *scheduled) Apply(r *partition.Record) error {
	s.position, s.rare = r.Offset+1, s.rare || len(r.Value) > 0
	return nil
}

func (s *scheduled) Take(e *partition.Effects) *partition.Effects {
	s.effects, e, s.rare = e, s.effects, false
	return e
}

func (s *scheduled) Position() int64                 { return s.position }
func (s *scheduled) Effects() *partition.Effects     { return s.effects }
func (s *scheduled) HasRareRows() bool               { return s.rare }
func (s *scheduled) TimeRows(_, _ time.Duration)     {}
func (s *scheduled) Touch([][]byte)                  {}
func (s *scheduled) Stamp(_, _ windows.Tick)         {}
func (s *scheduled) Arrival() windows.Tick           { return windows.Unset }
func (s *scheduled) Checkpoint(*recovery.Checkpoint) {}
func (s *scheduled) Unsaved() int64                  { return 0 }
func (s *scheduled) Close()                          {}

func (s *scheduled) CommitParts(ctx context.Context, _ func() []eventlog.Row) error {
	s.commits <- time.Now()
	pause.For(ctx, s.disk)
	return nil
}

func runScheduled(t *testing.T, source string, p int32, heartbeat time.Duration) *scheduled {
	s := newScheduled(source, p, heartbeat)
	go func() { _ = s.term.loop(t.Context()) }()
	return s
}

func newScheduled(source string, p int32, heartbeat time.Duration) *scheduled {
	o := GroupOptions{
		Topics: eventlog.TopicNames{DeviceLog: "devices"}, Partitions: 8, CommitEvery: testInterval, Heartbeat: heartbeat,
		Clock: func() (_, _ time.Time) { return time.Now(), time.Now() },
	}
	o.Memory.EnsureDefaults()
	g := &Group{GroupOptions: o, metrics: newCoreMetrics(nil), turns: newTurns(0)}
	h := &Host{Options: Options{Kind: KindPipelines, Source: source, Partition: p, Hooks: noHooks{}}, group: g}
	h.setStatus("running", "")
	s := &scheduled{effects: &partition.Effects{}, commits: make(chan time.Time, 1000)}
	s.term = &term{
		Host: h, core: s, producer: s, queue: newQueue(queueLeast), committed: make(chan commit, 1),
		marks: []journalMark{{}}, start: time.Now(), lastCommit: time.Now(),
	}
	return s
}

// send gives the core a record every gap, until a time has passed.
func (s *scheduled) send(t *testing.T, value string, gap, over time.Duration) {
	for range over / gap {
		record := &eventlog.Record{Offset: s.sent, Value: []byte(value), Timestamp: time.Now()}
		s.term.queue.push(eventlog.Batch{First: s.sent, Next: s.sent + 1, Records: []*eventlog.Record{record}})
		s.sent++
		pause.For(t.Context(), gap)
	}
}

// committed returns the times of the commits since the last call.
func (s *scheduled) committed() (at []time.Time) {
	for synctest.Wait(); len(s.commits) > 0; {
		at = append(at, <-s.commits)
	}
	return at
}

func TestRegularCommitsFallTogetherAndThoseOfReadersALittleLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const gap, over = 7 * time.Millisecond, 5 * time.Second
		first := runScheduled(t, "devices", 0, 0)
		pause.For(t.Context(), 33*time.Millisecond)
		second, reader := runScheduled(t, "devices", 5, 0), runScheduled(t, "results", 0, 0)
		go second.send(t, "", gap, over)
		go reader.send(t, "", gap, over)
		first.send(t, "", gap, over)
		want := first.committed()
		if got := second.committed(); len(want) != int(over/testInterval) || !slices.Equal(got, want) {
			t.Fatalf("two partitions commit at %v and at %v", want, got)
		}
		if got := reader.committed(); len(got) != len(want) || got[5].Sub(want[5]) != testInterval/5 {
			t.Errorf("a reader of another topic commits at %v, and the others at %v", got, want)
		}
	})
}

func TestRareRowsLeaveAtOnceButKeepTheirDistance(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := runScheduled(t, "devices", 0, 0)
		s.send(t, "", 7*time.Millisecond, 777*time.Millisecond)
		s.committed()
		start := time.Now()
		s.send(t, "alarm", time.Millisecond, time.Second) // as from a thousand pipelines
		at := s.committed()
		if len(at) == 0 || !at[0].Equal(start) {
			t.Fatalf("the row of %v was committed at %v", start, at)
		}
		if least, most := int(time.Second/rareDistance), int(time.Second/rareDistance+time.Second/testInterval+1); len(at) < least || len(at) > most {
			t.Errorf("%d commits in a second, want %d to %d", len(at), least, most)
		}
	})
}

// A loop that spins never lets the simulated time pass, so this test would not end.
func TestARareRowWaitsForASlowCommitWithoutSpinning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := runScheduled(t, "devices", 0, 0)
		synctest.Wait()
		s.disk = 5 * rareDistance
		s.send(t, "alarm", 2*rareDistance, 4*rareDistance)
		pause.For(t.Context(), 2*s.disk)
		if at := s.committed(); len(at) != 2 || at[1].Sub(at[0]) != s.disk {
			t.Errorf("commits at %v, want two that are %v apart", at, s.disk)
		}
	})
}

func TestAnIdleCoreCommitsOnlyItsHeartbeats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		alone, beating := runScheduled(t, "devices", 0, 0), runScheduled(t, "devices", 1, 2*time.Second)
		pause.For(t.Context(), time.Minute)
		if at := alone.committed(); len(at) > 0 {
			t.Errorf("a core without a heartbeat has committed at %v", at)
		}
		if at := beating.committed(); len(at) < 29 || len(at) > 30 {
			t.Errorf("%d heartbeats in a minute", len(at))
		}
	})
}
