package actors_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/action"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/sinktest"
)

// storeAction stores a twin action for a topic, and waits until the node has read it.
func (h *harness) storeAction(topic string) definition.Sink {
	h.t.Helper()
	stored := definition.Stored{Version: definition.StoredVersion, ID: "1", Definition: definition.Sink{Name: topic, Topic: topic, Action: "twin"}}
	value, err := json.Marshal(stored)
	if err != nil {
		h.t.Fatal(err)
	}
	s, err := settings.Open(h.t.Context(), h.log, "hub.settings")
	if err == nil {
		err = s.Put(h.t.Context(), settings.Entry{Key: settings.Sink + topic, Value: value})
	}
	if err != nil {
		h.t.Fatal(err)
	}
	h.waitFor("the sink's setting", func() bool { return h.node.Setting(settings.Sink+topic) != nil })
	return stored.Definition
}

// inputTimes returns the input time header of each committed row of a topic, sorted.
func (h *harness) inputTimes(topic string, rows int) (times []string) {
	h.t.Helper()
	h.rows(topic, rows)
	ranges, err := h.log.Offsets(h.t.Context(), topic)
	for p, r := range ranges {
		if err == nil {
			err = h.log.ReadRange(h.t.Context(), topic, p, r.Start, r.Stable, func(r *eventlog.Record) error {
				times = append(times, "")
				for _, header := range r.Headers {
					times[len(times)-1] += header.Key + "=" + string(header.Value)
				}
				return nil
			})
		}
	}
	if err != nil {
		h.t.Fatal(err)
	}
	slices.Sort(times)
	return times
}

func TestActionsIgnoreTheRowsOfABackfill(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	h := newHarness(t)
	h.start()
	defer h.stop()
	h.createDevice("a")
	h.createOldTopic(2)
	def := h.storeAction("direct")
	h.storeAction("second")
	h.storeAction("merged")
	h.applyAndAwait("direct", "SELECT deviceId, t AS [desired.t] INTO direct FROM old WHERE deviceId = 'a'")
	h.applyAndAwait("plain", "SELECT deviceId INTO plain FROM old")
	h.applyAndAwait("first", fmt.Sprintf(backfillQuery, "deviceId", "firsts"))
	h.applyAndAwait("second", "SELECT deviceId INTO second FROM firsts")
	h.applyAndAwait("merged", fmt.Sprintf(backfillQuery, "site", "merged"))
	h.backfill("a", "10:00:01", "10:00:11")
	for _, id := range []string{"a", "b", "c", "d"} { // live records close the old windows in both partitions
		h.produce("old", map[string]any{"deviceId": id, "site": "x", "t": time.Now().UTC().Format(time.RFC3339Nano)})
	}

	for topic, want := range map[string]int{"direct": 2, "firsts": 2, "second": 2, "merged": 2, "plain": 0} {
		var times []string
		got := 0
		h.waitFor("the old rows of "+topic, func() bool { // a live row of another partition may come first
			times = h.inputTimes(topic, 2)
			got = strings.Count(strings.Join(times, " "), device.HeaderInputTime+"=0")
			return got >= want
		})
		if got != want {
			t.Errorf("%d rows of %s are marked as replayed, want %d: %q", got, topic, want, times)
		}
	}

	h.rows("direct", 3)
	sink, err := action.New(def, action.Options{Hub: h.node})
	if err != nil {
		t.Fatal(err)
	}
	appender, err := h.log.NewAppender(eventlog.AppenderOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer appender.Close()
	env := sinktest.Env{Log: h.log, Appender: appender, Hub: "hub", Topic: "direct"}
	w := sinktest.Start(t, env.Options(sink))
	defer w.Stop()
	w.Await(t, "one action", func(s sinks.Status) bool { return s.Delivered == 1 && s.Skipped == 2 && s.DeadLetters == 0 })
	if doc, err := h.node.Twin(t.Context(), device.Ref{Device: "a"}); err != nil || doc.Twin.Desired.Version != 2 {
		t.Errorf("the desired properties have version %d (%v), want 2", doc.Twin.Desired.Version, err)
	}
}

func TestALoopThroughTwoQueriesIsTraced(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	h := newHarness(t)
	h.start()
	defer h.stop()
	h.createDevice("a")
	def := h.storeAction("loop")
	h.applyAndAwait("changes", "SELECT 'a' AS deviceId, version INTO changes FROM [hub.events] WHERE tags.n IS NOT NULL")
	h.applyAndAwait("loop", "SELECT deviceId, version AS [tags.n] INTO loop FROM changes")
	sink, err := action.New(def, action.Options{Hub: h.node})
	if err != nil {
		t.Fatal(err)
	}
	appender, err := h.log.NewAppender(eventlog.AppenderOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer appender.Close()
	h.tag("a", `{"n":0}`)
	h.rows("loop", 1)
	env := sinktest.Env{Log: h.log, Appender: appender, Hub: "hub", Topic: "loop"}
	w := sinktest.Start(t, env.Options(sink))
	defer w.Stop()
	h.waitFor("the report of the loop", func() bool {
		return strings.Contains(strings.Join(sink.Warnings(), " "), "slows each round")
	})
}

func TestTopicsThatDependOnTwinChangesAreKnown(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.start()
	defer h.stop()
	h.storeAction("loop")
	h.apply("changes", "SELECT * INTO changes FROM [hub.events]")
	h.apply("loop", "SELECT * INTO loop FROM changes")
	h.apply("hot", "SELECT deviceId INTO hot FROM devices")
	if loop, hot := h.node.FedByTwinChanges("loop"), h.node.FedByTwinChanges("hot"); !loop || hot {
		t.Errorf("loop is fed by twin changes: %v; hot: %v", loop, hot)
	}
}
