package benchcmd_test

import (
	"runtime"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestBenchPubSubMeasuresANodeAndMosquitto(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	if runtime.GOOS != "linux" {
		t.Skip("bench pubsub runs on Linux only")
	}
	code, stdout, stderr := cmdtest.Shell{}.Run(t, "bench", "pubsub", "--host", "127.67.0.1", "--dir", t.TempDir(), "--rounds", "1", "--publishers", "3",
		"--subscribers", "5", "--deliveries", "200", "--rate", "200", "--duration", "100ms", "--serve-arg=--log.partitions=2")
	if strings.Contains(stderr, "mosquitto is not installed") {
		t.Skip("mosquitto is not installed; apt-get install mosquitto")
	}
	if code != cli.ExitDone {
		t.Fatalf("exit code %d: %s%s", code, stdout, stderr)
	}
	for _, want := range []string{
		"workload=fan-in/server=gemello/devices=3/subscribers=1 \t200\t", "workload=fan-out/server=mosquitto/devices=1/subscribers=5 \t200\t",
		"workload=latency/server=gemello/devices=3/subscribers=1 \t20\t", "max_inflight_messages 0", "\tratio=", "\tmosquitto_p99_ms=",
	} {
		if !strings.Contains(stdout, want) {
			t.Errorf("no %q in %s", want, stdout)
		}
	}
}

func TestBenchPubSubNamesAnInvalidFlag(t *testing.T) {
	for _, args := range [][]string{{"--workloads", "ring"}, {"--payload", "5"}, {"--subscribers", "0"}, {"--duration", "0"}} {
		code, stdout, stderr := cmdtest.Shell{}.Run(t, append([]string{"bench", "pubsub"}, args...)...)
		cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, args[0])
	}
}
