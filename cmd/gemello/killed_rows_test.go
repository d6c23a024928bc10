package main

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
)

// This is the run from device to result row that make test must keep: it is never skipped with -short.
func TestEachAcknowledgedMessageIsInOneRowAfterAKill(t *testing.T) {
	const lives, perLife = 2, 20
	h := startKilledHub(t)
	ref := device.Ref{Device: "meter"}
	key := h.make(ref)
	const query = "SELECT System.Timestamp() AS windowEnd, COUNT(*) AS n, SUM(v) AS total INTO sums FROM devices GROUP BY deviceId, TumblingWindow(second, 1)"
	if code, _, stderr := (shell{}).run(t, "pipeline", "apply", "sums", "--query", query, "--data", h.data); code != exitDone {
		t.Fatalf("apply: %s", stderr)
	}
	h.awaitPipelineRuns("sums")

	// The node is killed right after each life's last acknowledgement.
	sent, wantTotal := 0, 0
	for range lives {
		c := h.connect(ref, key)
		for range perLife {
			sent++
			wantTotal += sent
			c.send(fmt.Sprintf(`{"v":%d}`, sent))
		}
		h.kill()
		c.close()
		h.start()
	}

	for deadline := time.Now().Add(testWithin); ; <-time.After(50 * time.Millisecond) {
		_, out, stderr := shell{}.run(t, "tail", "sums", "--from", "start", "--follow=false", "--data", h.data)
		count, total, seen := 0, 0, map[string]bool{}
		for line := range strings.Lines(out) {
			var record struct {
				Value struct {
					WindowEnd string
					N, Total  int
				}
			}
			err := json.Unmarshal([]byte(line), &record)
			row := record.Value
			if err != nil || seen[row.WindowEnd] {
				t.Fatalf("a row is malformed (%v) or repeats a window:\n%s", err, out)
			}
			seen[row.WindowEnd] = true
			count, total = count+row.N, total+row.Total
		}
		if count == sent && total == wantTotal {
			return
		}
		if count >= sent || time.Now().After(deadline) {
			t.Fatalf("the rows have %d messages with the sum %d, want %d and %d:\n%s%s", count, total, sent, wantTotal, out, stderr)
		}
	}
}

// awaitPipelineRuns waits until the pipeline reads its input.
func (h *killedHub) awaitPipelineRuns(name string) {
	h.t.Helper()
	for deadline := time.Now().Add(testWithin); ; <-time.After(20 * time.Millisecond) {
		var p struct{ State string }
		if h.must("GET", "/pipelines/"+name, nil, &p); p.State == "running" {
			return
		}
		if time.Now().After(deadline) {
			h.t.Fatalf("pipeline %s is %s", name, p.State)
		}
	}
}
