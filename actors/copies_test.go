package actors_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/persistence/eventlog"
)

// What one node had begun, the other ends: twins keep their versions, and a window has the
// readings of before and after.
func TestACopyGoesOnWithWhatTheOwnerHadCommitted(t *testing.T) {
	t.Parallel()
	s := hubtest.NewCluster(t)
	s.Standbys = 1
	a := s.Start("a", t.TempDir())
	b := s.Start("b", t.TempDir())
	h := &harness{t: t, log: s.Log, node: b}
	if err := h.log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "tele", Partitions: 4}); err != nil {
		t.Fatal(err)
	}
	h.applyPatient("sums", `SELECT deviceId, SUM(v) AS s INTO sums FROM tele TIMESTAMP BY t GROUP BY deviceId, TumblingWindow(second, 10)`)
	base := recentPast()
	send := func(second, v int) {
		for i := range 8 {
			h.produce("tele", map[string]any{"deviceId": fmt.Sprintf("d%d", i), "t": base.Add(time.Duration(second) * time.Second).Format(time.RFC3339Nano), "v": v})
		}
	}
	for i := range 8 {
		s.Put(a, fmt.Sprintf("d%d", i))
	}
	send(1, 1)
	h.eventually("warm copies", func() bool { return warmCopies(a)+warmCopies(b) == 4 })
	s.Stop("a")
	for i := range 8 {
		c := device.TwinChange{DeviceID: fmt.Sprintf("d%d", i), Body: []byte(`{"tags":{"x":1}}`), IfMatch: "*"}
		if doc, err := b.PatchTwin(t.Context(), c); err != nil || doc.Twin.Version != 3 {
			t.Errorf("%s: version %d, %v", c.DeviceID, doc.Twin.Version, err)
		}
	}
	send(2, 10)
	send(20, 100)
	for _, row := range h.rows("sums", 8) {
		if row["s"].(float64) != 11 {
			t.Errorf("%v, want a sum of 11", row)
		}
	}
}

// warmCopies counts the partitions that a node could go on with at once.
func warmCopies(n *actors.Node) (count int) {
	for p := range int32(4) {
		if n.Warm(p) {
			count++
		}
	}
	return count
}
