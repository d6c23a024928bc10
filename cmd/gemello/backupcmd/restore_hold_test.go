package backupcmd_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/hubtest"
)

func TestARestoreListsAndHoldsWhatActsOnDevices(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	dir := t.TempDir()
	file, image := filepath.Join(dir, "hub.backup"), configtest.File(t, "fw.bin", "firmware")
	n := cmdtest.StartNode(t, filepath.Join(dir, "from"))
	offered := func() bool { return strings.Contains(n.Must(t, "twin", "get", "pump"), "gemelloUpdate") }
	n.Must(t, "device", "create", "pump")
	n.Must(t, "update", "add", "fw", "2.0", image)
	n.Must(t, "campaign", "create", "c", "--update", "fw:2.0", "--where", "deviceId = 'pump'", "--stages", "100%")
	n.Must(t, "job", "create-method", "later", "reboot", "--where", "deviceId = 'pump'", "--start", "2099-01-01T00:00:00Z")
	n.Must(t, "command", "send", "pump", "--body", "open", "--message-id", "old-command")
	hubtest.Eventually(t, "the offer", offered)
	n.Must(t, "backup", file, "--with-key")
	n.Stop()

	for flag, lines := range map[string][]string{
		"hold=false": {"campaign c (image fw:2.0): running", "job later (scheduleDeviceMethod): scheduled", "commands for pump: 1 queued", "--hold"},
		"hold":       {"campaign c (image fw:2.0): paused", "job later (scheduleDeviceMethod): cancelled", "commands for pump: 1 dropped"},
		"json":       {`"held": false`, `"id": "c"`, `"id": "later"`, `"recipient": "pump"`},
	} {
		code, stdout, stderr := cmdtest.Shell{}.Run(t, "restore", file, "--data", filepath.Join(dir, flag), "--"+flag)
		for _, line := range lines {
			if code != cli.ExitDone || !strings.Contains(stdout, line) {
				t.Fatalf("--%s: exit code %d, and %q is expected in:\n%s%s", flag, code, line, stdout, stderr)
			}
		}
	}

	n = cmdtest.StartNode(t, filepath.Join(dir, "hold"))
	if offered() {
		t.Error("the held campaign still offers its image")
	}
	if out := n.Must(t, "campaign", "show", "c", "--json"); !strings.Contains(out, `"status": "paused"`) {
		t.Errorf("the campaign is not paused: %s", out)
	}
	if out := n.Must(t, "job", "show", "later", "--json"); !strings.Contains(out, `"status": "cancelled"`) {
		t.Errorf("the job is not cancelled: %s", out)
	}
	if out := n.Must(t, "command", "list", "pump"); strings.Contains(out, "old-command") {
		t.Errorf("the command is still queued: %s", out)
	}
	n.Must(t, "update", "add", "fw", "2.0", image)
	n.Must(t, "campaign", "resume", "c")
	hubtest.Eventually(t, "the offer of the resumed campaign", offered)
}
