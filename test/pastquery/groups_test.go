package pastquery

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/features/history/shred"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/past"
)

// changingFiles returns files whose keys have the same bits or codes for different values. The files also lack some
// groups of the others, and only some have texts or times as extremes.
func changingFiles(t *testing.T) *typedTable {
	table, random := &typedTable{}, rand.New(rand.NewPCG(3, 9))
	for file, c := range []struct{ t, fw, x string }{
		{t: "1.5|2.5|0.0|8.0", fw: `"a"|"b"`, x: "1|2"},
		{t: "0|8|3", fw: `"b"|"c"`, x: "0.5|null"},
		{t: "null|0.0|8|2.5", fw: `"c"|null`, x: "7"},
		{t: "8|4609434218613702656", fw: `"a"`, x: `"on"|"off"`}, // the bits of 1.5
		{t: "null", fw: `"b"|"a"`, x: "3"},
		{t: "8|1.5|3", fw: `"c"|"a"`, x: "0.25|4"},
	} {
		var rows rowfile.Buffer
		for i := range 300 {
			n := int64(file*300 + i)
			body := fmt.Appendf(nil, `{"t":%s,"fw":%s,"x":%s,"serial":%d,"door":%t}`,
				pickFrom(random, c.t), pickFrom(random, c.fw), pickFrom(random, c.x), random.IntN(40), random.IntN(3) == 0)
			rows.Add(&history.Row{Key: fmt.Appendf(nil, "d%d", i%3), Time: start + n*60_000, Offset: n, Body: body})
		}
		table.files.add(t, &rows, &shred.Registry{}, false)
	}
	return table
}

func TestGroupsThatLastFromFileToFileGiveTheRowsOfPayloads(t *testing.T) {
	t.Parallel()
	table := changingFiles(t)
	payloads := &files{list: table.files.list, ignoresColumns: true}

	for _, text := range []string{
		"SELECT t, 100 / t AS ratio, COUNT(*) AS n, AVG(serial) AS mean FROM devices GROUP BY t",
		"SELECT t, fw, serial, door, COUNT(*) AS n FROM devices GROUP BY t, fw, serial, door",
		"SELECT deviceId, serial, MAX(x) AS top FROM devices WHERE t > 1 GROUP BY deviceId, serial",
		"SELECT serial, STDEV(t) AS spread FROM devices GROUP BY serial, TumblingWindow(hour, 2)",
	} {
		q, err := past.Compile(text, past.CompileOptions{})
		if err != nil {
			t.Fatal(err)
		}

		for _, workers := range []int{1, 3} {
			o := past.Options{To: start + 48*3600_000, Workers: workers}
			if difference := firstDifference(t, q, o, &table.files, payloads); difference != "" {
				t.Errorf("%s, with %d workers: %s", text, workers, difference)
			}
		}
	}
}

func TestAModeNeedsNoWindowFunction(t *testing.T) {
	t.Parallel()
	table := changingFiles(t)

	for _, value := range []string{"t", "fw", "serial", "door", "time::date", "nullif(serial, 3) DESC", "fw DESC"} {
		// A sum with DISTINCT makes the query count all values with window functions.
		const form = "SELECT deviceId, mode() WITHIN GROUP (ORDER BY %s), median(serial), count(DISTINCT fw) FROM devices GROUP BY 1 %s ORDER BY 1"
		text, counted := fmt.Sprintf(form, value, ""), fmt.Sprintf(form, value, "HAVING sum(DISTINCT serial) > 0")

		if got, want := table.mustAsk(t, text), table.mustAsk(t, counted); fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("%s gives %v, want %v", text, got, want)
		}
		if plan := fmt.Sprint(table.mustAsk(t, "EXPLAIN "+text)); strings.Contains(plan, "window functions") {
			t.Errorf("%s has the plan %s", text, plan)
		}
	}
}
