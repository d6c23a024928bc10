package past

import (
	"encoding/json"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/gemello/gemello/persistence/history"
)

func TestTheQueriesOfTheReferenceGiveTheRowsShown(t *testing.T) {
	text, err := os.ReadFile("../../docs/reference/sql-past.md")
	if err != nil {
		t.Fatal(err)
	}
	page := string(text)
	var rows []history.Row
	for line := range strings.Lines(regexp.MustCompile("(?s)```jsonl\n(.*?)```").FindStringSubmatch(page)[1]) {
		var m struct {
			DeviceID string
			Body     json.RawMessage
		}
		if err := json.Unmarshal([]byte(line), &m); err != nil {
			t.Fatal(err)
		}
		rows = append(rows, message(m.DeviceID, int64(len(rows)+1)*10, string(m.Body)))
	}
	examples := regexp.MustCompile("```sql\n([^`]*)```\n\n```json\n([^`]*)\n```").FindAllStringSubmatch(page, -1)
	if n := strings.Count(page, "```sql"); n == 0 || n != len(examples) {
		t.Errorf("%d of %d queries are followed by their rows", len(examples), n)
	}
	for _, e := range examples {
		if got := runEveryday(t, e[1], Options{Reader: withTwins(readerOf(rows, 2))}); strings.Join(got.rows, "\n") != e[2] || len(got.warnings) > 0 {
			t.Errorf("%s: %+v", e[1], got)
		}
	}
}
