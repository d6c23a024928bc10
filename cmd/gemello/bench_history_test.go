package main

import (
	"strings"
	"testing"
)

func TestBenchHistoryChecksTheAnswersOfANode(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	code, stdout, stderr := shell{}.run(t, "bench", "history", "--host", "127.63.0.2", "--dir", t.TempDir(), "--peer=false",
		"--readings", "3000", "--devices", "30", "--days", "2", "--rounds", "1", "--serve-arg=--log.partitions=2")
	if code != exitDone {
		t.Fatalf("exit code %d: %s%s", code, stdout, stderr)
	}
	for _, want := range []string{"History/readings=3000/files \t3000\t", "/engine=gemello \t1\t", "/memory/days=2 \t", "REPORT\treadings=3000\t"} {
		if !strings.Contains(stdout, want) {
			t.Errorf("no %q in %s", want, stdout)
		}
	}
}

func TestBenchHistoryNamesAnInvalidFlag(t *testing.T) {
	for args, want := range map[string]string{"--devices 0": "--devices", "--days 0": "--days", "--readings 10": "--readings", "--rounds 0": "--rounds"} {
		code, stdout, stderr := shell{}.run(t, append([]string{"bench", "history"}, strings.Fields(args)...)...)
		wantOneLine(t, code, exitUsage, stdout, stderr, want)
	}
}
