package settingstest

import (
	"testing"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Follow creates a topic for settings, and returns settings that follow it until the test ends.
func Follow(t *testing.T, log *eventlog.Log) *settings.Settings {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	check(log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "settings", Partitions: 1, Compacted: true}))
	s, err := settings.Open(t.Context(), log, "settings")
	check(err)
	reader, err := log.NewReader(eventlog.ReaderOptions{})
	check(err)

	done := make(chan error)
	go func() { done <- s.Follow(t.Context(), reader) }()
	t.Cleanup(func() {
		check(<-done)
		reader.Close()
	})
	return s
}
