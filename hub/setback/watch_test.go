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
	setBack := log.Copy()
	logtest.Commit(t, log.Log, names.Checkpoints, now.UnixMilli(), "lost")
	must(errors.Join(running.lookAt(ctx, names.Checkpoints, all), stopped.lookAt(ctx, names.Checkpoints, all), stopped.save()))
	setBack(func(log *eventlog.Log) { logtest.Commit(t, log, names.Checkpoints, now.UnixMilli(), "a", "b", "c") })
	now = now.Add(2 * time.Hour)

	start(stopped.o.Data, true).publish(ctx, s)
	if got := unaware.Components(s); len(got) != 1 || got[0].Since.UnixMilli() != now.UnixMilli() {
		t.Fatalf("another node shows %+v", got)
	}
	for _, w := range []*Watch{running, unaware} {
		if err := w.Run(ctx, s, all); !errors.Is(err, ErrRestart) {
			t.Fatal(err)
		}
		start(w.o.Data, true)
		start(w.o.Data, false)
	}
	if now = now.Add(shownFor); unaware.Components(s) != nil {
		t.Error("the notice does not end")
	}
}
