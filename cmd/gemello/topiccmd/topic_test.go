package topiccmd_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestTopicListSaysWhatThereIsAndWhoWritesIt(t *testing.T) {
	f := cmdtest.NewFakeAdmin(t)
	code, stdout, stderr := f.Run(t, "", "topic", "list")
	lines := strings.Split(strings.TrimSpace(stdout), "\n")
	if code != cli.ExitDone || len(lines) != 3 {
		t.Fatalf("code %d, stdout %q, stderr %q", code, stdout, stderr)
	}
	if got := strings.Fields(lines[2]); strings.Join(got, " ") != "temperature 2 1042 81234 2026-01-02T03:04:05Z pipeline a, pipeline b" {
		t.Errorf("%q", got)
	}
	if code, stdout, _ := f.Run(t, "", "topic", "list", "--json"); code != cli.ExitDone || !strings.Contains(stdout, `"bytes": 81234`) {
		t.Errorf("code %d, stdout %q", code, stdout)
	}
}
