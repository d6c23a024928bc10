package sql

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
)

// chained returns a script of n steps that each select item from the step before, which is called p.
func chained(first string, n int, item, last string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "WITH s0 AS (%s)", first)
	for i := range n {
		fmt.Fprintf(&b, ", s%d AS (%s)", i+1, strings.ReplaceAll(item, "FROM p", fmt.Sprintf("FROM s%d p", i)))
	}
	return b.String() + " " + strings.ReplaceAll(last, "FROM p", fmt.Sprintf("FROM s%d p", n))
}

// allocated returns the bytes that f allocates, which stand for its work, too.
func allocated(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

func TestStepsCostInProportionToTheirText(t *testing.T) {
	const thrice = "SELECT CASE WHEN a > 1 THEN a - 1 WHEN a < 0 THEN 0 ELSE a END AS a FROM p"
	for _, c := range []struct{ first, item, last, want string }{
		{"SELECT a FROM s", thrice, "SELECT a FROM p", `{"a":850}`},
		{"SELECT a FROM s", thrice, "SELECT a, COUNT(*) AS n FROM p GROUP BY a," + byMinute, `{"a":850,"n":1}`},
		{"SELECT SUM(a) AS a FROM s GROUP BY" + byMinute, thrice, "SELECT a FROM p", `{"a":850}`},
		{"SELECT a FROM s", "SELECT a + a - a AS a FROM p WHERE a > 0", "SELECT a FROM p", `{"a":1000}`},
		{"SELECT (a > 0) AS a FROM s", "SELECT (a AND a AND a) AS a FROM p", "SELECT a FROM p WHERE a", `{"a":true}`},
		{"SELECT a FROM s", "SELECT *, a + a + a AS a FROM p", "SELECT a FROM p", `{"a":1000}`},
		{"SELECT * FROM s", "SELECT *, a + a - a AS a FROM p", "SELECT a FROM p", `{"a":1000}`},
		{"SELECT SQRT(t) AS a FROM s", thrice, "SELECT a FROM p", `!`},
	} {
		var cost [2]uint64
		for i, steps := range []int{15, 150} {
			script := chained(c.first, steps, c.item, c.last)
			cost[i] = allocated(func() {
				q := compileOne(t, script)
				if len(q.Explain()) > 20*len(script) {
					t.Errorf("%s: the explanation has %d bytes", c.item, len(q.Explain()))
				}
			})
			if got := outcome(t, script, `{"a":1000,"t":"x"}`); steps == 150 && got != c.want {
				t.Errorf("%s, %s: %s, want %s", c.first, c.item, got, c.want)
			}
		}
		if cost[1] > 15*cost[0] {
			t.Errorf("%s, %s: 15 steps take %d bytes, 150 take %d", c.first, c.item, cost[0], cost[1])
		}
	}
}

func TestStepsOverTheWindowsOfAUnion(t *testing.T) {
	script := strings.Replace(chained("SELECT SUM(a) AS a FROM u GROUP BY"+byMinute, 15, "SELECT a + a + a AS a FROM p", "SELECT a FROM p"),
		"WITH ", "WITH u AS (SELECT a FROM s UNION SELECT a FROM r), ", 1)
	if queries, err := Compile(script, Options{}); err != nil || len(queries) != 2 || len(queries[0].Aggregates) != 1 {
		t.Errorf("%d queries, %v", len(queries), err)
	}
}

// The hashes are those of f558cfa9, which wrote the steps out.
func TestLongPlansKeepTheirHashes(t *testing.T) {
	const item = "SELECT CASE WHEN a > 1 THEN -a WHEN a < 0 THEN 0 ELSE a * (a - 1) END AS a FROM p"
	for steps, want := range map[int]string{2: "309182f1", 7: "4df6bd59"} {
		if got := compileOne(t, chained("SELECT a FROM s", steps, item, "SELECT a, MAX(a) AS m FROM p GROUP BY a,"+byMinute)).Hash()[:8]; got != want {
			t.Errorf("%d steps have the hash %s, want %s", steps, got, want)
		}
	}
	one, other := chained("SELECT a FROM s", 40, item, "SELECT a FROM p"), chained("SELECT b AS a FROM s", 40, item, "SELECT a FROM p")
	if compileOne(t, one).Hash() == compileOne(t, other).Hash() {
		t.Error("plans that are too long to write out have the same hash")
	}
}

func TestScriptsThatMultiplyAreRefused(t *testing.T) {
	for _, c := range []struct{ script, want string }{
		{chained("SELECT a FROM s", 30, "SELECT a FROM p UNION SELECT a FROM p", "SELECT a FROM p"), "more than 1024 queries"},
		{chained("SELECT a FROM s", 10, "SELECT a FROM p UNION SELECT a FROM p", "SELECT a"+strings.Repeat(" + a", 1500)+" FROM p"), "the script is too large"},
		{"SELECT 0" + strings.Repeat(" + REGEXMATCH(a, '"+strings.Repeat("[ab]{1000}", 50)+"')", 100) + " FROM s", "the script is too large"},
		{chained("SELECT f(a) AS a FROM s", 100, "SELECT a + a + a AS a FROM p", "SELECT a FROM p"), "unknown function f"},
		{chained("SELECT a FROM s", 100, "SELECT a + a + a AS a FROM p", "SELECT COUNT(*), f(1) FROM p PARTITION BY a GROUP BY"+byMinute), "unknown function f"},
	} {
		var err error
		if n := allocated(func() { _, err = Compile(c.script, Options{}) }); n > 256<<20 {
			t.Errorf("%.80s takes %d bytes", c.script, n)
		}
		if err == nil || !strings.Contains(err.Error(), c.want) || len(err.Error()) > 4000 {
			t.Errorf("%.80s: %.200v, want %s", c.script, err, c.want)
		}
	}
}

func TestTheWorkOfARecordIsBounded(t *testing.T) {
	payload := `{"t":"` + strings.Repeat("a", 200_000) + `","n":"` + strings.Repeat("1", 100_000) + `","a":[` + strings.Repeat("1,", 4999) + `1]}`
	const apply = " CROSS APPLY GetArrayElements(a) "
	for _, script := range []string{
		"SELECT 1 AS n FROM s" + apply + "x" + apply + "y" + apply + "z WHERE x.ArrayValue = 0",
		"SELECT 1 AS n FROM s" + apply + "x" + apply + "y CROSS APPLY GetArrayElements(none) z",
		"SELECT 1 AS n FROM s" + apply + "x WHERE LEN(UPPER(t)) = x.ArrayIndex",
		"SELECT 1 AS n FROM s" + apply + "x WHERE n = x.ArrayIndex",
		"SELECT REGEXMATCH(t, '" + strings.Repeat("[ab]{1000}", 20) + "') AS n FROM s",
		"SELECT 1 AS n FROM s WHERE t LIKE '%" + strings.Repeat("a", 5000) + "b%'",
		chained("SELECT t FROM s", 10, "SELECT CONCAT(t, t, t, t, t, t, t, t, t, t) AS t FROM p", "SELECT t FROM p"),
		chained("SELECT t FROM s", 10, "SELECT t + t + t + t + t + t + t + t + t + t AS t FROM p", "SELECT t FROM p"),
		chained("SELECT a FROM s", 60, "SELECT p AS a, p AS b FROM p", "SELECT a FROM p"),
		chained("SELECT 1 AS a FROM s", 200, "SELECT p AS a FROM p", "SELECT COUNT(*) AS n FROM p GROUP BY a,"+byMinute),
		"SELECT COUNT(*) AS n FROM s GROUP BY t, Hopping(second, 3600, 1)",
		"SELECT COUNT(*) AS n FROM s GROUP BY Hopping(Duration(day, 7), Hop(microsecond, 1))",
	} {
		var got string
		if n := allocated(func() { got = outcome(t, script, payload) }); n > 400<<20 {
			t.Errorf("%.80s takes %d bytes", script, n)
		}
		if got == "" || strings.Trim(got, "! ") != "" {
			t.Errorf("%.80s gives %.80s, want a dead letter", script, got)
		}
	}
	if got := outcome(t, "SELECT COUNT(*) AS n FROM s"+apply+"x WHERE REGEXMATCH(CONCAT('v', x.ArrayValue), '^v[0-9]+$') > 0 GROUP BY"+byMinute, payload); got != `{"n":5000}` {
		t.Errorf("an ordinary APPLY gives %s", got)
	}
}

func TestWindowsThatOverlapTooMuchAreRefused(t *testing.T) {
	const want = "line 1, column 33: each record would belong to 604800000000 windows, and the limit is 1000000; expected a longer hop or a shorter window"
	if err := compileOne(t, "SELECT COUNT(*) FROM s GROUP BY Hopping(Duration(day, 7), Hop(microsecond, 1))").CheckLimits(); err == nil || err.Error() != want {
		t.Error(err)
	}
	if err := compileOne(t, "SELECT COUNT(*) FROM s GROUP BY Hopping(second, 1000000, 1)").CheckLimits(); err != nil {
		t.Error(err)
	}
}
