package verifycmd_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/internal/dev/soak"
)

func TestVerifyActors(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	runs := map[string]int{"--rounds 1": cli.ExitDone}
	if soak.On() {
		runs["--break actor-state"] = cli.ExitFailed
	}
	for args, want := range runs {
		t.Run(args, func(t *testing.T) {
			t.Parallel()
			code, stdout, stderr := cmdtest.Shell{}.RunProcess(t, append([]string{"verify", "--actors", "--nodes", "1", "--data", t.TempDir()}, strings.Fields(args)...)...)
			if code != want || !strings.Contains(stdout, " timers: ") || strings.Contains(stdout, " 0 lost, 0 repeated, 0 wrong") != (code == cli.ExitDone) {
				t.Errorf("exit code %d, want %d:\n%s%s", code, want, stdout, stderr)
			}
		})
	}
}
