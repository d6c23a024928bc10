package main

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/internal/soak"
)

func TestVerifyActors(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	runs := map[string]int{"--rounds 1": exitDone}
	if soak.On() {
		runs["--break actor-state"] = exitFailed
	}
	for args, want := range runs {
		t.Run(args, func(t *testing.T) {
			code, stdout, stderr := shell{}.run(t, append([]string{"verify", "--actors", "--nodes", "1", "--data", t.TempDir()}, strings.Fields(args)...)...)
			if code != want || !strings.Contains(stdout, " timers: ") || strings.Contains(stdout, " 0 lost, 0 repeated, 0 wrong") != (code == exitDone) {
				t.Errorf("exit code %d, want %d:\n%s%s", code, want, stdout, stderr)
			}
		})
	}
}
