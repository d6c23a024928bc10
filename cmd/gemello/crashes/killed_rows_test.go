package crashes_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/device"
)

// This is the run from device to result row that make test must keep: it is never skipped with -short.
func TestEachAcknowledgedMessageIsInOneRowAfterAKill(t *testing.T) {
	t.Parallel()
	const lives, perLife = 2, 20
	h := cmdtest.StartKilledHub(t)
	ref := device.Ref{Device: "meter"}
	key := h.Make(ref)
	const query = "SELECT System.Timestamp() AS windowEnd, COUNT(*) AS n, SUM(v) AS total INTO sums FROM devices GROUP BY deviceId, TumblingWindow(second, 1)"
	if code, _, stderr := (cmdtest.Shell{}).Run(t, "pipeline", "apply", "sums", "--query", query, "--data", h.Data); code != cli.ExitDone {
		t.Fatalf("apply: %s", stderr)
	}
	awaitPipelineRuns(h, "sums")

	// The node is killed right after each life's last acknowledgement.
	sent, wantTotal := 0, 0
	for range lives {
		c := h.Connect(ref, key)
		for range perLife {
			sent++
			wantTotal += sent
			c.Send(fmt.Sprintf(`{"v":%d}`, sent))
		}
		h.Kill()
		c.Close()
		h.Start()
	}

	for deadline := time.Now().Add(cmdtest.Within); ; <-time.After(50 * time.Millisecond) {
		_, out, stderr := cmdtest.Shell{}.Run(t, "tail", "sums", "--from", "start", "--follow=false", "--data", h.Data)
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
func awaitPipelineRuns(h *cmdtest.KilledHub, name string) {
	h.T.Helper()
	for deadline := time.Now().Add(cmdtest.Within); ; <-time.After(20 * time.Millisecond) {
		var p struct{ State string }
		if h.Must("GET", "/pipelines/"+name, nil, &p); p.State == "running" {
			return
		}
		if time.Now().After(deadline) {
			h.T.Fatalf("pipeline %s is %s", name, p.State)
		}
	}
}
