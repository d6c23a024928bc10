package actors_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
)

// until waits for a condition on what the node's pipelines cores do.
func (h *harness) until(what string, ok func(host.Status) bool) {
	h.t.Helper()
	ctx, cancel := context.WithTimeout(h.t.Context(), time.Minute)
	defer cancel()
	look := time.NewTicker(5 * time.Millisecond)
	defer look.Stop()
	for {
		n, all := 0, 0
		for _, s := range h.node.Statuses() {
			if s.Kind == "pipelines" {
				all++
				if ok(s) {
					n++
				}
			}
		}
		if all > 0 && n == all {
			return
		}
		select {
		case <-ctx.Done():
			h.t.Fatalf("%d of %d cores %s: %+v", n, all, what, h.node.Statuses())
		case <-look.C:
		}
	}
}

func isRunning(s host.Status) bool { return s.State == "running" }

func TestPipelinesRecoverInTurnAndDevicesDoNotWaitForThem(t *testing.T) {
	h := newHarness(t)
	h.startWith(func(o *actors.Options) { o.Memory.Turns = 1 })
	defer h.stop()
	release := sync.OnceFunc(h.node.HoldTurn("pipelines"))
	defer release()
	h.apply("counts", `SELECT deviceId, COUNT(*) AS n INTO counts FROM devices GROUP BY deviceId, TumblingWindow(second, 1)`)
	h.until("wait", func(s host.Status) bool { return s.State == "starting" && s.Cause != "" })
	_, err := h.node.PutIdentity(t.Context(), device.Change{Wanted: device.Identity{DeviceID: "d", Status: device.Enabled, Auth: device.Auth{Type: device.AuthCA}}})
	if err != nil {
		t.Errorf("a device while pipelines wait: %v", err)
	}
	release()
	h.until("run", isRunning)
}

func TestPipelinesReadNothingWhileMemoryIsShort(t *testing.T) {
	h := newHarness(t)
	if err := h.log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "tele", Partitions: 2}); err != nil {
		t.Fatal(err)
	}
	var short atomic.Bool
	asked := make(chan struct{})
	h.startWith(func(o *actors.Options) {
		o.Memory.Short = func() bool {
			select {
			case asked <- struct{}{}:
			default:
			}
			return short.Load()
		}
	})
	defer h.stop()
	h.apply("copy", `SELECT deviceId, v INTO copied FROM tele`)
	h.awaitRunning("copy")
	short.Store(true)
	h.awaitRunning("copy") // an answer of each core ends the turn of its loop that may still read
	h.produce("tele", map[string]any{"deviceId": "a", "v": 1}, map[string]any{"deviceId": "b", "v": 2})
	for range 20 {
		<-asked
	}
	for _, s := range h.node.Statuses() {
		if s.Kind == "pipelines" && s.Position > 0 {
			t.Errorf("%s read up to %d", s.Core, s.Position)
		}
	}
	short.Store(false)
	if rows := h.rows("copied", 2); len(rows) != 2 {
		t.Errorf("%d rows", len(rows))
	}
}

// One record closes the windows of more groups than a part of a transaction has
// rows, in several cores that share one turn.
func TestBurstsOfRowsCommitInTurn(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	const groups = 75_000
	h := newHarness(t)
	if err := h.log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "tele", Partitions: 2}); err != nil {
		t.Fatal(err)
	}
	h.startWith(func(o *actors.Options) { o.Memory.Turns, o.CommitBytes = 1, 1 })
	defer h.stop()
	h.applyPatient("counts", `SELECT deviceId, g, COUNT(*) AS n INTO counts FROM tele TIMESTAMP BY t GROUP BY deviceId, g, TumblingWindow(second, 10)`)
	base := recentPast()
	var rows []map[string]any
	for i := range groups {
		rows = append(rows, map[string]any{"deviceId": fmt.Sprint("d", min(1, i%10)), "g": i, "t": base.Format(time.RFC3339)})
	}
	for d := range 2 {
		rows = append(rows, map[string]any{"deviceId": fmt.Sprint("d", d), "t": base.Add(20 * time.Second).Format(time.RFC3339)})
	}
	h.produce("tele", rows...)
	seen := map[float64]bool{}
	for _, r := range h.rows("counts", groups) {
		if g, ok := r["g"].(float64); ok && r["n"] == 1.0 {
			seen[g] = true
		}
	}
	if len(seen) != groups {
		t.Errorf("%d of %d groups have a row", len(seen), groups)
	}
}
