package benchcmd_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestBenchGroupsChecksTheAnswersOfBothUsers(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	code, stdout, stderr := cmdtest.Shell{}.Run(t, "bench", "groups", "--host", "127.76.0.2", "--dir", t.TempDir(),
		"--readings", "3000", "--devices", "30", "--sites", "3", "--rounds", "2", "--requests", "1", "--serve-arg=--log.partitions=2")
	if code != cli.ExitDone {
		t.Fatalf("exit code %d: %s%s", code, stdout, stderr)
	}
	for _, kind := range []string{"list", "query", "sql", "device-history"} {
		if strings.Count(stdout, "/members=10/"+kind+" \t") != 2 || !strings.Contains(stdout, "\t"+kind+"_vs_admin=") {
			t.Errorf("the output lacks a round or the ratio of %s: %s", kind, stdout)
		}
	}
}

func TestBenchGroupsNamesAnInvalidFlag(t *testing.T) {
	for _, args := range []string{"--devices 0", "--sites 0", "--sites 1", "--readings 10", "--rounds 0", "--requests 0"} {
		code, stdout, stderr := cmdtest.Shell{}.Run(t, append([]string{"bench", "groups"}, strings.Fields(args)...)...)
		cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, strings.Fields(args)[0])
	}
}
