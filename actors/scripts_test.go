package actors_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

// One pipeline holds a whole script: several outputs, and groups whose records lie in all
// partitions of the topic.
func TestAScriptWithGroupsOverSeveralPartitions(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	h := newHarness(t)
	if err := h.log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "tele", Partitions: 3}); err != nil {
		t.Fatal(err)
	}
	h.start()
	defer func() { h.stop() }()
	err := h.node.ApplyPipelines(t.Context(), device.Audit{}, pipelines.Definition{
		Name: "script", Early: pipelines.DefaultEarly, Late: windows.Second, Inputs: `{"in":"tele"}`,
		Query: `WITH typed AS (SELECT deviceId, site, CAST(v AS bigint) AS v FROM [in] TIMESTAMP BY t)
			SELECT site, COUNT(*) AS n, SUM(v) AS s INTO sites FROM typed GROUP BY site, TumblingWindow(second, 1)
			SELECT COUNT(*) AS n INTO total FROM typed GROUP BY TumblingWindow(second, 1)
			SELECT deviceId, v INTO big FROM typed WHERE v > 97`,
	})
	if err != nil {
		t.Fatal(err)
	}
	h.eventually("the script", func() bool {
		s, _, err := h.node.Pipeline(t.Context(), "script")
		return err == nil && s.State == "running"
	})
	hour := time.Now().Truncate(time.Hour)
	var records []map[string]any
	for i := range 100 {
		records = append(records, map[string]any{"deviceId": fmt.Sprintf("d%d", i), "site": i % 2, "v": fmt.Sprint(i), "t": time.Now().UTC().Format(time.RFC3339Nano)})
	}
	h.produce("tele", records[:50]...)
	h.stop() // the open slices and what was merged go on
	h.start()
	h.produce("tele", records[50:]...)
	h.rows("big", 2)
	sum := func(topic, column string) (sum float64) {
		for _, r := range h.committedRows(topic) {
			sum += r[column].(float64)
		}
		return sum
	}
	// The rows may arrive in several commits.
	h.eventually("100 records in all groups", func() bool { return sum("sites", "n") == 100 && sum("total", "n") == 100 })
	h.eventually("their sum", func() bool { return sum("sites", "s") == 4950 })

	// What has come can be tried again, with another query.
	r, err := h.node.Try(t.Context(), pipelines.Definition{
		Name: "try", Early: pipelines.DefaultEarly, Late: windows.Second,
		Query: "SELECT COUNT(*) AS n INTO unwritten FROM tele TIMESTAMP BY t WHERE v > 49 GROUP BY TumblingWindow(hour, 1)",
	}, time.Now().Add(-time.Hour))
	if open := time.Since(hour) < time.Hour; err != nil || len(r.Outputs) != 1 || open && len(r.Outputs["unwritten"]) != 0 {
		t.Errorf("a window that is open gives %v, %v", r, err)
	}
	r, err = h.node.Try(t.Context(), pipelines.Definition{Name: "try", Early: pipelines.DefaultEarly, Query: "SELECT v INTO unwritten FROM tele WHERE v >= 50"}, time.Now().Add(-time.Hour))
	if err != nil || len(r.Outputs["unwritten"]) != 50 {
		t.Errorf("%v, %v", r, err)
	}
	if _, err := h.log.Topic(t.Context(), "unwritten"); err == nil {
		t.Error("a trial has made a topic")
	}
}
