package past

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition/trial"
	"github.com/gemello/gemello/internal/dev/soak"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/history/historytest"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// randomMessages returns messages in the order of their arrival, some with equal times. Their event times
// are up to ten minutes away from the arrival. Their floats are multiples of a quarter, so sums are exact.
func randomMessages(r *rand.Rand, n int) (rows []history.Row) {
	at := int64(t0)
	event := func() string {
		when := windows.TickOfMillis(at + (r.Int64N(1200)-600)*1000).Time().Format("2006-01-02T15:04:05.999Z")
		value := []any{r.IntN(40), float64(r.IntN(160)) / 4, "null"}[r.IntN(7)/3]
		return fmt.Sprintf(`{"v":%v,"site":"s%d","at":%q,"list":[%d,%d]}`, value, r.IntN(3), when, r.IntN(3), r.IntN(3))
	}
	for i := range n {
		at += r.Int64N(5) * 500
		body := event()
		switch r.IntN(30) {
		case 0:
			body = "[" + body + "," + event() + "]"
		case 1:
			body = "not JSON"
		}
		rows = append(rows, history.Row{Key: fmt.Appendf(nil, "d%d", r.IntN(6)), Time: at, Offset: int64(i), Body: []byte(body)})
	}
	return rows
}

// overlappingParts cuts rows into ranges of time, and each range into parts with different devices.
func overlappingParts(r *rand.Rand, rows []history.Row) (parts [][]history.Row) {
	for chunk := range slices.Chunk(rows, 10+r.IntN(len(rows))) {
		pieces := make([][]history.Row, 1+r.IntN(3))
		for _, row := range chunk {
			at := int(row.Key[1]) % len(pieces)
			pieces[at] = append(pieces[at], row)
		}
		parts = append(parts, slices.DeleteFunc(pieces, func(p []history.Row) bool { return len(p) == 0 })...)
	}
	return parts
}

// pipelineQueries have the source devices, followed by a verb for TIMESTAMP BY.
var pipelineQueries = []string{
	"SELECT deviceId, v, System.Timestamp() AS t FROM devices %s WHERE v > 10",
	"SELECT deviceId, COUNT(*), AVG(v), MIN(v), System.Timestamp() AS t FROM devices %s GROUP BY deviceId, TumblingWindow(second, 20)",
	"SELECT site, SUM(v), COUNT(DISTINCT deviceId) AS d, System.WindowStart() AS t FROM devices %s GROUP BY site, HoppingWindow(second, 30, 7) HAVING COUNT(*) > 1",
	"SELECT v, COUNT(*), 100 / v AS ratio FROM devices %s GROUP BY v, HoppingWindow(second, 10, 25) WINDOW BOUNDS START",
	"SELECT FIRST(v), LASTVALUE(v), Collect(v), CollectTop(2, deviceId) OVER (ORDER BY v DESC) AS top, PERCENTILE_CONT(0.5) OVER (ORDER BY v) AS p FROM devices %s GROUP BY TumblingWindow(minute, 1)",
	"SELECT COUNT(*), System.Timestamp() AS t FROM devices %s GROUP BY System.Timestamp()",
	"SELECT COUNT(*), System.Timestamp() AS t FROM devices %s GROUP BY TumblingWindow(day, 1, 'Asia/Tokyo')",
	"SELECT e.ArrayValue, SUM(v) FROM devices %s CROSS APPLY GetArrayElements(list) AS e GROUP BY e.ArrayValue, TumblingWindow(minute, 1)",
	"SELECT deviceId, MAX(v), System.Timestamp() AS t FROM devices %s GROUP BY deviceId, SlidingWindow(second, 10)",
	"SELECT deviceId, COUNT(*), FIRST(v), System.Timestamp() AS t FROM devices %s GROUP BY deviceId, SessionWindow(second, 8, 60)",
	"SELECT System.Window().Id, COUNT(*), System.Timestamp() AS t FROM devices %s GROUP BY Windows(Window('a', TumblingWindow(minute, 1)), Window('b', SessionWindow(second, 2, 30)))",
	"SELECT deviceId, n FROM devices %s MATCH_RECOGNIZE (LIMIT DURATION(second, 30) PARTITION BY deviceId MEASURES COUNT(*) AS n PATTERN (A B+) DEFINE B AS v > A.v) WHERE deviceId = 'd1'",
	"SELECT * FROM devices %s MATCH_RECOGNIZE (LIMIT DURATION(second, 30) PARTITION BY site MEASURES A.deviceId AS d, v AS v PATTERN (A B+) DEFINE B AS v > PREV(v)) WHERE d = 'd1'",
	"SELECT deviceId, v - LAG(v) OVER (PARTITION BY deviceId LIMIT DURATION(second, 30)) AS rise FROM devices %s WHERE deviceId IN ('d1', 'd2')",
	"SELECT a.v, b.v AS w FROM devices a %[1]s LEFT JOIN devices b %[1]s ON a.deviceId = b.deviceId AND DATEDIFF(second, a, b) BETWEEN 1 AND 9 WHERE a.deviceId = 'd3'",
	"SELECT a.site, COUNT(*) FROM devices a %[1]s JOIN devices b %[1]s ON a.site = b.site AND DATEDIFF(second, a, b) BETWEEN -3 AND 3 GROUP BY a.site, TumblingWindow(minute, 1)",
	"WITH m AS (SELECT deviceId, MAX(v) AS v FROM devices %s GROUP BY deviceId, HoppingWindow(second, 20, 10)) SELECT MIN(v), COUNT(*), System.Timestamp() AS t FROM m GROUP BY TumblingWindow(minute, 1)",
	"WITH m AS (SELECT site, SUM(v) AS v FROM devices %s GROUP BY site, TumblingWindow(second, 15)) SELECT site, LAG(v) OVER (PARTITION BY site LIMIT DURATION(minute, 1)) FROM m",
	"WITH u AS (SELECT site, v FROM devices %[1]s WHERE v < 20 UNION SELECT deviceId AS site, -v AS v FROM devices %[1]s) SELECT site, SUM(v) FROM u GROUP BY site, TumblingWindow(minute, 1)",
}

func TestRowsAreThoseOfAPipeline(t *testing.T) {
	seeds := uint64(2)
	if soak.On() {
		seeds = 50
	}
	for seed := range seeds {
		r := rand.New(rand.NewPCG(seed, 1))
		rows := randomMessages(r, 300)
		var records []trial.Record
		for _, row := range rows {
			records = append(records, trial.Record{Arrival: windows.TickOfMillis(row.Time), Key: row.Key, Payload: row.Body})
		}
		for _, format := range pipelineQueries {
			for _, timestamp := range []string{"", "TIMESTAMP BY at", "TIMESTAMP BY at DEDUPLICATE BY site, v WITHIN Duration(second, 40)"} {
				if seed == 0 && strings.Contains(timestamp, "DEDUPLICATE") {
					continue // one seed is enough for make test
				}
				d := pipeline.Default()
				d.Name, d.Query, d.Late, d.Early, d.OutOfOrder = "p", fmt.Sprintf(format, timestamp), windows.Hour, windows.Hour, windows.Hour
				result, err := trial.Run(trial.Options{Definition: d, Inputs: map[string][]trial.Record{history.Devices: records}})
				if err != nil || len(result.Late) > 0 || len(result.Outputs["output"]) == 0 {
					t.Fatalf("the dry run of %s has failed or is useless: %v", d.Query, err)
				}
				var want []string
				for _, row := range result.Outputs["output"] {
					want = append(want, string(row.Value))
				}
				reader := &historytest.Reader{Sources: map[string][][]history.Row{history.Devices: overlappingParts(r, rows)}}
				const from, to = t0 - 1, t0 + 24*3600_000 // a record at t0 belongs to the window that ends there
				got := runQuery(t, d.Query, Options{Reader: reader, Workers: 1, From: from, To: to})
				if got.err != nil || !slices.Equal(slices.Sorted(slices.Values(got.rows)), slices.Sorted(slices.Values(want))) {
					t.Fatalf("seed %d: %s: %v\n got %v\nwant %v", seed, d.Query, got.err, got.rows, want)
				}
				if reader.Filters[history.Devices].Keys == nil && got.stats.BadRecords != int64(len(result.Refused)) {
					t.Errorf("seed %d: %s: %d bad records, but %d dead letters", seed, d.Query, got.stats.BadRecords, len(result.Refused))
				}
				for _, o := range []Options{{Workers: 4}, {MaxMemory: 512 << 10, ScratchDir: t.TempDir()}} {
					o.Reader, o.From, o.To = reader, from, to
					if again := runQuery(t, d.Query, o); again.err != nil || !slices.Equal(again.rows, got.rows) {
						t.Fatalf("seed %d: %s with %+v: %v\n got %v\nwant %v", seed, d.Query, o, again.err, again.rows, got.rows)
					}
				}
			}
		}
	}
}
