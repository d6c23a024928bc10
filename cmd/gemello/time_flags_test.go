package main

import (
	"strings"
	"testing"
)

func TestAnInvalidTimeKeepsItsReleasedExitCode(t *testing.T) {
	f := newFakeAdmin(t)
	for command, want := range map[string]int{
		"audit --since":       exitFailed,
		"twin get d --at":     exitFailed,
		"twin log d --from":   exitFailed,
		"twin log d --to":     exitFailed,
		"twin diff d --from":  exitFailed,
		"tail t --since":      exitUsage,
		"topic export t --to": exitUsage,
	} {
		code, _, stderr := f.run(t, "", strings.Fields(command+" noon")...)
		if code != want || !strings.Contains(stderr, `"noon"`) || !strings.Contains(stderr, "-1d") {
			t.Errorf("%s noon: code %d, stderr %q; want code %d", command, code, stderr, want)
		}
	}
}
