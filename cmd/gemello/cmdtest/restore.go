package cmdtest

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device"
)

func MustRestore(t *testing.T, args ...string) string {
	t.Helper()
	code, stdout, stderr := Shell{}.Run(t, append([]string{"restore"}, args...)...)
	if code != cli.ExitDone {
		t.Fatalf("restore %v: %d %s", args, code, stderr)
	}
	return stdout
}

// Restored backs a node up, stops it and starts what the backup becomes.
func (n *Node) Restored(t *testing.T) *Node {
	t.Helper()
	dir := t.TempDir()
	file, data := filepath.Join(dir, "hub.backup"), filepath.Join(dir, "to")
	n.Must(t, "backup", file, "--with-key")
	n.Stop()
	if code, _, stderr := (Shell{}).Run(t, "restore", file, "--data", data); code != cli.ExitDone {
		t.Fatalf("restore: %d %s", code, stderr)
	}
	return StartNode(t, data)
}

// KeepsReleasedJob reports whether the hub must still have the finished job of a release. No flag
// keeps a job for longer. The release created the configuration just before the job.
func KeepsReleasedJob(h *KilledHub) bool {
	h.T.Helper()
	var configuration struct{ CreatedTimeUtc time.Time }
	if h.Must("GET", "/configurations/net", nil, &configuration); configuration.CreatedTimeUtc.IsZero() {
		h.T.Fatal("the configuration has no creation time")
	}
	return time.Since(configuration.CreatedTimeUtc) < device.JobHistory-time.Hour
}
