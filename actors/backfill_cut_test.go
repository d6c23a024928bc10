package actors_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/streams/change"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

func TestBackfillLeavesOutOnlyTheWindowsWithImports(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.start()
	defer h.stop()
	base := time.Now().Truncate(time.Hour).Add(-2 * time.Hour)
	at := func(second int) windows.Tick { return windows.TickOf(base) + windows.Tick(second)*windows.Second }
	if err := h.log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "other", Partitions: 1}); err != nil {
		t.Fatal(err)
	}
	d := counts("p", "other", 10)
	d.Query += " " + counts("q", "devices", 10).Query
	h.store(change.How{From: base, Imported: []windows.Span{windows.Between(at(-900), at(-800)), windows.Between(at(25), at(31))}}, d)

	run := h.node.SharedSettings().Course("p").Current
	var skipped []string
	for query := range 2 {
		for end := 0; end <= 60; end += 10 {
			if rows := run.Partial[query]; run.SkipsPartial && rows.After < at(end) && at(end) <= rows.Until {
				skipped = append(skipped, fmt.Sprintf("%d:%d", query, end))
			}
		}
	}
	if got := fmt.Sprint(skipped); got != "[1:30 1:40]" {
		t.Errorf("the backfill leaves out the rows %s", got)
	}
}

func TestAQuietPartitionCostsABackfillOnlyTheExpiredWindows(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.start()
	defer h.stop()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	appender, err := h.log.NewAppender(eventlog.AppenderOptions{})
	must(err)
	defer appender.Close()
	var keys [2][]byte // by partition
	for _, letter := range []byte("abcdefgh") {
		keys[eventlog.Partition([]byte{letter}, 2)] = []byte{letter}
	}
	// Only in the topic "aged" is the busy partition old enough to show that records expire by age.
	for topic, retention := range map[string]time.Duration{"aged": 100 * time.Hour, "young": 1000 * time.Hour} {
		must(h.log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: topic, Partitions: 2, Retention: retention}))
		for p, ages := range [][]int{{95, 80, 60, 40, 20, 1}, {99, 1}} {
			var records []eventlog.Record
			for _, hours := range ages {
				at := time.Now().Add(-time.Duration(hours) * time.Hour)
				records = append(records, eventlog.Record{Topic: topic, Key: keys[p], Timestamp: at, Value: []byte("{}")})
			}
			done := make(chan error, 1)
			appender.AppendAll(t.Context(), records, func(err error) { done <- err })
			must(<-done)
		}
		must(h.log.DeleteRecords(t.Context(), topic, 1, 1))

		h.store(change.How{From: time.Now().Add(-50 * time.Hour)}, counts(topic+"-counts", topic, 10))
		if run := h.node.SharedSettings().Course(topic + "-counts").Current; run.SkipsPartial != (topic == "young") {
			t.Errorf("%s: the backfill leaves out %v", topic, run.Partial)
		}
	}
}
