package benchcmd_test

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestBenchEverydayMeasuresANodeAndMosquitto(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	if runtime.GOOS != "linux" {
		t.Skip("bench everyday runs on Linux only")
	}
	dir := t.TempDir()
	code, stdout, stderr := cmdtest.Shell{}.Run(t, "bench", "everyday", "--host", "127.63.0.1", "--dir", dir, "--profile", filepath.Join(dir, "cpu"),
		"--tls", "--rates", "100", "--devices", "4", "--warm", "0", "--duration", "300ms", "--alarms", "1", "--serve-arg=--log.partitions=2")
	if strings.Contains(stderr, "mosquitto is not installed") {
		t.Skip("mosquitto is not installed; apt-get install mosquitto")
	}
	if code != cli.ExitDone {
		t.Fatalf("exit code %d: %s%s", code, stdout, stderr)
	}
	for _, want := range []string{
		"Everyday/server=gemello/tls=true/devices=4/rate=100 \t30\t", "Everyday/server=mosquitto/tls=true/devices=4/rate=100 \t30\t",
		" written-B/msg", " alarm-p99-ms", "REPORT\trate=100\t",
	} {
		if !strings.Contains(stdout, want) {
			t.Errorf("no %q in %s", want, stdout)
		}
	}
	if profile, err := os.ReadFile(filepath.Join(dir, "cpu.100-1")); len(profile) == 0 {
		t.Errorf("the profile is empty or missing: %v", err)
	}
}

func TestBenchEverydayNamesAnInvalidFlag(t *testing.T) {
	for args, want := range map[string]string{
		"--rates 10,-1": "--rates", "--devices 0": "--devices", "--duration 0": "--duration", "--hop 1500ms": "--hop",
		"--rates 1 --duration 500ms": "no message", "--rates 0 --duration 1h": "keep-alive", "--baseline /nowhere/gemello": "--baseline",
	} {
		code, stdout, stderr := cmdtest.Shell{}.Run(t, append([]string{"bench", "everyday"}, strings.Fields(args)...)...)
		cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, want)
	}
}
