package actors_test

import (
	"context"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

// Groups of several partitions meet on a topic of the hub's, which somebody can delete on a Kafka of
// their own.
func TestPipelinesOfOnePartitionGoOnWithoutTheShuffleTopic(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel() // it mostly waits
	h := newHarness(t)
	if err := h.log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "tele", Partitions: 2}); err != nil {
		t.Fatal(err)
	}
	h.start()
	defer h.stop()
	all := []string{"a", "b", "c", "d", "e", "f", "g", "h"}
	send := func() {
		t.Helper()
		rows := make([]map[string]any, len(all))
		for i, d := range all {
			rows[i] = map[string]any{"deviceId": d, "n": 1}
		}
		h.produce("tele", rows...)
	}
	apply := func(name, query string) {
		t.Helper()
		d := pipelines.Definition{Name: name, Query: query, Late: 0, Early: pipelines.DefaultEarly}
		if err := h.node.ApplyPipelines(t.Context(), device.Audit{}, d); err != nil {
			t.Fatal(err)
		}
	}
	state := func(name, want string) {
		t.Helper()
		h.eventually(name+" is "+want, func() bool {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			s, _, err := h.node.Pipeline(ctx, name)
			return err == nil && s.State == want
		})
	}
	const sum = "SELECT COUNT(*) AS n INTO sums FROM tele GROUP BY TumblingWindow(millisecond, 100)"
	apply("rows", "SELECT deviceId, n INTO rows FROM tele")
	apply("sums", sum)
	state("sums", "running")
	send()
	h.rows("rows", len(all))
	h.rows("sums", 1)
	for round := range 2 {
		if err := h.log.DeleteTopics(t.Context(), "hub.shuffle"); err != nil {
			t.Fatal(err)
		}
		send()
		state("sums", "suspended")
		send()
		h.rows("rows", (3*round+3)*len(all))
		state("rows", "running")
		before, err := h.log.Offsets(t.Context(), "sums")
		if err != nil {
			t.Fatal(err)
		}
		apply("sums", sum)
		state("sums", "running")
		send()
		h.rows("rows", (3*round+4)*len(all))
		h.eventually("rows of sums", func() bool {
			after, err := h.log.Offsets(t.Context(), "sums")
			if err != nil {
				return false
			}
			for p := range after {
				if after[p].High > before[p].High {
					return true
				}
			}
			return false
		})
	}
}

// A topic that was deleted and made again is another one with the same name.
func TestATopicMadeAnewIsReadFromItsStart(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel() // it mostly waits
	h := newHarness(t)
	h.start()
	defer h.stop()
	h.apply("rows", "SELECT deviceId, n INTO rows FROM tele")
	for round := range 3 {
		if err := h.log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "tele", Partitions: 1}); err != nil {
			t.Fatal(err)
		}
		for i := range 5 * (round + 1) {
			h.produce("tele", map[string]any{"deviceId": "a", "n": i})
		}
		h.eventually("its rows", func() bool {
			offsets, err := h.log.Offsets(t.Context(), "rows")
			return err == nil && offsets[0].Stable > 0
		})
		h.rows("rows", []int{5, 15, 30}[round])
		if err := h.log.DeleteTopics(t.Context(), "tele"); err != nil {
			t.Fatal(err)
		}
	}
}

// Another node may have had the core when the topic was made again, so that the store here is of the
// topic before.
func TestTheStoreOfATopicMadeAnewIsNotThatOfTheOld(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	base := recentPast()
	create := func() {
		t.Helper()
		if err := h.log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "tele", Partitions: 1}); err != nil {
			t.Fatal(err)
		}
	}
	send := func(n, v, second int) {
		t.Helper()
		for range n {
			h.produce("tele", map[string]any{"deviceId": "a", "v": v, "t": base.Add(time.Duration(second) * time.Second).Format(time.RFC3339)})
		}
	}
	position := func(want int64) {
		t.Helper()
		h.eventually("reading", func() bool {
			return slices.ContainsFunc(h.node.Statuses(), func(s host.Status) bool { return s.Source == "tele" && s.Committed == want })
		})
	}
	create()
	h.start()
	d := pipelines.Definition{Name: "sums", Query: "SELECT SUM(v) AS s INTO sums FROM tele TIMESTAMP BY t GROUP BY TumblingWindow(second, 10)", Late: 3600 * windows.Second, Early: pipelines.DefaultEarly}
	if err := h.node.ApplyPipelines(t.Context(), device.Audit{}, d); err != nil {
		t.Fatal(err)
	}
	send(5, 100, 1)
	position(5)
	h.stop()
	old := t.TempDir()
	if err := os.CopyFS(old, os.DirFS(h.dir)); err != nil {
		t.Fatal(err)
	}
	if err := h.log.DeleteTopics(t.Context(), "tele"); err != nil {
		t.Fatal(err)
	}
	create()
	h.start()
	send(8, 1, 1)
	position(8)
	h.stop()
	h.dir = old
	h.start()
	defer h.stop()
	send(1, 1, 11)
	if rows := h.rows("sums", 1); rows[0]["s"] != 8.0 {
		t.Errorf("got %v, want a sum of 8", rows)
	}
}
