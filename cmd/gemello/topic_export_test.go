package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"
)

func TestExportFlagsBecomeParameters(t *testing.T) {
	now := time.Date(2030, 1, 2, 12, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		flags topicExportFlags
		want  string // "": a usage error
	}{
		{topicExportFlags{output: "-"}, "format=jsonl"},
		{topicExportFlags{output: "a.b/rows.Parquet", from: "start"}, "format=parquet"},
		{topicExportFlags{output: "rows.txt", format: "csv", where: "n>1"}, "format=csv&where=n%3E1"},
		{topicExportFlags{from: "2030-01-01", to: "2h"}, "format=jsonl&from=2030-01-01T00%3A00%3A00Z&to=2030-01-02T10%3A00%3A00Z"},
		{topicExportFlags{output: "rows.xlsx"}, ""},
		{topicExportFlags{to: "yesterday"}, ""},
	} {
		if got, err := c.flags.query(now); got.Encode() != c.want || (err != nil) != (c.want == "") {
			t.Errorf("%+v: %q, %v", c.flags, got.Encode(), err)
		}
	}
}

// testExport shares the node of TestSinksOnOneNode.
func testExport(t *testing.T, n *testNode) {
	topic := newNumberedTopic(t, n.info.Kafka, "exported", 3)
	for _, age := range []time.Duration{5 * time.Hour, 3 * time.Hour, time.Hour} {
		topic.write(t, 1, age)
	}
	for want, flags := range map[string][]string{
		`{"row":0}` + "\n" + `{"row":1}` + "\n" + `{"row":2}` + "\n": {"--format", "jsonl"},
		`{"row":1}` + "\n":        {"--from", "4h", "--to", "2h"},
		"\ufeffrow\r\n1\r\n2\r\n": {"--format", "csv", "--from", "4h"},
	} {
		code, stdout, stderr := n.run(t, "", append([]string{"topic", "export", "exported"}, flags...)...)
		if code != exitDone || stdout != want {
			t.Errorf("%v: code %d, %q, want %q; %s", flags, code, stdout, want, stderr)
		}
	}

	file := filepath.Join(t.TempDir(), "rows.parquet")
	if code, _, stderr := n.run(t, "", "topic", "export", "missing", "--output", file); code == exitDone || !strings.Contains(stderr, "missing") {
		t.Errorf("a missing topic: code %d, %s", code, stderr)
	}
	if left, err := os.ReadDir(filepath.Dir(file)); err != nil || len(left) > 0 {
		t.Errorf("a failed export has left %v (%v)", left, err)
	}
	n.must(t, "topic", "export", "exported", "--output", file)
	rows, err := parquet.ReadFile[struct {
		Row float64 `parquet:"row,optional"`
	}](file)
	if err != nil || len(rows) != 3 || rows[2].Row != 2 {
		t.Errorf("the Parquet file has the rows %v (%v)", rows, err)
	}
}
