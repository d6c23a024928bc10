package servecmd_test

import (
	"context"
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/persistence/logserver/storage"
)

func TestLogToolsLookAtALogThatNothingUses(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "log")
	l, err := storage.Open(context.Background(), storage.Options{Dir: dir, ReserveBytes: -1})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := l.CreateTopic(t.Context(), storage.Topic{Name: "t", Partitions: 2}); err != nil {
		t.Fatal(err)
	}
	for _, tool := range []string{"dump", "verify", "repair"} {
		code, stdout, stderr := cmdtest.Shell{}.Run(t, "log", tool, "--data", dir)
		cmdtest.WantOneLine(t, code, cli.ExitFailed, stdout, stderr, "log "+tool, "another process")
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		args []string
		want string
	}{
		{[]string{"verify"}, "1 topics, 2 partitions, 0 batches"},
		{[]string{"verify", "--json"}, `"Partitions": 2`},
		{[]string{"dump"}, `"highWatermark":0`},
		{[]string{"repair"}, "0 lost, 0 repairs, 0 problems remaining"},
		{[]string{"repair", "--dry-run", "--json"}, `"Left": null`},
	} {
		code, stdout, stderr := cmdtest.Shell{}.Run(t, append(append([]string{"log"}, tc.args...), "--data", dir)...)
		if code != cli.ExitDone || !strings.Contains(stdout, tc.want) {
			t.Errorf("%v: exit code %d\n%s%s", tc.args, code, stdout, stderr)
		}
	}
	_, stdout, _ := cmdtest.Shell{}.Run(t, "log", "dump", "--data", dir, "--topic", "t", "--partition", "1", "--state")
	var kinds []string
	for line := range strings.Lines(stdout) {
		var m struct {
			Type string `json:"type"`
		}
		if err := json.Unmarshal([]byte(line), &m); err != nil {
			t.Fatalf("%q: %v", line, err)
		}
		kinds = append(kinds, m.Type)
	}
	if got := strings.Join(kinds, " "); got != "topic partition" {
		t.Errorf("dump of one partition: %s", got)
	}
}

func TestLogToolsNameWhatIsWrong(t *testing.T) {
	empty := t.TempDir()
	for _, tc := range []struct {
		name  string
		args  []string
		code  int
		parts []string
	}{
		{"no data", []string{"verify"}, cli.ExitUsage, []string{"log verify", "--data is required"}},
		{"no log", []string{"verify", "--data", empty}, cli.ExitFailed, []string{empty, "does not contain a log"}},
		{"offset below zero", []string{"dump", "--data", empty, "--from", "-1"}, cli.ExitUsage, []string{"--from"}},
		{"argument", []string{"repair", "x"}, cli.ExitUsage, []string{"x"}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			code, stdout, stderr := cmdtest.Shell{}.Run(t, append([]string{"log"}, tc.args...)...)
			cmdtest.WantOneLine(t, code, tc.code, stdout, stderr, tc.parts...)
		})
	}
}
