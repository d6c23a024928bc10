package verifycmd_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/internal/dev/pgserver"
)

func TestVerifySetBackPassesAClusterAndFindsAPlantedFault(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: starts nodes and PostgreSQL")
	}
	t.Parallel()
	for _, c := range []struct {
		args string
		code int
		want string
	}{
		{"--nodes 2", cli.ExitDone, " 0 lost, 0 doubled, 0 wrong"},
		{"--break webhook-id", cli.ExitFailed, "with the webhook-id of message"},
	} {
		t.Run(c.args, func(t *testing.T) {
			t.Parallel()
			code, stdout, stderr := cmdtest.Shell{}.RunProcess(t, append([]string{"verify", "--set-back", "--rounds", "1", "--seed", "1", "--data", t.TempDir()}, strings.Fields(c.args)...)...)
			if strings.Contains(stderr, pgserver.ErrNotInstalled.Error()) {
				t.Skip(pgserver.ErrNotInstalled)
			}
			if code != c.code || !strings.Contains(stdout, c.want) {
				t.Fatalf("exit code %d, want %d and %q: %s%s", code, c.code, c.want, stdout, stderr)
			}
		})
	}
}
