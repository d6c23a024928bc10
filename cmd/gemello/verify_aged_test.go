package main

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/internal/soak"
)

func TestVerifyAged(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	runs := map[string]int{"--rounds 2": exitDone}
	if soak.On() {
		runs["--nodes 3"] = exitDone
		runs["--rounds 2 --break snapshot"] = exitFailed
	}
	summaries := map[int]string{exitDone: "PASSED: ", exitFailed: "FAILED: "}
	for args, want := range runs {
		t.Run(args, func(t *testing.T) {
			code, stdout, stderr := shell{}.run(t, append([]string{"verify", "--aged", "--data", t.TempDir()}, strings.Fields(args)...)...)
			if code != want || !strings.Contains(stdout, summaries[want]) {
				t.Errorf("exit code %d, want %d:\n%s%s", code, want, stdout, stderr)
			}
		})
	}
}

func TestVerifyAgedRefusesWrongFlags(t *testing.T) {
	for args, want := range map[string]string{
		"verify --aged --rounds 0":               "use 1 to 200",
		"verify --aged --break ack":              "snapshot",
		"verify --aged --node-config hub.yaml":   "requires --kafka",
		"verify --node-config hub.yaml":          "requires --aged",
		"serve --hub mine --short-retention 20s": "only for the test hubs",
	} {
		code, stdout, stderr := shell{}.run(t, strings.Fields(args)...)
		wantOneLine(t, code, exitUsage, stdout, stderr, want)
	}
}
