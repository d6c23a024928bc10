package actors_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
)

func TestPipelinesOfDifferentSourcesShareNoCore(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	for _, topic := range []string{"a", "b", "c"} {
		if err := h.log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: topic, Partitions: 2}); err != nil {
			t.Fatal(err)
		}
	}
	h.start()
	defer h.stop()
	sum := func(name, source, of, shuffle string) {
		t.Helper()
		h.applyPatient(name, fmt.Sprintf("SELECT SUM(%s) AS n INTO %s FROM %s TIMESTAMP BY t GROUP BY TumblingWindow(second, 10)", of, name, source))
		h.eventually(name+" runs on "+shuffle, func() bool {
			s, _, err := h.node.Pipeline(t.Context(), name)
			_, last, _ := strings.Cut(strings.Join(s.Sources, " "), ".")
			return err == nil && s.State == "running" && last == shuffle
		})
	}
	base := recentPast()
	send := func(after time.Duration) {
		t.Helper()
		var rows []map[string]any
		for i := range 8 {
			rows = append(rows, map[string]any{"deviceId": fmt.Sprint("d", i), "v": 1, "t": base.Add(after).Format(time.RFC3339)})
		}
		h.produce("b", rows...)
	}
	sum("a1", "a", "v", "shuffle")
	sum("b1", "b", "v", "2.shuffle")
	sum("b2", "b", "v", "2.shuffle")
	h.apply("c1", "SELECT v INTO c1 FROM c")
	sum("c1", "c", "v", "3.shuffle")

	// An open window survives a restart, an apply of the same text, and an edit.
	send(time.Second)
	h.stop()
	h.start()
	sum("b1", "b", "v", "2.shuffle")
	sum("b2", "b", "v + 0", "2.shuffle")
	send(2 * time.Second)
	send(30 * time.Second)
	for _, name := range []string{"b1", "b2"} {
		if rows := h.rows(name, 1); rows[0]["n"] != 16.0 {
			t.Errorf("%s wrote %v, want the sum 16", name, rows)
		}
	}
}
