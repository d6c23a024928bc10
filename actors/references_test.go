package actors_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// One window gets records under two versions, and is then rebuilt by a node without any state.
func TestVersionsOfReferenceDataReachAllNodesAndSurviveLostStores(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	s := hubtest.NewCluster(t, "a", "b")
	h := harnessAt(s.T, s.Nodes["a"])
	h.log = s.Log
	if err := h.log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "tele", Partitions: 4}); err != nil {
		t.Fatal(err)
	}
	const devices = 12
	table := func(factor int) (rows pipeline.Rows) {
		for i := range devices {
			rows += pipeline.Rows(fmt.Sprintf(`{"id":"d%d","factor":%d}`+"\n", i, factor))
		}
		return rows
	}
	d := pipeline.Default()
	d.Name, d.Late, d.Early = "sums", windows.Day, windows.Day
	d.Query = "SELECT deviceId, SUM(factor) AS total INTO sums FROM tele TIMESTAMP BY t JOIN Factors ON deviceId = id GROUP BY deviceId, TumblingWindow(minute, 1)"
	d.References = pipeline.ReferencesOf(pipeline.Reference{Name: "factors", Loaded: true, Rows: table(1)})
	h.eventually("the pipeline is applied", func() bool { return h.node.ApplyPipelines(t.Context(), device.Audit{}, d) == nil })
	start := recentPast()
	send := func(after time.Duration) {
		var rows []map[string]any
		for i := range devices {
			rows = append(rows, map[string]any{"deviceId": fmt.Sprint("d", i), "t": start.Add(after)})
		}
		h.produce("tele", rows...)
	}
	send(time.Second)
	h.caughtUp("sums") // by position, because the figures start again when a partition moves
	h.eventually("all partitions have switched", func() bool {
		confirmed, err := s.Nodes["b"].SetReference(t.Context(), device.Audit{}, "sums", "FACTORS", "", table(10))
		return err == nil && confirmed
	})
	send(2 * time.Second)

	s.Stop("a")
	s.Stop("b")
	h.node = s.Start("c", t.TempDir())
	send(2 * time.Minute)
	for _, row := range h.rows("sums", devices) {
		if row["total"] != 11.0 {
			t.Errorf("%v, want a total of 11", row)
		}
	}
	if r, err := h.node.Catalog.Reference("sums", "factors"); err != nil || r.Versions[len(r.Versions)-1].Number != 2 {
		t.Errorf("%+v, %v", r, err)
	}
}
