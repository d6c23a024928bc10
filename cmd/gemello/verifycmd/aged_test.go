package verifycmd_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/internal/dev/soak"
)

func TestVerifyAged(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	runs := map[string]int{"--rounds 2": cli.ExitDone}
	if soak.On() {
		runs["--nodes 3"] = cli.ExitDone
		runs["--rounds 2 --break snapshot"] = cli.ExitFailed
		runs["--rounds 2 --break repair"] = cli.ExitFailed
	}
	summaries := map[int]string{cli.ExitDone: "PASSED: ", cli.ExitFailed: "FAILED: "}
	for args, want := range runs {
		t.Run(args, func(t *testing.T) {
			t.Parallel()
			code, stdout, stderr := cmdtest.Shell{}.RunProcess(t, append([]string{"verify", "--aged", "--data", t.TempDir()}, strings.Fields(args)...)...)
			if code != want || !strings.Contains(stdout, summaries[want]) {
				t.Errorf("exit code %d, want %d:\n%s%s", code, want, stdout, stderr)
			}
		})
	}
}

func TestVerifyAgedRefusesWrongFlags(t *testing.T) {
	for args, want := range map[string]string{
		"verify --aged --rounds 0":               "use 1 to 200",
		"verify --aged --break ack":              "snapshot",
		"verify --aged --node-config hub.yaml":   "requires --kafka",
		"verify --node-config hub.yaml":          "requires --aged",
		"serve --hub mine --short-retention 20s": "only for the test hubs",
	} {
		code, stdout, stderr := cmdtest.Shell{}.Run(t, strings.Fields(args)...)
		cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, want)
	}
}
