package devicecmd_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestDeviceLifeFromAShell(t *testing.T) {
	f := cmdtest.NewFakeAdmin(t)
	for _, step := range []struct {
		args []string
		code int
		want []string // parts of stdout, of stderr when the code is not 0
	}{
		{[]string{"create", "d 1", "--primary-key", "AAAA", "--disabled", "--status-reason", "new"}, cli.ExitDone, []string{"created d 1", " connection-string --device 'd 1' --data "}},
		{[]string{"create", "d 1"}, cli.ExitFailed, []string{"d 1 exists", "DeviceAlreadyExists"}},
		{[]string{"show", "d 1"}, cli.ExitDone, []string{"status          disabled", "reason          new", "authentication  sas", "etag            e1"}},
		{[]string{"show", "d 1", "--json"}, cli.ExitDone, []string{`"primaryKey": "AAAA"`}},
		{[]string{"create", "x", "--thumbprint", "ABCD", "--json"}, cli.ExitDone, []string{`"selfSigned"`, `"primaryThumbprint": "ABCD"`}},
		{[]string{"create", "y", "--edge"}, cli.ExitDone, []string{"created y"}},
		{[]string{"list"}, cli.ExitDone, []string{"DEVICE", "d 1     disabled  Disconnected  sas", "x       enabled", "y"}},
		{[]string{"list", "--limit", "1", "--json"}, cli.ExitDone, []string{`"deviceId": "d 1"`}},
		{[]string{"list", "--after", "x"}, cli.ExitDone, []string{"y"}},
		{[]string{"delete", "x", "y"}, cli.ExitDone, []string{"deleted 2"}},
		{[]string{"delete", "x"}, cli.ExitFailed, []string{"delete x: no device x"}},
	} {
		code, stdout, stderr := f.Run(t, "", append([]string{"device"}, step.args...)...)
		text := stdout
		if step.code != cli.ExitDone {
			text = stderr
		}
		if code != step.code {
			t.Errorf("%v: code %d, stderr %s", step.args, code, stderr)
		}
		for _, part := range step.want {
			if !strings.Contains(text, part) {
				t.Errorf("%v: %q lacks %q", step.args, text, part)
			}
		}
	}
}

func TestDeviceShowKeepsKeysToItself(t *testing.T) {
	f := cmdtest.NewFakeAdmin(t)
	f.Run(t, "", "device", "create", "d1", "--primary-key", "c2VjcmV0")
	for _, args := range [][]string{{"device", "show", "d1"}, {"device", "list"}} {
		if _, stdout, _ := f.Run(t, "", args...); strings.Contains(stdout, "c2VjcmV0") {
			t.Errorf("%v shows the key: %s", args, stdout)
		}
	}
}

func TestIdsAreEscapedInPaths(t *testing.T) {
	f := cmdtest.NewFakeAdmin(t)
	f.Run(t, "", "device", "show", "a%b?c#d e/f")
	f.Called(t, "GET /api/v1/devices/a%25b%3Fc%23d%20e%2Ff")
}
