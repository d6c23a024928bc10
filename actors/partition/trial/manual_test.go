package trial

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

func referencePage(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile("../../../docs/reference/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// checkExample runs a query over JSON lines, and compares its rows with want, one after the other.
func checkExample(t *testing.T, query, source, lines, want string) {
	t.Helper()
	d := pipeline.Default()
	d.Name, d.Query = "example", query
	var records []Record
	for line := range strings.Lines(lines) {
		records = append(records, Record{Arrival: windows.Unset, Payload: []byte(line)})
	}
	r, err := Run(Options{Definition: d, Inputs: map[string][]Record{source: records}})
	if err != nil {
		t.Errorf("%s: %v", query, err)
		return
	}
	var got []string
	for _, rows := range r.Outputs {
		for _, row := range rows {
			got = append(got, string(row.Value))
		}
	}
	if strings.Join(got, " ") != want || len(r.Refused)+len(r.Late) > 0 {
		t.Errorf("%s:\n got %s, rejected %v %v\nwant %s", query, got, r.Refused, r.Late, want)
	}
}

var exampleRecords = regexp.MustCompile("(?s)```jsonl\n(.*?)```")

func TestTheQueriesOfTheSQLReferenceGiveTheRowsShown(t *testing.T) {
	page := referencePage(t, "sql.md")
	examples := regexp.MustCompile("```sql\n([^`]*)```\n\n```json\n([^`]*)\n```").FindAllStringSubmatch(page, -1)
	all := page + referencePage(t, "sql-functions.md") + referencePage(t, "pipelines.md")
	if n := strings.Count(all, "```sql"); n == 0 || n != len(examples) {
		t.Errorf("%d of %d queries are in sql.md and followed by their rows", len(examples), n)
	}
	for _, e := range examples {
		checkExample(t, e[1], "readings", exampleRecords.FindStringSubmatch(page)[1], strings.ReplaceAll(e[2], "\n", " "))
	}
}

func TestEveryFunctionHasAnExampleThatGivesTheResultShown(t *testing.T) {
	entry := regexp.MustCompile("(?m)^\\| `([\\w.]+)\\(.*\\| `([^`]+)` \\| `([^`]+)` \\|$")
	documented, records := map[string]bool{}, ""
	for section := range strings.SplitSeq(referencePage(t, "sql-functions.md"), "\n## ") {
		if m := exampleRecords.FindStringSubmatch(section); m != nil {
			records = m[1]
		}
		for _, e := range entry.FindAllStringSubmatch(section, -1) {
			name, query, want := e[1], e[2], e[3]
			documented[strings.ToUpper(name)] = strings.Contains(query, name+"(")
			if !strings.HasPrefix(query, "SELECT") {
				query, want = "SELECT "+query+" AS x FROM input", `{"x":`+want+"}"
			}
			if strings.HasPrefix(section, "Aggregates") {
				query += " GROUP BY TumblingWindow(minute, 1)"
			}
			if strings.HasPrefix(section, "Aggregates over time") {
				query = strings.Replace(query, " GROUP BY", " TIMESTAMP BY t GROUP BY", 1) + " HOLD Duration(second, 30)"
			}
			checkExample(t, query, "input", records, want)
		}
	}
	for _, name := range sql.FunctionNames() {
		if !documented[strings.ToUpper(name)] {
			t.Errorf("docs/reference/sql-functions.md has no entry with an example for %s", name)
		}
	}
}
