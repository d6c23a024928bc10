//go:build linux

package verifycmd_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestVerifyLinkedHubsPassesMoves(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: starts three hubs and kills one")
	}
	t.Parallel()
	code, stdout, stderr := cmdtest.Shell{}.RunProcess(t, "verify", "--linked-hubs", "--devices", "20", "--rounds", "1", "--data", t.TempDir())
	if code != cli.ExitDone || !strings.Contains(stdout, "PASSED: 20 devices") || !strings.Contains(stdout, "20 moves") || strings.Contains(stdout, " 0 kills") {
		t.Fatalf("exit code %d: %s%s", code, stdout, stderr)
	}
}

func TestVerifyLinkedHubsNamesWhatIsWrong(t *testing.T) {
	for args, want := range map[string]string{
		"--linked-hubs --nodes 3":             "--nodes cannot be used with --linked-hubs",
		"--linked-hubs --devices 0":           "cannot register 0 devices",
		"--linked-hubs --devices 3 --moves 4": "cannot move 4 of 3 devices",
		"--moves 4":                           "--moves requires --linked-hubs",
	} {
		code, stdout, stderr := cmdtest.Shell{}.Run(t, append([]string{"verify"}, strings.Fields(args)...)...)
		cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, want)
	}
}
