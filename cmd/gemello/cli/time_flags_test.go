package cli_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestAnInvalidTimeIsAUsageError(t *testing.T) {
	f := cmdtest.NewFakeAdmin(t)
	for _, command := range []string{
		"audit --since", "twin get d --at", "twin log d --from", "twin log d --to", "twin diff d --from",
		"tail t --since", "topic export t --to",
	} {
		code, _, stderr := f.Run(t, "", strings.Fields(command+" noon")...)
		if code != cli.ExitUsage || !strings.Contains(stderr, `"noon"`) || !strings.Contains(stderr, "-1d") {
			t.Errorf("%s noon: code %d, stderr %q", command, code, stderr)
		}
	}
}
