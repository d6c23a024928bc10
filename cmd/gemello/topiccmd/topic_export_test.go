package topiccmd_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

// testExport shares the node of TestSinksOnOneNode.
func testExport(t *testing.T, n *cmdtest.Node) {
	topic := cmdtest.NewNumberedTopic(t, n.Info.Kafka, "exported", 3)
	for _, age := range []time.Duration{5 * time.Hour, 3 * time.Hour, time.Hour} {
		topic.Write(t, 1, age)
	}
	for want, flags := range map[string][]string{
		`{"row":0}` + "\n" + `{"row":1}` + "\n" + `{"row":2}` + "\n": {"--format", "jsonl"},
		`{"row":1}` + "\n":        {"--from", "4h", "--to", "2h"},
		"\ufeffrow\r\n1\r\n2\r\n": {"--format", "csv", "--from", "4h"},
	} {
		code, stdout, stderr := n.Run(t, "", append([]string{"topic", "export", "exported"}, flags...)...)
		if code != cli.ExitDone || stdout != want {
			t.Errorf("%v: code %d, %q, want %q; %s", flags, code, stdout, want, stderr)
		}
	}

	file := filepath.Join(t.TempDir(), "rows.parquet")
	if code, _, stderr := n.Run(t, "", "topic", "export", "missing", "--output", file); code == cli.ExitDone || !strings.Contains(stderr, "missing") {
		t.Errorf("a missing topic: code %d, %s", code, stderr)
	}
	if left, err := os.ReadDir(filepath.Dir(file)); err != nil || len(left) > 0 {
		t.Errorf("a failed export has left %v (%v)", left, err)
	}
	n.Must(t, "topic", "export", "exported", "--output", file)
	rows, err := parquet.ReadFile[struct {
		Row float64 `parquet:"row,optional"`
	}](file)
	if err != nil || len(rows) != 3 || rows[2].Row != 2 {
		t.Errorf("the Parquet file has the rows %v (%v)", rows, err)
	}
}
