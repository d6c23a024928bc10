package actors_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition/pipelines"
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
