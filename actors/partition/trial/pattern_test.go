package trial

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

const patternRecords = `{"k":"a","t":"2026-01-01T00:00:01Z","v":"off","up":false}
{"k":"a","t":"2026-01-01T00:00:02Z","v":"10","up":true,"gps":{"lat":1}}
{"k":"a","t":"2026-01-01T00:00:03Z","v":9,"up":true}
{"k":"a","t":"2026-01-01T00:00:04Z","up":true}`

func upPattern(measures string) string {
	return " MATCH_RECOGNIZE (PARTITION BY k LIMIT DURATION(second, 9) MEASURES " + measures + " PATTERN (Down Up+) DEFINE Down AS up = false, Up AS up = true) m "
}

func TestPatternsCombineWithOtherClauses(t *testing.T) {
	const source = " FROM s TIMESTAMP BY t"
	count := upPattern("COUNT(*) AS n")
	for _, c := range [][2]string{
		{"SELECT *" + source + upPattern("MAX(v) AS hi, MIN(v) AS lo, AVG(Up.v) AS mean, COUNT(v) AS n, LAST(v) AS z"), `{"hi":"10","lo":9,"mean":9.5,"n":3,"z":null}`},
		{"SELECT *" + source + upPattern("SUM(CAST(Up.v AS bigint)) AS n, FIRST(Up.gps.lat) AS lat, FIRST(Up.gps) AS g"), `{"n":19,"lat":1,"g":{"lat":1}}`},
		{"SELECT *" + source + upPattern("DATEDIFF(second, LAST(System.Timestamp()), System.Timestamp()) AS n"), `{"n":6}`},
		{"SELECT *" + source + upPattern("GetMetadataPropertyValue(Down, 'EventId') AS id"), `{"id":"0-0"}`},
		{"SELECT m.k, n" + source + " OVER k" + count + "WHERE n > 1", `{"k":"a","n":4}`},
		{"SELECT *" + source + " DEDUPLICATE BY up WITHIN Duration(hour, 1)" + count, `{"n":2}`},
		{"SELECT k, SUM(n) AS n" + source + count + "GROUP BY k, TumblingWindow(hour, 1)", `{"k":"a","n":4}`},
		{"SELECT n, b.v" + source + count + "JOIN s b TIMESTAMP BY t ON m.k = b.k AND DATEDIFF(second, b, m) BETWEEN 7 AND 7", `{"n":4,"v":9}`},
		{"SELECT e.ArrayValue AS c" + source + upPattern("Classifier() AS c") + "CROSS APPLY GetArrayElements(c) e WHERE e.ArrayIndex < 2", `{"c":"Down"} {"c":"Up"}`},
		{"SELECT * FROM (SELECT k, up" + source + " UNION SELECT k, up" + source + ")" + count, `{"n":7}`},
		{"WITH w AS (SELECT k, up" + source + " GROUP BY k, up, TumblingWindow(second, 1)) SELECT * FROM w" + count, `{"n":4}`},
		{"CREATE TABLE s (k nvarchar(max), t datetime, up bit); SELECT *" + source + count, `{"n":4}`},
		{"WITH w AS (SELECT *" + source + count + ") SELECT * FROM w MATCH_RECOGNIZE (LIMIT DURATION(hour, 1) MEASURES n AS n PATTERN (.+)) UNION SELECT n FROM w", `{"n":4} {"n":4}`},
	} {
		checkExample(t, c[0], "s", patternRecords, c[1])
	}
}

func TestBadValuesInPatternsAreReported(t *testing.T) {
	var records []Record
	for line := range strings.Lines(patternRecords) {
		records = append(records, Record{Arrival: windows.Unset, Payload: []byte(line)})
	}
	for _, c := range []struct{ clause, row, letter string }{
		{upPattern("SUM(v) AS n"), `{"n":19}`, "SUM(v) counts as NULL"},
		{upPattern("MAX(gps) AS n"), `{"n":null}`, "has no order"},
		{upPattern("SUM(Up.v * 1e307) AS n"), `{"n":null}`, "too large for a float"},
		{" MATCH_RECOGNIZE (LIMIT DURATION(hour, 1) MEASURES v AS n PATTERN (A A) DEFINE A AS v * 2 > 1)", `{"n":9}`, "the condition of A failed"},
	} {
		d := pipeline.Default()
		d.Name, d.Query = "p", "SELECT * FROM s TIMESTAMP BY t"+c.clause
		r, err := Run(Options{Definition: d, Inputs: map[string][]Record{"s": records}})
		if err != nil {
			t.Fatal(err)
		}
		if rows := r.Outputs["output"]; len(rows) != 1 || string(rows[0].Value) != c.row || len(r.Refused) != 1 || !strings.Contains(fmt.Sprint(r.Refused), c.letter) {
			t.Errorf("%s: rows %v, letters %v", c.clause, rows, r.Refused)
		}
	}
}
