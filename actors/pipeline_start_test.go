package actors_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/change"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
)

// applyAndAwait applies a pipeline as the admin API does.
func (h *harness) applyAndAwait(name, query string) change.Applied {
	h.t.Helper()
	list, err := h.node.ApplyAs(h.t.Context(), device.Audit{}, change.How{}, pipelines.Definition{Name: name, Query: query, Early: pipelines.DefaultEarly})
	if err != nil || len(list) != 1 {
		h.t.Fatalf("apply %s: %v, %v", name, list, err)
	}
	return list[0]
}

// sendNumbers appends the records from first to last, all of one device, to a topic.
func (h *harness) sendNumbers(topic string, first, last int) {
	h.t.Helper()
	var rows []map[string]any
	for n := first; n <= last; n++ {
		rows = append(rows, map[string]any{"deviceId": "d1", "n": n})
	}
	h.produce(topic, rows...)
}

// wantNumbers checks that the first rows of a topic are those from first to last.
func (h *harness) wantNumbers(topic string, first, last int) {
	h.t.Helper()
	for i, row := range h.rows(topic, last-first+1) {
		if row["n"] != float64(first+i) {
			h.t.Fatalf("row %d of %s is %v, want n = %d", i, topic, row, first+i)
		}
	}
}

func wantStart(t *testing.T, a change.Applied, kind string) {
	t.Helper()
	if len(a.Starts) != 1 || a.Starts[0].Kind != kind || strings.Contains(a.Starts[0].Text, "confirmed") {
		t.Errorf("%s starts %+v, want %s", a.Definition.Name, a.Starts, kind)
	}
}

func TestEveryPipelineOverDevicesStartsAtThePresent(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.start()
	defer h.stop()
	const log = "hub.device-log"
	h.sendNumbers(log, 1, 3)
	for i, name := range []string{"first", "second", "third"} {
		wantStart(t, h.applyAndAwait(name, "SELECT n INTO "+name+" FROM devices"), change.StartPresent)
		h.sendNumbers(log, 4+i, 4+i) // at once: the apply has waited for the cores
	}
	h.wantNumbers("first", 4, 6)
	h.wantNumbers("second", 5, 6)
	h.wantNumbers("third", 6, 6)
	wantStart(t, h.applyAndAwait("third", "SELECT n INTO third FROM devices WHERE n > 0"), change.StartSwitch)

	// Cores that have stopped with the last pipeline do not go on where they were.
	for _, name := range []string{"first", "second", "third"} {
		if err := h.node.DeletePipeline(t.Context(), name, device.Audit{}); err != nil {
			t.Fatal(err)
		}
	}
	h.eventually("the end of the cores", func() bool { return len(h.node.Statuses()) == 2 })
	h.sendNumbers(log, 7, 9)
	h.applyAndAwait("first", "SELECT n INTO again FROM devices")
	h.sendNumbers(log, 10, 10)
	h.wantNumbers("again", 10, 10)
}

func TestAPipelineOverDevicesMissesNothingIfTheNodeStopsBeforeItRuns(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.start()
	h.sendNumbers("hub.device-log", 1, 2)
	h.node.Runner.Close() // no core starts
	h.apply("p", "SELECT n INTO rows FROM devices")
	h.sendNumbers("hub.device-log", 3, 4)
	h.stop()
	h.start()
	defer h.stop()
	h.wantNumbers("rows", 3, 4)
}

func TestAPipelineThatJoinsACoreWithABacklogSkipsTheBacklog(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.start()
	h.node.Runner.Close() // the cores start only after the restart, 20 records behind the second pipeline
	h.apply("first", "SELECT n INTO first FROM devices")
	h.sendNumbers("hub.device-log", 1, 20)
	h.apply("second", "SELECT n INTO second FROM devices")
	h.stop()
	h.sendNumbers("hub.device-log", 21, 22)
	h.start()
	defer h.stop()
	h.wantNumbers("first", 1, 22)
	h.wantNumbers("second", 21, 22)
}

func TestApplySaysWhereAPipelineOverATopicStarts(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	if err := h.log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "tele", Partitions: 2}); err != nil {
		t.Fatal(err)
	}
	h.start()
	defer h.stop()
	h.sendNumbers("tele", 1, 3)
	wantStart(t, h.applyAndAwait("first", "SELECT n INTO first FROM tele"), change.StartOldest)
	h.wantNumbers("first", 1, 3)
	second := h.applyAndAwait("second", "SELECT n INTO second FROM tele")
	if wantStart(t, second, change.StartPosition); !strings.Contains(second.Starts[0].Text, "3 offsets after") {
		t.Error(second.Starts[0].Text)
	}
	h.sendNumbers("tele", 4, 4)
	h.wantNumbers("second", 4, 4)
	wantStart(t, h.applyAndAwait("third", "SELECT n INTO third FROM missing"), change.StartUnknown)
}

// unfinishUpgrade makes a single node behave as if another node ran the previous build, until it
// starts again.
func (h *harness) unfinishUpgrade() {
	h.t.Helper()
	if err := h.node.Runner.Settings.Put(h.t.Context(), settings.Entry{Key: settings.GraphsReady}); err != nil {
		h.t.Fatal(err)
	}
}

func TestNewFeaturesOfPipelinesWaitForTheUpgrade(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.start()
	defer h.stop()
	h.unfinishUpgrade()
	h.applyAndAwait("p", "SELECT n INTO p FROM devices")
	wantStart(t, h.applyAndAwait("p", "SELECT n INTO p FROM devices WHERE n > 0"), change.StartGoesOn)
	for feature, c := range map[string]struct {
		how change.How
		def pipelines.Definition
	}{
		"a start in the past":   {change.How{FromStart: true}, pipelines.Definition{Query: "SELECT n INTO q FROM devices"}},
		"LAG":                   {def: pipelines.Definition{Query: "SELECT LAG(n) OVER (LIMIT DURATION(second, 5)) AS m INTO q FROM devices"}},
		"the setting functions": {def: pipelines.Definition{Query: "SELECT n INTO q FROM devices", Functions: `{"f":"function main() {}"}`}},
	} {
		c.def.Name, c.def.Early = "q", pipelines.DefaultEarly
		if _, err := h.node.ApplyAs(t.Context(), device.Audit{}, c.how, c.def); err == nil || !strings.Contains(err.Error(), feature+" cannot be used until all nodes are upgraded") {
			t.Errorf("%s: got %v", feature, err)
		}
	}
}

func TestAPipelineThatIsSuspendedDuringAnUpgradeCountsWhatItSkips(t *testing.T) {
	skipSlow(t)
	t.Parallel()
	h := newHarness(t)
	h.start()
	h.unfinishUpgrade()
	const log, query = "hub.device-log", "SELECT n INTO rows FROM devices"
	h.applyAndAwait("p", query)
	figures := func(s *streams.Status) string {
		var lag, skipped int64
		for _, p := range s.Partitions {
			lag, skipped = lag+p.Lag, skipped+p.Skipped.Total
		}
		return fmt.Sprintf("%s, lag %d, skipped %d", s.State, lag, skipped)
	}
	await := func(want string) {
		t.Helper()
		h.eventually(want, func() bool {
			s, _, err := h.node.Pipeline(t.Context(), "p")
			return err == nil && figures(&s) == want
		})
	}
	suspend := func(first, last int) {
		t.Helper()
		if err := h.log.DeleteTopics(t.Context(), "rows"); err != nil {
			t.Fatal(err)
		}
		h.sendNumbers(log, first, last)
	}
	suspend(1, 5)
	await("suspended, lag 5, skipped 5")
	h.applyAndAwait("other", "SELECT n INTO other FROM devices") // its audit record is no message
	h.sendNumbers(log, 6, 7)
	await("suspended, lag 7, skipped 7")

	again := h.applyAndAwait("p", query)
	if !slices.ContainsFunc(again.Remarks(), func(r string) bool { return strings.HasPrefix(r, "skipped 7 records") }) {
		t.Errorf("apply says %q", again.Remarks())
	}
	h.sendNumbers(log, 8, 8)
	h.wantNumbers("rows", 8, 8)
	await("running, lag 0, skipped 7")

	h.stop()
	// The count is in the log, where another node would find it too.
	if err := os.Rename(filepath.Join(h.dir, "cores"), filepath.Join(t.TempDir(), "lost")); err != nil {
		t.Fatal(err)
	}
	h.start()
	defer h.stop()
	await("running, lag 0, skipped 7")

	// The upgrade is complete, so the pipeline now keeps its position. That is the position of its last
	// commit, so a row must first commit the records that the node has written at its start.
	h.sendNumbers(log, 9, 9)
	h.wantNumbers("rows", 8, 9)
	suspend(10, 11)
	await("suspended, lag 2, skipped 7")
	h.applyAndAwait("p", query)
	h.wantNumbers("rows", 10, 11)
}
