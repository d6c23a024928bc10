//go:build linux

package main

import (
	"strings"
	"testing"
)

func TestVerifyEdgePassesFailures(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: starts a hub and a gateway, and makes them fail")
	}
	code, stdout, stderr := shell{}.run(t, "verify", "--edge", "--nodes", "1", "--rounds", "1", "--data", t.TempDir())
	if code != exitDone || !strings.Contains(stdout, "PASSED") {
		t.Fatalf("exit code %d: %s%s", code, stdout, stderr)
	}
}

func TestVerifyEdgeNamesWhatIsWrong(t *testing.T) {
	for args, want := range map[string]string{
		"--edge --break ack": "edge-repeat",
		"--edge --moves 4":   "--moves",
	} {
		code, stdout, stderr := shell{}.run(t, append([]string{"verify"}, strings.Fields(args)...)...)
		wantOneLine(t, code, exitUsage, stdout, stderr, want)
	}
}
