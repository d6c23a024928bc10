package benchcmd_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestBenchAlarmsMeasuresAWindowAndRules(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	code, stdout, stderr := cmdtest.Shell{}.Run(t, "bench", "alarms", "--host", "127.69.0.1", "--dir", t.TempDir(), "--devices", "200", "--interval", "2s",
		"--remember", "1h", "--rules", "12", "--silent-rules", "1", "--alarms", "5", "--rounds", "1", "--warm", "0", "--serve-arg=--log.partitions=2")
	if code != cli.ExitDone {
		t.Fatalf("exit code %d: %s%s", code, stdout, stderr)
	}
	t.Log(stdout)
	for _, want := range []string{"AlarmsWindow/devices=200/rules=12/silent=1 \t", "AlarmsRules/", "\t5 alarms\t", " raised-p99-ms", "REPORT\trounds=1\talarms=5\t"} {
		if !strings.Contains(stdout, want) {
			t.Errorf("no %q in %s", want, stdout)
		}
	}
}

func TestBenchAlarmsNamesAnInvalidFlag(t *testing.T) {
	for _, args := range []string{"--devices 0", "--rules 0", "--silent-rules 901", "--interval 1500ms", "--alarms 301", "--rounds 0", "--warm 2m", "--remember 1ms", "--baseline no-such-binary"} {
		flag := strings.Fields(args)
		code, stdout, stderr := cmdtest.Shell{}.Run(t, "bench", "alarms", flag[0], flag[1])
		cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, flag[0])
	}
}
