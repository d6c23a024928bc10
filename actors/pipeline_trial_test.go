package actors_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/partition/trial"
	"github.com/gemello/gemello/actors/streams/change"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

func TestATrialOnANodeKeepsToItsMemory(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	h := newHarness(t)
	if err := h.log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "tele", Partitions: 1}); err != nil {
		t.Fatal(err)
	}
	h.start()
	defer h.stop()
	since := time.Now().Add(-time.Hour)
	var records []map[string]any
	for range 40 {
		records = append(records, map[string]any{"deviceId": "d", "t": since, "text": strings.Repeat("x", 100_000)})
	}
	h.produce("tele", records...)
	def := func(query string) pipelines.Definition {
		return pipelines.Definition{Name: "try", Query: query, Early: pipelines.DefaultEarly, Late: 10 * windows.Second}
	}

	// 20 MB of rows, of which the answer keeps 16 MiB and counts the others.
	r, err := h.node.Try(t.Context(), def("SELECT text AS a, text AS b, text AS c, text AS d, text AS e INTO o FROM tele"), since)
	if err != nil || len(r.Outputs["o"]) != 33 || r.More["o"] != 7 {
		t.Fatalf("wide rows: %v", err)
	}

	// One step of the clock would give 100 MB of rows.
	hopping := def("SELECT deviceId, MAX(LEFT(text, 10000)) AS text INTO o FROM tele TIMESTAMP BY t GROUP BY deviceId, HoppingWindow(microsecond, 100000, 10)")
	if _, err := h.node.Try(t.Context(), hopping, since); !errors.Is(err, device.ErrArgument) || !errors.Is(err, trial.ErrMemory) {
		t.Errorf("a trial: %v", err)
	}
	if end, err := h.node.TryWatched(t.Context(), hopping, since, func(*trial.Progress) error { return nil }); err != nil || end.Cut != "memory" {
		t.Errorf("a watched trial: %+v, %v", end, err)
	}
}

func TestCheckAndApplyDoNothingForAClientThatHasGone(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.start()
	defer h.stop()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	// The query is wrong, which the error would say if it had been compiled.
	d := pipelines.Definition{Name: "p", Query: "SELECT", Early: pipelines.DefaultEarly}
	if _, err := h.node.Check(ctx, d); !errors.Is(err, context.Canceled) {
		t.Errorf("check: %v", err)
	}
	if _, err := h.node.ApplyAs(ctx, device.Audit{}, change.How{}, d); !errors.Is(err, context.Canceled) {
		t.Errorf("apply: %v", err)
	}
}
