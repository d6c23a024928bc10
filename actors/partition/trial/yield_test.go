package trial

import (
	"strings"
	"testing"
)

func repeated(text string, n int) string { return strings.Repeat(text+",", n-1) + text }

// A record that would give too much is one dead letter and gives no rows. Its neighbours are not affected.
func TestTheOutputOfARecordIsBounded(t *testing.T) {
	huge := `{"site":"` + strings.Repeat("x", 100_000) + `","a":[` + repeated("1", 10_000) + `]}`
	const small, apply = `{"site":"s","a":[1]}`, " FROM s CROSS APPLY GetArrayElements(a) x"
	for _, c := range []struct{ script, detail string }{
		{"SELECT site, x.ArrayValue AS v" + apply, "more than the limit of 16384 KiB of rows"},
		{"SELECT *, x.ArrayValue AS v" + apply, "more than the limit of 16384 KiB of rows"},
		{"SELECT 1 AS v" + apply + " CROSS APPLY GetArrayElements(a) y", "more than 100000 rows"},
		{"SELECT COUNT(*) AS n" + apply + " GROUP BY site, x.ArrayIndex, System.Timestamp()", "more than the limit of 16384 KiB of rows"},
		{"SELECT Collect() AS n" + apply + " GROUP BY System.Timestamp()", "more than the limit of 16384 KiB of rows"},
		{"SELECT 1 AS v" + apply + " WHERE UPPER(site) = 'S'", "exceeds the work limit"},
	} {
		r, err := Run(Options{Definition: definition(c.script), Inputs: map[string][]Record{"s": records(small, huge, small)}})
		if err != nil {
			t.Fatalf("%s: %v", c.script, err)
		}
		if len(r.Outputs["output"]) != 2 || len(r.Refused) != 1 || r.Refused[0].Offset != 1 || !strings.Contains(r.Refused[0].Detail, c.detail) {
			t.Errorf("%s: %d rows, %d dead letters: %.300v", c.script, len(r.Outputs["output"]), len(r.Refused), r.Refused)
		}
	}
}

func TestApplyOnTheRowOfAWindowIsBounded(t *testing.T) {
	script := "WITH w AS (SELECT site, LASTVALUE(a) AS a FROM s GROUP BY site, Tumbling(minute, 1)) SELECT site, x.ArrayValue AS v FROM w CROSS APPLY GetArrayElements(a) x"
	r, err := Run(Options{Definition: definition(script), Inputs: map[string][]Record{"s": records(`{"site":"` + strings.Repeat("x", 100_000) + `","a":[` + repeated("1", 10_000) + `]}`)}})
	if err != nil {
		t.Fatal(err)
	}
	if n := len(r.Outputs["output"]); n == 0 || n > 200 || len(r.Refused) != 1 {
		t.Errorf("%d rows, %d dead letters", n, len(r.Refused))
	}
}

func TestTheEventsOfARecordShareItsBounds(t *testing.T) {
	script := "SELECT '" + strings.Repeat("x", 10_000) + "' AS v FROM s"
	r, err := Run(Options{Definition: definition(script), Inputs: map[string][]Record{"s": records("["+repeated("{}", 10_000)+"]", "[{},{}]")}})
	if err != nil {
		t.Fatal(err)
	}
	if n := len(r.Outputs["output"]); n != 16<<20/10_008+2 || len(r.Refused) != 11 {
		t.Errorf("%d rows, %d dead letters", n, len(r.Refused))
	}
}

// Dead letters repeat the payload, so their number is bounded for each record.
func TestTheDeadLettersOfARecordAreBounded(t *testing.T) {
	for _, c := range []struct {
		script, payload string
		letters         int
		last            string
	}{
		{"SELECT v FROM s TIMESTAMP BY t", "[" + repeated("{}", 10_000) + "]", 11, "9990 more events of this record were rejected, starting with event 11: t: the value of TIMESTAMP BY is NULL or missing"},
		{"SELECT v FROM s", "[{}," + repeated("1", 9_999) + "]", 11, "9989 more events of this record were rejected"},
		{"SELECT v FROM s TIMESTAMP BY t", "[" + repeated("{}", 11) + "]", 11, "t: the value of TIMESTAMP BY is NULL or missing"},
		{"SELECT SUM(x.ArrayValue) AS v FROM s CROSS APPLY GetArrayElements(a) x GROUP BY Tumbling(minute, 1)", `{"a":[` + repeated(`"x"`, 10_000) + "]}", 1, "SUM(ArrayValue): the argument is not a number"},
	} {
		r, err := Run(Options{Definition: definition(c.script), Inputs: map[string][]Record{"s": records(c.payload)}})
		if err != nil {
			t.Fatal(err)
		}
		if len(r.Refused) != c.letters || !strings.HasPrefix(r.Refused[c.letters-1].Detail, c.last) {
			t.Errorf("%s: %d dead letters, the last %.200v", c.script, len(r.Refused), r.Refused[len(r.Refused)-1])
		}
	}
}

// One record is in 10,000 windows, which all close at once.
func TestALargeRowIsNotRepeatedInAllWindows(t *testing.T) {
	script := "SELECT k, MAX(v) AS v FROM s GROUP BY k, Hopping(microsecond, 100000, 10)"
	r, err := Run(Options{Definition: definition(script), Inputs: map[string][]Record{"s": records(`{"k":1,"v":"`+strings.Repeat("x", 100_000)+`"}`, `{"k":2,"v":"x"}`)}})
	if err != nil {
		t.Fatal(err)
	}
	count := map[string]int{}
	for _, row := range r.Outputs["output"] {
		count[string(row.Key)]++
	}
	if count["1"] > 400 || count["2"] != 10_000 || len(r.Refused) == 0 || !strings.Contains(r.Refused[0].Detail, "are omitted") {
		t.Errorf("rows %v, dead letters %.300v", count, r.Refused)
	}
}
