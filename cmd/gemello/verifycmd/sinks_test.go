package verifycmd_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/internal/dev/pgserver"
)

func TestVerifySinksPassesAHubAndFindsAPlantedFault(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: starts and kills nodes and PostgreSQL")
	}
	t.Parallel()
	// With this seed, a node is frozen, PostgreSQL crashes, and a node is frozen and then killed.
	// Only the kill is certain to make a writer resume, so the planted fault needs all four rounds.
	for _, c := range []struct {
		name  string
		args  []string
		code  int
		words []string
	}{
		{"as it is", []string{"--rounds", "4"}, cli.ExitDone, []string{"PostgreSQL crashes", "is killed", "PASSED: 4 rounds on 1 node, 1000 rows", " 0 lost, 0 doubled, 0 wrong"}},
		{"resumes too early", []string{"--rounds", "4", "--break", "position"}, cli.ExitFailed, []string{"FAILED: 4 rounds", "table all_rows: the row", "Kafka topic copy: the row", "times instead of 1"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			code, stdout, stderr := cmdtest.Shell{}.RunProcess(t, append([]string{"verify", "--sinks", "--seed", "1", "--data", t.TempDir()}, c.args...)...)
			if strings.Contains(stderr, pgserver.ErrNotInstalled.Error()) {
				t.Skip(pgserver.ErrNotInstalled)
			}
			if code != c.code {
				t.Fatalf("exit code %d: %s%s", code, stdout, stderr)
			}
			for _, w := range c.words {
				if !strings.Contains(stdout, w) {
					t.Errorf("no %q in %s", w, stdout)
				}
			}
		})
	}
}

func TestVerifySinksNamesWhatIsWrong(t *testing.T) {
	for args, want := range map[string]string{
		"--sinks --break ack":  "position, file or action",
		"--break position":     "ack, fence, commit or shuffle",
		"--sinks --twins":      "--twins cannot be used with --sinks",
		"--sinks --rounds 501": "use 1 to 500",
		"--sinks --nodes -1":   "use 1 to 9",
	} {
		code, stdout, stderr := cmdtest.Shell{}.Run(t, append([]string{"verify"}, strings.Fields(args)...)...)
		cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, want)
	}
}
