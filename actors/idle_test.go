package actors_test

import (
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/streams/change"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

func TestAnIdleHubWritesItsRowsAndThenNothing(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	h := newHarness(t)
	h.createTopic("readings", 2)
	h.start()
	defer h.stop()
	h.createDevice("d1")
	// The first timer fires after the senders have come to rest, and the second stays set.
	const actor = `function onMessage(self) { self.setTimer("t", 2000) }
		function onTimer(self) { self.emit({n: 1}); self.setTimer("t", 3600000) }`
	const count, arrival = "SELECT COUNT(*) AS n INTO $ FROM devices ", "TIMESTAMP BY EventEnqueuedUtcTime "
	queries := []struct {
		name, text string
		writes     bool
	}{
		{"timer", "SELECT * INTO $ FROM actor.f(devices PARTITION BY site)", true},
		{"topictimer", "SELECT * INTO $ FROM actor.f(readings PARTITION BY site)", true},
		{"short", "SELECT site, System.Timestamp() AS e, COUNT(*) AS n INTO $ FROM devices GROUP BY site, TumblingWindow(millisecond, 100)", true},
		{"chained", "SELECT * INTO $ FROM actor.f(short TIMESTAMP BY e PARTITION BY site)", true},
		{"sessions", count + "GROUP BY site, SessionWindow(second, 2, 3600)", true},
		{"lagged", "SELECT LAG(v) OVER (PARTITION BY site LIMIT DURATION(hour, 1)) AS v INTO $ FROM devices", true},
		{"joined", "SELECT a.v INTO $ FROM devices a JOIN readings b ON a.site = b.site AND DATEDIFF(minute, a, b) BETWEEN -60 AND 60", true},
		{"deduped", "SELECT v INTO $ FROM devices DEDUPLICATE BY site WITHIN Duration(hour, 1)", true},
		{"meters", count + arrival + "OVER deviceId GROUP BY deviceId, TumblingWindow(day, 1)", false},
	}
	for _, q := range queries {
		d := pipeline.Default()
		d.Name, d.Query, d.Late = q.name, strings.Replace(q.text, "$", q.name, 1), 0
		if strings.Contains(q.text, "actor.f") {
			d.Functions = pipeline.FunctionsOf(map[string]string{"f": actor})
		}
		if _, err := h.node.ApplyAs(t.Context(), device.Audit{}, change.How{}, d); err != nil {
			t.Fatal(q.name, err)
		}
	}
	h.tell(device.Ref{Device: "d1"}, "", `{"site":"north","v":%d}`, 1)
	h.produce("readings", map[string]any{"deviceId": "d1", "site": "north"})
	for _, q := range queries {
		if q.writes {
			h.rows(q.name, 1)
		}
	}

	// The watermark that users see goes on, so it serves as the clock.
	var commits int64
	var since time.Time
	h.eventually("a second without a commit", func() bool {
		ends, err := h.log.Stable(t.Context(), eventlog.NamesOf("hub").Checkpoints)
		var total int64
		for _, end := range ends {
			total += end
		}
		if err != nil || total != commits {
			commits, since = total, time.Now()
		}
		status, _, err := h.node.Pipeline(t.Context(), "timer")
		shown := windows.MaxTick
		for i := range status.Partitions {
			shown = min(shown, status.Partitions[i].Figures.Watermark)
		}
		return err == nil && shown > windows.TickOf(since)+windows.Second
	})
	why, err := h.node.Why(t.Context(), "short", "north", since)
	if err != nil || !why.Closed {
		t.Errorf("an empty window of the past is explained as: %s %v", why.Text, err)
	}
	h.tell(device.Ref{Device: "d1"}, "", `{"site":"north","v":%d}`, 2)
	for _, topic := range []string{"short", "lagged", "joined"} {
		h.rows(topic, 2)
	}
}
