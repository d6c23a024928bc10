//go:build linux

package verifycmd_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestVerifyCampaignPassesAKill(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: starts a hub, and kills it during a campaign")
	}
	t.Parallel()
	code, stdout, stderr := cmdtest.Shell{}.RunProcess(t, "verify", "--campaign", "--nodes", "1", "--rounds", "1", "--devices", "6", "--data", t.TempDir())
	if code != cli.ExitDone || !strings.Contains(stdout, "PASSED: 6 devices in 2 stages") {
		t.Fatalf("exit code %d: %s%s", code, stdout, stderr)
	}
}

func TestVerifyCampaignNamesWhatIsWrong(t *testing.T) {
	for args, want := range map[string]string{
		"--campaign --break ack": "--break",
		"--campaign --edge":      "--edge",
		"--campaign --devices 1": "2 to 5000",
	} {
		code, stdout, stderr := cmdtest.Shell{}.Run(t, append([]string{"verify"}, strings.Fields(args)...)...)
		cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, want)
	}
}
