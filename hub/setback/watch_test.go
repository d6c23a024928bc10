package setback

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

func TestEveryNodeDropsItsStoresOnceAndShowsTheSetback(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx, log, names, now := t.Context(), logtest.StartLossy(t, nil), eventlog.NamesOf("hub"), time.Now().Add(-time.Hour)
	must(log.EnsureTopics(ctx, eventlog.HubTopics("hub", 1, eventlog.HubTopicOptions{})...))
	s, err := settings.Open(ctx, log.Log, names.Settings)
	must(err)
	all := func(int32) bool { return true }
	start := func(data string, drops bool) *Watch {
		t.Helper()
		must(os.MkdirAll(filepath.Join(data, "cores"), 0o700))
		w := New(Options{Hub: "hub", Data: data, Now: func() time.Time { return now }, Logger: slog.New(slog.DiscardHandler)})
		must(w.Start(ctx, log.Log))
		if _, err := os.Stat(filepath.Join(data, "cores")); (err != nil) != drops {
			t.Fatalf("the stores: %v, want dropped: %v", err, drops)
		}
		return w
	}
	running, stopped, unaware := start(t.TempDir(), false), start(t.TempDir(), false), start(t.TempDir(), false)
	full := start(t.TempDir(), false)
	setBack := log.Copy()
	logtest.Commit(t, log.Log, names.Checkpoints, now.UnixMilli(), "lost")
	must(errors.Join(running.lookAt(ctx, names.Checkpoints, all), stopped.lookAt(ctx, names.Checkpoints, all)))
	stopped.save()
	setBack(func(log *eventlog.Log) { logtest.Commit(t, log, names.Checkpoints, now.UnixMilli(), "a", "b", "c") })
	now = now.Add(2 * time.Hour)

	start(stopped.o.Data, true).publish(ctx, s)
	if got := unaware.Components(s); len(got) != 1 || got[0].Since.UnixMilli() != now.UnixMilli() {
		t.Fatalf("another node shows %+v", got)
	}
	for _, w := range []*Watch{running, unaware} {
		if err := w.Run(ctx, s, all, func() []string { return nil }); !errors.Is(err, ErrRestart) {
			t.Fatal(err)
		}
		start(w.o.Data, true)
		start(w.o.Data, false)
	}

	// A node that cannot write its file starts again too, and drops its stores only once.
	must(os.MkdirAll(filepath.Join(full.o.Data, fileName, "obstacle"), 0o700))
	if err := full.Run(ctx, s, all, func() []string { return nil }); !errors.Is(err, ErrRestart) {
		t.Fatal(err)
	}
	for _, drops := range []bool{true, false} {
		stores := filepath.Join(full.o.Data, "cores")
		must(errors.Join(os.MkdirAll(stores, 0o700), New(full.o).Start(ctx, log.Log)))
		if _, err := os.Stat(stores); (err != nil) != drops {
			t.Fatalf("the stores on a full disk: %v, want dropped: %v", err, drops)
		}
	}
	if now = now.Add(shownFor); unaware.Components(s) != nil {
		t.Error("the notice does not end")
	}
}

func TestAnInputThatIsSetBackIsReportedButAReplacedInputIsNot(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	w := New(Options{Hub: "hub", Data: t.TempDir(), Now: time.Now, Logger: slog.New(slog.DiscardHandler)})
	ctx, log, now := t.Context(), logtest.StartLossy(t, w.Report), time.Now().UnixMilli()
	must(log.EnsureTopics(ctx, append(eventlog.HubTopics("hub", 1, eventlog.HubTopicOptions{}), eventlog.TopicSpec{Name: "rows", Partitions: 1})...))
	s, err := settings.Open(ctx, log.Log, eventlog.NamesOf("hub").Settings)
	must(errors.Join(err, w.Start(ctx, log.Log)))
	lookUpTo := func(end int64) {
		t.Helper()
		for range 1000 {
			w.look(ctx, s, func(int32) bool { return true }, []string{"rows"})
			if rows := w.state.Topics["rows"]; rows != nil && rows.Trails[0].Next == end {
				return
			}
		}
		t.Fatalf("the watch has not reached offset %d", end)
	}
	w.state.Topics["rows"] = &topic{ID: [16]byte{1}, Trails: map[int32]eventlog.Trail{0: eventlog.Trail{}.With(eventlog.Mark{Offset: 9})}}
	setBack := log.Copy()
	logtest.Commit(t, log.Log, "rows", now, "lost")
	if lookUpTo(2); w.Components(s) != nil {
		t.Fatal("a replaced topic counts as a setback")
	}
	setBack(func(log *eventlog.Log) { logtest.Commit(t, log, "rows", now, "a", "b", "c") })
	if lookUpTo(4); w.Components(s) == nil {
		t.Error("the setback is not shown")
	}
}
