package benchcmd_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestBenchActorsGetsTheCountOfEveryKey(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	code, stdout, stderr := cmdtest.Shell{}.Run(t, "bench", "actors", "--dir", t.TempDir(), "--keys", "30", "--records", "100", "--limit", "3m", "--serve-arg=--log.partitions=2")
	if code != cli.ExitDone || !strings.Contains(stdout, "BenchmarkActors/keys=30/renew=true/nodes=1 \t100\t") {
		t.Fatalf("exit code %d: %s%s", code, stdout, stderr)
	}
}

func TestBenchActorsNamesAnInvalidFlag(t *testing.T) {
	for _, args := range []string{"--keys 0", "--records 10", "--in telemetry"} {
		code, stdout, stderr := cmdtest.Shell{}.Run(t, append([]string{"bench", "actors"}, strings.Fields(args)...)...)
		cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, strings.Fields(args)[0])
	}
}
