package root_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestMistypedWordsArePutRight(t *testing.T) {
	for args, want := range map[string]string{
		"srve":                       "did you mean serve?",
		"devcie list":                "did you mean device?",
		"devices list":               "did you mean device?",
		"pipelines":                  "did you mean pipeline?",
		"device lst":                 "did you mean list?",
		"device list --lmit 3":       "did you mean --limit?",
		"pipeline aply p --query q":  "did you mean apply?",
		"serve --listeners.htps=":    "did you mean --listeners.https?",
		"completely-different-thing": `unknown command "completely-different-thing" for`,
	} {
		code, stdout, stderr := cmdtest.Shell{}.Run(t, strings.Fields(args)...)
		cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, want)
	}
}

func TestHelpMayStandInFront(t *testing.T) {
	code, stdout, stderr := cmdtest.Shell{}.Run(t, "-h", "device", "create")
	if code != cli.ExitDone || !strings.Contains(stdout, "create ID") {
		t.Errorf("code %d, stdout %q, stderr %q", code, stdout, stderr)
	}
}
