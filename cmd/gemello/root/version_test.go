package root_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/windows/timezone"
)

func TestVersionNamesTheTimeZoneRules(t *testing.T) {
	for args, want := range map[string]string{
		"version":        "time zones " + timezone.Version(),
		"version --json": `"timeZones": "` + timezone.Version() + `"`,
	} {
		code, stdout, stderr := cmdtest.Shell{}.Run(t, strings.Fields(args)...)
		if code != cli.ExitDone || !strings.Contains(stdout, want) {
			t.Errorf("gemello %s: code %d, stdout %q, stderr %q, want %q", args, code, stdout, stderr, want)
		}
	}
}
