package actors_test

import (
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/persistence/eventlog"
)

const backfillQuery = "SELECT %s, COUNT(*) AS n, System.Timestamp() AS ends INTO %s FROM old TIMESTAMP BY t GROUP BY %[1]s, TumblingWindow(second, 10)"

// createOldTopic creates the topic of backfill. Any retention would delete its records within seconds.
func (h *harness) createOldTopic(partitions int32) {
	h.t.Helper()
	if err := h.log.EnsureTopics(h.t.Context(), eventlog.TopicSpec{Name: "old", Partitions: partitions, Retention: -1}); err != nil {
		h.t.Fatal(err)
	}
}

// backfill appends a record of a device for each time of 2025-06-01, with that time as its timestamp.
func (h *harness) backfill(id string, times ...string) {
	h.t.Helper()
	a, err := h.log.NewAppender(eventlog.AppenderOptions{})
	if err != nil {
		h.t.Fatal(err)
	}
	defer a.Close()
	done := make(chan error, len(times))
	for _, clock := range times {
		at, err := time.Parse(time.RFC3339, "2025-06-01T"+clock+"Z")
		if err != nil {
			h.t.Fatal(err)
		}
		value := fmt.Appendf(nil, `{"deviceId":%q,"site":"x","t":%q}`, id, at.Format(time.RFC3339))
		a.Append(h.t.Context(), &eventlog.Record{Topic: "old", Key: []byte(id), Value: value, Timestamp: at}, func(_ *eventlog.Record, err error) { done <- err })
	}
	for range times {
		if err := <-done; err != nil {
			h.t.Fatal(err)
		}
	}
}

// expectEnds waits for one row with one record for each end of a window.
func (h *harness) expectEnds(topic string, want ...string) {
	h.t.Helper()
	var got []string
	for _, row := range h.rows(topic, len(want)) {
		got = append(got, fmt.Sprint(row["ends"], " ", row["n"]))
	}
	for i := range want {
		want[i] = "2025-06-01T" + want[i] + ".0000000Z 1"
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		h.t.Errorf("rows of %s: %q, want %q", topic, got, want)
	}
}

func (h *harness) applyBackfill() {
	h.t.Helper()
	h.createOldTopic(4)
	h.apply("sites", fmt.Sprintf(backfillQuery, "site", "sites"))
	h.apply("meters", fmt.Sprintf(backfillQuery, "deviceId", "meters"))
	for _, name := range []string{"sites", "meters"} {
		h.waitFor("the start of "+name, func() bool {
			s, _, err := h.node.Pipeline(h.t.Context(), name)
			return err == nil && s.State == "running"
		})
	}
}

func TestBackfilledRecordsKeepTheirWindowsInTwoStages(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	var readings, ahead atomic.Int64
	start := func() {
		h.startWith(func(o *actors.Options) {
			o.Clock = func() (at, stamp time.Time) {
				readings.Add(1)
				now := time.Now().Add(time.Duration(ahead.Load()))
				return now, now
			}
		})
	}
	// pass lets seconds go by on the node's clock, with some ticks in each.
	pass := func(seconds int) {
		for range seconds / 2 {
			ahead.Add(int64(2 * time.Second))
			from := readings.Load()
			h.waitFor("ticks", func() bool { return readings.Load() > from+100 })
		}
	}
	start()
	defer func() { h.stop() }()
	h.applyBackfill()
	pass(10)
	h.backfill("d1", "08:00:01", "08:00:11", "08:00:21", "08:01:40")
	pass(4)
	h.stop()
	start()
	pass(10)
	for _, topic := range []string{"sites", "meters"} {
		h.expectEnds(topic, "08:00:10", "08:00:20", "08:00:30", "08:01:40")
	}
}

func TestEmptyPartitionsOfOtherNodesHoldUpNoBackfill(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	s := hubtest.NewCluster(t, "a", "b", "c")
	h := &harness{t: t, log: s.Log, node: s.Nodes["a"]}
	h.applyBackfill()
	h.backfill("d1", "08:00:01", "08:00:11", "08:00:21", "08:01:40")
	h.expectEnds("sites", "08:00:10", "08:00:20", "08:00:30", "08:01:40")
}
