//go:build linux

package verifycmd_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestVerifyEdgePassesFailures(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: starts a hub and a gateway, and makes them fail")
	}
	t.Parallel()
	code, stdout, stderr := cmdtest.Shell{}.RunProcess(t, "verify", "--edge", "--nodes", "1", "--rounds", "1", "--data", t.TempDir())
	if code != cli.ExitDone || !strings.Contains(stdout, "PASSED") {
		t.Fatalf("exit code %d: %s%s", code, stdout, stderr)
	}
}

func TestVerifyEdgeNamesWhatIsWrong(t *testing.T) {
	for args, want := range map[string]string{
		"--edge --break ack": "edge-repeat",
		"--edge --moves 4":   "--moves",
	} {
		code, stdout, stderr := cmdtest.Shell{}.Run(t, append([]string{"verify"}, strings.Fields(args)...)...)
		cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, want)
	}
}
