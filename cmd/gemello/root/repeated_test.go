package root_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestARepeatedFlagWarnsOnceWithoutItsValues(t *testing.T) {
	t.Parallel()
	for line, flag := range map[string]string{
		"serve --hub a --hub=b --hub c":                           "hub",
		"serve --hostname a --hostname b":                         "hostname",
		"serve --adopt --adopt=false":                             "adopt",
		"serve --log.listen 127.0.0.1:1 --log.listen 127.0.0.1:2": "log.listen",
		"serve --hub a --hub a":                                   "",
		"serve --hostnames a --hostnames b":                       "",
		"serve --kafka 127.0.0.1:1 --kafka 127.0.0.1:2":           "",
	} {
		want := ""
		if flag != "" {
			want = "warning: --" + flag + " takes one value, so only the last value is used\n"
		}
		if code, _, stderr := (cmdtest.Shell{}).Run(t, strings.Fields(line+" --print-config")...); code != 0 || stderr != want {
			t.Errorf("%s: exit code %d, %q", line, code, stderr)
		}
	}
}
