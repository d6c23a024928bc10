package root_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestShellsCompleteCommandsAndIDs(t *testing.T) {
	for _, c := range []struct{ args, want string }{
		{"__complete|configuration|upd", "update\t"},
		{"__complete|configuration|show|--data=DATA|", "cfg1\n:4\n"},
		{"__complete|configuration|show|--data=DATA|cfg1|", ":4\n"},
		{"__complete|configuration|show|--data=/none|", ":1\n"},
		{"__complete|job|cancel|--data=DATA|", "j1\n:4\n"},
		{"completion|bash", "bash completion"},
	} {
		f := cmdtest.NewFakeAdmin(t)
		args := strings.Split(strings.ReplaceAll(c.args, "DATA", f.Data), "|")
		code, stdout, _ := cmdtest.Shell{}.Run(t, args...)
		if code != cli.ExitDone || !strings.Contains(stdout, c.want) {
			t.Errorf("%s: code %d, %.300q, want %q", c.args, code, stdout, c.want)
		}
	}
}
