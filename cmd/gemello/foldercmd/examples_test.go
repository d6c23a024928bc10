package foldercmd_test

import (
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestTheExampleDeploymentsPassTheirCases(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"utility", "cold-stores", "factory"} {
		code, stdout, stderr := cmdtest.Shell{}.Run(t, "check", "../../../examples/"+name)
		if code != 0 {
			t.Errorf("%s: exit code %d\n%s%s", name, code, stdout, stderr)
		}
		wantParts(t, stdout, "test case", "passed")
	}
}
