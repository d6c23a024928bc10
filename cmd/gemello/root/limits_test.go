package root_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestAnEmptyValueIsRefusedOnlyWhereItWouldWidenAChange(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	n := cmdtest.StartNode(t, t.TempDir())
	n.Must(t, "tail", "gemello.events", "--where", "", "--follow=false")
	n.Must(t, "route", "apply", "all", "--endpoint", "events", "--condition", "")
	for _, args := range [][]string{
		{"job", "create-twin", "j", "--desired", `{"a":1}`, "--where", ""},
		{"device", "delete", "d", "--module", ""},
	} {
		if code, _, stderr := n.Run(t, "", args...); code != cli.ExitUsage || !strings.Contains(stderr, "would limit nothing") {
			t.Errorf("%q: code %d, %s", args, code, stderr)
		}
	}
}

func TestARegistryPasswordWithoutAnAddressIsLimitedToTheAddressInTheTwin(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	n := cmdtest.StartNode(t, t.TempDir())
	n.Must(t, "device", "create", "gw", "--edge")
	patch := func(account string, want int) (sealed string) {
		t.Helper()
		code, twin, stderr := n.Run(t, "", "twin", "patch", "gw", "--module", "$edgeAgent", "--desired", `{"runtime":{"settings":{"registryCredentials":{"r":{`+account+`}}}}}`)
		if code != want {
			t.Fatalf("%s: code %d, %s", account, code, stderr)
		}
		return regexp.MustCompile(`"sealed:[^"]+"`).FindString(twin)
	}
	unused := patch(`"address":"","password":"p"`, cli.ExitDone)
	patch(`"address":"a.example","password":`+unused, cli.ExitFailed)
	patch(`"address":"a.example"`, cli.ExitDone)
	bound := patch(`"password":"p"`, cli.ExitDone)
	patch(`"address":"a.example","password":`+bound, cli.ExitDone)
	patch(`"address":"b.example","password":`+bound, cli.ExitFailed)
}
