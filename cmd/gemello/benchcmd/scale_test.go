package benchcmd_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestBenchScaleMeasuresAClusterAndKillsANode(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	dir := t.TempDir()
	args := strings.Fields("bench scale --host 127.63.0.3 --devices 60 --per-connection 10 --nodes 2 --partitions 4 --kill --scatter --interval 200ms --warm 0 --duration 1s --requests 200ms")
	code, stdout, stderr := cmdtest.Shell{}.Run(t, append(args, "--dir", dir)...)
	if code != cli.ExitDone {
		t.Fatalf("exit code %d: %s%s", code, stdout, stderr)
	}
	for _, want := range []string{
		"\t60 connected\t0 refused", " cpu-ms/device-hour", " live-KiB/device", "ScaleTwinUpdate/", "ScaleMethod/",
		"ScaleTopic/name=all/", " twins-answer-s", "\t60 correct-twins", "\t50 connected",
	} {
		if !strings.Contains(stdout, want) {
			t.Errorf("no %q in %s", want, stdout)
		}
	}
}

func TestBenchScaleProfilesAnIdleHub(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	dir := t.TempDir()
	args := strings.Fields("bench scale --host 127.63.0.4 --devices 0 --partitions 2 --pipeline --warm 0 --duration 100ms")
	code, stdout, stderr := cmdtest.Shell{}.Run(t, append(args, "--dir", dir, "--profile", filepath.Join(dir, "p"))...)
	if code != cli.ExitDone || !strings.Contains(stdout, " log-records/s") || !strings.Contains(stdout, "use --separate-log") {
		t.Fatalf("exit code %d: %s%s", code, stdout, stderr)
	}
	for _, name := range []string{"p.n1.load-1.cpu", "p.n1.connected.heap"} {
		if profile, err := os.ReadFile(filepath.Join(dir, name)); len(profile) == 0 {
			t.Errorf("the profile %s is empty or missing: %v", name, err)
		}
	}
}

func TestBenchScaleNamesAnInvalidFlag(t *testing.T) {
	for _, line := range []string{"--devices -1", "--per-connection 0", "--kill", "--interval 1us", "--duration 0", "--binary /nowhere/gemello", "--ca ca.pem"} {
		args := strings.Fields(line)
		code, stdout, stderr := cmdtest.Shell{}.Run(t, append([]string{"bench", "scale"}, args...)...)
		cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, args[0])
	}
}
