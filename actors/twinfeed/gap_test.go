package twinfeed

import (
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

func TestAGapCountsOnlyIfItHasMessages(t *testing.T) {
	log, _ := logtest.Start(t, logtest.Options{})
	if err := log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "log", Partitions: 1}); err != nil {
		t.Fatal(err)
	}
	term, err := log.NewTerm(t.Context(), "writer", eventlog.TermOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer term.Close()
	var records []eventlog.Record
	for _, kind := range []string{device.KindRestored, device.KindRestored, device.KindTelemetry, ""} {
		records = append(records, eventlog.Record{Topic: "log", Key: []byte("d"), Headers: []eventlog.Header{{Key: device.HeaderKind, Value: []byte(kind)}}})
	}
	if err := term.Commit(t.Context(), records); err != nil {
		t.Fatal(err)
	}
	for g, want := range map[gap]bool{{}: false, {0, 2}: false, {0, 3}: true, {3, 4}: true} {
		if got := g.mayHaveMessages(t.Context(), log, "log", 0); got != want {
			t.Errorf("gap %v: got %v", g, got)
		}
	}
}
