package cli_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestAnInvalidTimeKeepsItsReleasedExitCode(t *testing.T) {
	f := cmdtest.NewFakeAdmin(t)
	for command, want := range map[string]int{
		"audit --since":       cli.ExitFailed,
		"twin get d --at":     cli.ExitFailed,
		"twin log d --from":   cli.ExitFailed,
		"twin log d --to":     cli.ExitFailed,
		"twin diff d --from":  cli.ExitFailed,
		"tail t --since":      cli.ExitUsage,
		"topic export t --to": cli.ExitUsage,
	} {
		code, _, stderr := f.Run(t, "", strings.Fields(command+" noon")...)
		if code != want || !strings.Contains(stderr, `"noon"`) || !strings.Contains(stderr, "-1d") {
			t.Errorf("%s noon: code %d, stderr %q; want code %d", command, code, stderr, want)
		}
	}
}
