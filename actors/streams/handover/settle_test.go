package handover

import (
	"testing"
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/actors/streams/growth"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/windows"
)

func TestRegroupingEndsWhenNoWindowHasMovedKeys(t *testing.T) {
	d := pipelines.Definition{Name: "p", Early: windows.Minute, Query: "SELECT COUNT(*) AS n INTO o FROM s GROUP BY deviceId, Tumbling(hour, 1)"}
	queries, err := pipelines.Compile(&d, true)
	if err != nil {
		t.Fatal(err)
	}

	grown := time.Date(2026, 1, 1, 0, 55, 0, 0, time.UTC)
	course := settings.Course{Current: settings.Run{Number: 1, Regroups: true}, Switched: grown}
	now := grown
	for course.Deciding == 0 && now.Day() == 1 {
		now = now.Add(time.Minute)
		cp := &recovery.Checkpoint{Pipelines: []recovery.PipelineClock{{ID: "p@1", Watermark: int64(windows.TickOf(now))}}}
		endRegrouping(&course, &d, queries, []streams.CommittedCore{{Checkpoint: cp}}, now, 2)
	}

	// Keys may move until 01:05, so the window up to 02:00 is the last that needs the shuffle.
	if now.Sub(grown) != 65*time.Minute || course.Current.Regroups || !course.Runs(d)[0].Regroup {
		t.Errorf("at %s, the course is %+v", now, course)
	}
}

func TestRegroupingGoesOnWhileABacklogHasMovingKeys(t *testing.T) {
	log, _ := logtest.Start(t, logtest.Options{})
	if err := log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "s", Partitions: 1}); err != nil {
		t.Fatal(err)
	}
	term, err := log.NewTerm(t.Context(), "producer", eventlog.TermOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer term.Close()

	now := time.Now()
	grew := now.Add(-2 * growth.KeysMoveFor)
	if err := term.Commit(t.Context(), []eventlog.Record{{Topic: "s", Timestamp: grew}, {Topic: "s", Timestamp: now}}); err != nil {
		t.Fatal(err)
	}

	env := catalog.Env{Log: log, Group: &host.Group{}}
	env.Group.Clock = func() (at, stamp time.Time) { return now, now }
	st := New(&catalog.Catalog{Env: env}, nil)
	course := settings.Course{Current: settings.Run{Regroups: true}, Grew: grew}

	for offset, want := range []bool{true, false, false} {
		core := streams.CommittedCore{Checkpoint: &recovery.Checkpoint{Offset: int64(offset)}, Topic: "s"}
		if got, err := st.hasUnreadMoves(t.Context(), &course, []streams.CommittedCore{core}); err != nil || got != want {
			t.Errorf("at offset %d: got %t and %v, want %t", offset, got, err, want)
		}
	}
}
