package actors_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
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
	h.store(streams.How{From: base, Imported: []sql.Times{{First: at(-900), Last: at(-800)}, {First: at(25), Last: at(31)}}}, d)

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
