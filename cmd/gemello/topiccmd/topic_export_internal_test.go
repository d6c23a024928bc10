package topiccmd

import (
	"testing"
	"time"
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
