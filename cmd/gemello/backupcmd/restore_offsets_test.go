package backupcmd_test

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/persistence/eventlog"
)

// nextEventOffset sends a message of the device d1 and returns the offset of its event.
func nextEventOffset(t *testing.T, n *cmdtest.Node, mark string) (offset int64) {
	t.Helper()
	n.Must(t, "twin", "get", "d1") // waits for the partition
	n.Request(t, []string{"--device", "d1"}, "POST", "/devices/d1/messages/events", fmt.Sprintf(`{"mark":%q}`, mark))
	hubtest.Eventually(t, "the event "+mark, func() bool {
		for line := range strings.Lines(n.Must(t, "tail", "gemello.events", "--from", "start", "--follow=false")) {
			var r struct{ Offset int64 }
			if strings.Contains(line, mark) && json.Unmarshal([]byte(line), &r) == nil {
				offset = r.Offset
				return true
			}
		}
		return false
	})
	return offset
}

// A reader of events keeps its checkpoint through restores. Each restore is of the same
// backup, which is older than all checkpoints.
func TestEventOffsetsContinueAboveThoseBeforeARestore(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	kafka, log := cmdtest.StartSharedLog(t)
	dir := t.TempDir()
	file := filepath.Join(dir, "hub.backup")
	n := cmdtest.StartNode(t, filepath.Join(dir, "old"))
	n.Must(t, "device", "create", "d1")
	n.Must(t, "backup", file, "--with-key")
	checkpoint := nextEventOffset(t, n, "after-the-backup")
	for i, args := range [][]string{nil, {"--kafka", kafka}, nil} {
		n.Stop()
		data := filepath.Join(dir, fmt.Sprint("restored-", i))
		if code, _, stderr := (cmdtest.Shell{}).Run(t, append([]string{"restore", file, "--data", data}, args...)...); code != cli.ExitDone {
			t.Fatalf("restore %v: %d %s", args, code, stderr)
		}
		n = cmdtest.StartNode(t, data, args...)
		offset := nextEventOffset(t, n, fmt.Sprint("restore-", i))
		// JavaScript's clients hold sequence numbers in floats.
		if offset <= checkpoint || offset >= 1<<53 {
			t.Errorf("after restore %d %v an event has the offset %d; the checkpoint is %d", i, args, offset, checkpoint)
		}
		checkpoint = offset
	}
	if ranges, err := log.Offsets(t.Context(), eventlog.NamesOf("gemello").Events); err != nil || ranges[0].Start != 0 {
		t.Errorf("for clients of the Kafka the events begin at %v, %v", ranges, err)
	}
}
