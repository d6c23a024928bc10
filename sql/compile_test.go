package sql

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

func TestExampleQueries(t *testing.T) {
	all := examples(t)
	if len(all) != 28 {
		t.Errorf("%d examples", len(all))
	}
	for name, text := range all {
		for _, single := range []bool{true, false} {
			if _, err := Compile(text, Options{SinglePartition: single, References: []string{"twin", "fences"}}); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
}

func TestCompileErrors(t *testing.T) {
	const g = " FROM s GROUP BY deviceId, Tumbling(second, 10)"
	for _, c := range []struct{ text, want string }{
		// windows and groups
		{"SELECT deviceId FROM s GROUP BY deviceId", "line 1, column 33: GROUP BY has no window; add TumblingWindow(…) or HoppingWindow(…) to its items, or query past records with 'gemello sql'"},
		{"SELECT COUNT(*) FROM s GROUP BY DATEPART(hour, System.Timestamp())", "line 1, column 33: GROUP BY has no window; add TumblingWindow(…) or HoppingWindow(…) to its items, or query past records with 'gemello sql'"},
		{"SELECT deviceId" + g + ", Hopping(second, 10, 5)", "line 1, column 65: GROUP BY can have only one window; list several windows in Windows(…)"},
		{"SELECT 1 FROM s GROUP BY deviceId, Tumbling(second, 0)", "line 1, column 45: the duration Duration(second, 0) is zero or negative; expected a positive number"},
		{"SELECT 1 FROM s GROUP BY deviceId, Hopping(second, 10, 0)", "line 1, column 56: the duration Duration(second, 0) is zero or negative; expected a positive number"},
		{"SELECT 1 FROM s GROUP BY deviceId, Tumbling(day, 400)", "line 1, column 45: the duration Duration(day, 400) is too long; expected at most 366 days"},
		{"SELECT 1 FROM s GROUP BY deviceId, Tumbling(day, 9223372036854775807)", "line 1, column 45: the duration Duration(day, 9223372036854775807) is too long; expected at most 366 days"},
		{"SELECT 1 FROM s GROUP BY deviceId, Tumbling(day, 1, -400)", "line 1, column 53: the duration Duration(day, -400) is out of range; expected at most 366 days in either direction"},
		{"SELECT deviceId FROM s TIMESTAMP BY t OVER site GROUP BY deviceId, Tumbling(second, 1)", "line 1, column 44: the OVER key site is missing from GROUP BY; add it there"},
		{"SELECT COUNT(*) FROM s GROUP BY COUNT(*), Tumbling(second, 1)", "line 1, column 33: the aggregate COUNT is allowed only in SELECT and HAVING of a query that groups by a window, as in GROUP BY TumblingWindow(minute, 1); for a total of past records, use 'gemello sql'"},
		// select list
		{"SELECT temp" + g, "line 1, column 8: the column temp is neither in GROUP BY nor inside an aggregate; add it to GROUP BY, or use an aggregate such as MAX"},
		{"SELECT deviceId, temp + MAX(temp)" + g, "line 1, column 18: the column temp is neither in GROUP BY nor inside an aggregate; add it to GROUP BY, or use an aggregate such as MAX"},
		{"SELECT *" + g, "line 1, column 8: SELECT * is not allowed in a query with GROUP BY; expected grouping columns and aggregates"},
		{"SELECT s.* FROM s AS t", "line 1, column 8: the source s has an alias, so its name cannot be used here; expected the alias of the source before .*"},
		{"SELECT a, b AS a FROM s", "line 1, column 11: the query has two columns named a; rename one of them with AS"},
		{"SELECT COUNT(*) FROM s", "line 1, column 8: the aggregate COUNT is allowed only in SELECT and HAVING of a query that groups by a window, as in GROUP BY TumblingWindow(minute, 1); for a total of past records, use 'gemello sql'"},
		{"SELECT a FROM s WHERE SUM(b) > 1", "line 1, column 23: the aggregate SUM is allowed only in SELECT and HAVING of a query that groups by a window, as in GROUP BY TumblingWindow(minute, 1); for a total of past records, use 'gemello sql'"},
		{"SELECT SUM(MAX(a))" + g, "line 1, column 12: the aggregate MAX cannot be used inside another aggregate; compute it in an earlier step"},
		{"SELECT SUM(LAG(a) OVER (LIMIT DURATION(second, 1)))" + g, "line 1, column 12: the analytic function LAG cannot be used inside the aggregate SUM; compute LAG in an earlier step"},
		{"SELECT SUM(*)" + g, "line 1, column 8: SUM cannot take * as its argument; expected a column or another expression"},
		{"SELECT SUM(a, b)" + g, "line 1, column 8: SUM is called with 2 arguments; expected 1 argument"},
		{"SELECT System.WindowStart() FROM s", "line 1, column 8: System.WindowStart() is allowed only in SELECT and HAVING of a query that groups by a window"},
		{"SELECT System.Window().Id FROM s", "line 1, column 8: System.Window().Id is allowed only in SELECT and HAVING of a query that groups by a window"},
		{"SELECT deviceId" + g + " HAVING temp > 1", "line 1, column 71: the column temp is neither in GROUP BY nor inside an aggregate; add it to GROUP BY, or use an aggregate such as MAX"},
		{"SELECT a FROM s GRACE Duration(second, 1)", "line 1, column 23: GRACE requires GROUP BY with a window"},
		{"SELECT a FROM s WINDOW BOUNDS START", "line 1, column 17: WINDOW BOUNDS requires GROUP BY with a window"},
		{"SELECT SUM(a)" + manyAggregates(64) + g, "line 1, column 700: the query has more than 64 aggregates; split it into several queries"},
		// functions
		{"SELECT foo(1) FROM s", "line 1, column 8: unknown function foo; docs/reference/sql-functions.md lists all functions (Azure Machine Learning functions are not supported)"},
		{"SELECT MAXX(v) FROM s GROUP BY TumblingWindow(second, 1)", "line 1, column 8: unknown function MAXX; did you mean MAX?"},
		{"SELECT getarraylenght(v) FROM s", "line 1, column 8: unknown function getarraylenght; did you mean GetArrayLength?"},
		{"SELECT COUNT(*) FROM s GROUP BY TumblingWindw(second, 1)", "line 1, column 33: unknown function TumblingWindw; did you mean TumblingWindow?"},
		{"SELECT TumblingWindow(second, 1) FROM s", "line 1, column 8: the window TumblingWindow is allowed only as an item of GROUP BY"},
		{"SELECT udf.foo(1) FROM s", "line 1, column 8: the function udf.foo is not defined; add its JavaScript file to the pipeline with functions: {foo: foo.js} (Azure Machine Learning and WebAssembly functions are not supported)"},
		{"SELECT ST_DISTANCE(a) FROM s", "line 1, column 8: ST_DISTANCE is called with 1 argument; expected 2 arguments"},
		{"SELECT ABS() FROM s", "line 1, column 8: ABS is called with 0 arguments; expected 1 argument"},
		{"SELECT ROUND(1, 2, 3) FROM s", "line 1, column 8: ROUND is called with 3 arguments; expected 1 to 2 arguments"},
		{"SELECT CONCAT('a') FROM s", "line 1, column 8: CONCAT is called with 1 argument; expected at least 2 arguments"},
		{"SELECT ABS(*) FROM s", "line 1, column 8: * and DISTINCT are allowed only as arguments of COUNT"},
		{"SELECT DATEADD(fortnight, 1, t) FROM s", "line 1, column 16: fortnight is not a date part; expected year, quarter, month, day, hour, minute, second, millisecond, …"},
		{"SELECT DATEADD(day, 1, 'soon') FROM s", "line 1, column 24: 'soon' is not a datetime; expected a datetime such as '2024-05-01T12:00:00Z'"},
		{"SELECT a FROM s HAVING SUM(a) > 1", "line 1, column 24: the aggregate SUM is allowed only in SELECT and HAVING of a query that groups by a window, as in GROUP BY TumblingWindow(minute, 1); for a total of past records, use 'gemello sql'"},
		{"SELECT REGEXMATCH(a, 'x(?=y)') FROM s", "line 1, column 22: REGEXMATCH does not support look-ahead (?=…); expected a pattern in RE2 syntax, or several REGEXMATCH calls joined by AND"},
		{"SELECT REGEXMATCH(a, '(?<!x)y') FROM s", "line 1, column 22: REGEXMATCH does not support look-behind (?<!…); expected a pattern in RE2 syntax, or several REGEXMATCH calls joined by AND"},
		{`SELECT REGEXMATCH(a, '(x)\1') FROM s`, `line 1, column 22: REGEXMATCH does not support the back-reference \1; expected a pattern in RE2 syntax, or several REGEXMATCH calls joined by AND`},
		// columns
		{"SELECT deviceId.x FROM devices", "line 1, column 8: the built-in column deviceId has no fields; to read the payload field of that name, write payload.deviceId"},
		{"SELECT IoTHub.x FROM devices", "line 1, column 8: IoTHub has no field x; expected MessageId, CorrelationId, ConnectionDeviceId, ConnectionDeviceGenerationId, CreationTimeUtc, EnqueuedTime or StreamId"},
		{"SELECT a" + strings.Repeat(".a", 70) + " FROM s", "line 1, column 8: the column is nested more than 64 levels deep"},
		// what comes later
		{"SELECT TOP 5 a FROM s", "line 1, column 12: TOP is not supported in a pipeline; rank the records of a window with CollectTop(n) OVER (ORDER BY …), or query past records with 'gemello sql'"},
		{"SELECT deviceId" + g + " EMIT EARLY EVERY second, 1", "line 1, column 64: not supported yet: EMIT EARLY; for frequent results over a long period, use a HoppingWindow with a short hop"},
	} {
		_, err := Compile(c.text, Options{})
		if err == nil {
			t.Errorf("%s: no error", c.text)
			continue
		}
		if _, ok := errors.AsType[*syntax.Error](err); !ok || err.Error() != c.want {
			t.Errorf("%s:\n got %v\nwant %s", c.text, err, c.want)
		}
	}
}

// manyAggregates continues an expression with n more aggregates.
func manyAggregates(n int) string {
	var b strings.Builder
	for i := range n {
		b.WriteString(" + MAX(x" + decimal(i) + ")")
	}
	return b.String()
}

func TestWindowsInEverySpelling(t *testing.T) {
	const s = windows.Second
	for _, c := range []struct {
		text string
		want windows.Window
	}{
		{"TumblingWindow(second, 10)", windows.Window{Size: 10 * s, Hop: 10 * s}},
		{"Tumbling(ss, 10)", windows.Window{Size: 10 * s, Hop: 10 * s}},
		{"TUMBLING(Duration(s, 10))", windows.Window{Size: 10 * s, Hop: 10 * s}},
		{"Tumbling(hour, 1, 1)", windows.Window{Size: windows.Hour, Hop: windows.Hour}},
		{"Tumbling(Duration(hour, 1), Offset(millisecond, -1))", windows.Window{Size: windows.Hour, Hop: windows.Hour, Offset: windows.Hour - windows.Millisecond}},
		{"HoppingWindow(second, 60, 5)", windows.Window{Size: 60 * s, Hop: 5 * s}},
		{"Hopping(second, 60, 5, 7)", windows.Window{Size: 60 * s, Hop: 5 * s, Offset: 2 * s}},
		{"Hopping(Duration(minute, 1), Hop(second, 5), Offset(second, -1))", windows.Window{Size: 60 * s, Hop: 5 * s, Offset: 4 * s}},
		{"Hopping(minute, 1, Hop(second, 5))", windows.Window{Size: 60 * s, Hop: 5 * s}},
		{"Hopping(Duration(mcs, 3), 7)", windows.Window{Size: 3 * windows.Microsecond, Hop: 7 * windows.Microsecond}},
		{"Hopping(dd, 2, 1)", windows.Window{Size: 2 * windows.Day, Hop: windows.Day}},
		{"Tumbling(mi, 7)", windows.Window{Size: 7 * windows.Minute, Hop: 7 * windows.Minute}},
		{"Tumbling(ms, 7) WINDOW BOUNDS START", windows.Window{Size: 7 * windows.Millisecond, Hop: 7 * windows.Millisecond, StartInclusive: true}},
	} {
		c.want.Origin = windows.Origin
		q := compileOne(t, "SELECT COUNT(*) FROM s GROUP BY deviceId, "+c.text)
		if *q.Window != c.want {
			t.Errorf("%s is %+v, want %+v", c.text, *q.Window, c.want)
		}
		// Between the keys it is the same window.
		text, rest, _ := strings.Cut(c.text, " WINDOW")
		if rest == "" {
			if q := compileOne(t, "SELECT COUNT(*) FROM s GROUP BY "+text+", deviceId"); *q.Window != c.want {
				t.Errorf("%s first is %+v, want %+v", c.text, *q.Window, c.want)
			}
		}
	}
	queries, err := Compile("SELECT COUNT(*) FROM s GROUP BY deviceId, Tumbling(day, 7)", Options{UnixOrigin: true, StartInclusive: true})
	if err != nil {
		t.Fatal(err)
	}
	if w := queries[0].Window; w.Origin != 0 || !w.StartInclusive {
		t.Errorf("options give %+v", *w)
	}
}

func TestEqualArgumentsAndAggregatesAreComputedOnce(t *testing.T) {
	q := compileOne(t, `SELECT deviceId, AVG(s.Temp) AS a, SUM(temp) + avg(temp) AS b, COUNT(*) AS n, COUNT(s) AS m, COUNT(temp) AS k,
		MAX(temp * 2 + 1) AS x, MIN((TEMP*2)+1) AS y FROM s GROUP BY deviceId, Tumbling(second, 1) HAVING SUM(temp) > 1 AND n > 0`)
	if len(q.Args) != 2 || q.Args[0].String() != "s.Temp" || q.Args[1].String() != "temp * 2 + 1" {
		t.Errorf("arguments %v", joinExprs(q.Args))
	}
	var got []string
	for _, a := range q.Aggregates {
		got = append(got, a.Kind.String()+string(rune('0'+a.Arg)))
	}
	if want := "AVG0 SUM0 COUNT(*)0 COUNT0 MAX1 MIN1"; strings.Join(got, " ") != want {
		t.Errorf("aggregates %v, want %s", got, want)
	}
}

func TestOverflowPolicyConcernsSumOnly(t *testing.T) {
	queries, err := Compile("SELECT SUM(a) AS a, MAX(a) AS b FROM s GROUP BY deviceId, Tumbling(second, 1)", Options{Overflow: windows.OverflowSaturate})
	if err != nil {
		t.Fatal(err)
	}
	q := queries[0]
	if q.Aggregates[0].Overflow != windows.OverflowSaturate || q.Aggregates[1].Overflow != windows.OverflowNull {
		t.Errorf("aggregates %+v", q.Aggregates)
	}
}

func TestPlanParts(t *testing.T) {
	q := compileOne(t, `SELECT d.deviceId, site, UPPER(site) AS up, n = COUNT(*) FROM devices AS d TIMESTAMP BY at OVER deviceId
		WHERE temp > 1 GROUP BY deviceId, UPPER(site), d.Site, DEVICEID, Tumbling(second, 10) HAVING n > 2 EMIT FINAL GRACE Duration(hour, 6)`)
	if q.Source != "devices" || !q.FromDevices || q.Into != "output" || !q.EmitFinal || q.Grace != 6*windows.Hour {
		t.Errorf("%+v", q)
	}
	if got := joinExprs(q.Keys); got != "deviceId, UPPER(site), d.Site" {
		t.Errorf("keys %s", got)
	}
	if got := strings.Join(q.Columns, " "); got != "deviceId site up n" {
		t.Errorf("columns %s", got)
	}
	if got := joinExprs(q.Over); got != "deviceId" || q.Where.String() != "temp > 1" || q.Timestamp.String() != "at" {
		t.Errorf("over %s, where %v, timestamp %v", got, q.Where, q.Timestamp)
	}
	if i := compileOne(t, "SELECT 1 FROM s x GROUP BY site, X.DeviceId, Tumbling(day, 8)").PartitionKeyIndex(); i != 1 {
		t.Errorf("partition key at %d", i)
	}
	if q := compileOne(t, "SELECT 1 FROM [a.b-c] GROUP BY deviceId, Tumbling(day, 8)"); q.Source != "a.b-c" || len(q.Warnings) != 0 {
		t.Errorf("source %s, warnings %v", q.Source, q.Warnings)
	}
	queries, err := Compile("SELECT a INTO x FROM s SELECT b INTO y FROM s; SELECT c FROM u", Options{})
	if err != nil || len(queries) != 3 || queries[1].Into != "y" || queries[2].Source != "u" {
		t.Errorf("queries %v, error %v", queries, err)
	}
}

func TestColumnsWithoutAliasAreNamedAfterTheirExpression(t *testing.T) {
	q := compileOne(t, "SELECT a.b.c, deviceId, UPPER(x), 1 + 1, System.Timestamp(), (a.d) FROM s")
	if got := strings.Join(q.Columns, " "); got != "c deviceId upper col4 timestamp d" {
		t.Errorf("columns %s", got)
	}
}

func TestHashIsOfThePlanNotOfTheText(t *testing.T) {
	const text = "SELECT deviceId, COUNT(*) AS n INTO o FROM devices TIMESTAMP BY at WHERE temp > 1.5 GROUP BY deviceId, HoppingWindow(second, 60, 5) HAVING COUNT(*) > 2"
	q := compileOne(t, text)
	// Golden values: state is kept under them across releases.
	if got, want := q.Hash()+" "+q.StateHash(), "4a8cc0c232239e5f16c2bf68bbb5ebc9 0ff333895ec2886f670a704be1cf0dfc"; got != want {
		t.Errorf("hashes %s, want %s; plan\n%s", got, want, q.plan())
	}
	for _, c := range []struct {
		text         string
		plan, states bool // the same as above
	}{
		{"select  deviceId , count( * ) as n into [o] from Devices d timestamp by d.at where (payload.temp) > 1.50 -- x\n group by d.deviceId, hopping(duration(minute,1),hop(s,5)) having (COUNT(*)>2) ;", true, true},
		{strings.Replace(text, "INTO o", "INTO p", 1), false, true},
		{strings.Replace(text, "AS n", "AS m", 1), false, true},
		{strings.Replace(text, "> 2", "> 3", 1), false, true},
		{strings.Replace(text, "60, 5", "60, 10", 1), false, false},
		{strings.Replace(text, "1.5", "1.6", 1), false, false},
		{strings.Replace(text, "COUNT(*) AS n", "COUNT(*) AS n, MAX(temp) AS hi", 1), false, false},
		{text + " GRACE Duration(hour, 1)", false, false},
	} {
		other := compileOne(t, c.text)
		if same := other.Hash() == q.Hash(); same != c.plan {
			t.Errorf("%s: same plan %v, want %v\n%s", c.text, same, c.plan, other.plan())
		}
		if same := other.StateHash() == q.StateHash(); same != c.states {
			t.Errorf("%s: same state %v, want %v\n%s", c.text, same, c.states, other.statePlan())
		}
	}
}

func TestExplain(t *testing.T) {
	q := compileOne(t, "SELECT deviceId, AVG(temp) AS a INTO o FROM devices TIMESTAMP BY at OVER deviceId WHERE temp > 1 GROUP BY deviceId, Hopping(second, 10, 7) HAVING a > 2 GRACE minute, 1")
	lines := strings.Split(q.Explain(), "\n")
	for _, want := range []string{
		"source       devices, partitioned by deviceId",
		"fields       at, deviceId, temp",
		"time         event time from at, one watermark per (deviceId)",
		"filter       temp > 1",
		"stages       1: all records of a group are in the same partition",
		"keys         deviceId",
		"window       hopping 10 seconds every 7 seconds, start exclusive, end inclusive",
		"slices       records are aggregated in alternating slices of 3 seconds and 4 seconds",
		"aggregates   AVG(temp)",
		"retention    state is kept for 70 seconds of event time",
		"emit         one row per group when the window closes, then updated rows for 1 minute",
		"having       a > 2",
		"output       o (deviceId, a)",
	} {
		found := false
		for _, l := range lines {
			found = found || l == want
		}
		if !found {
			t.Errorf("no line %q in\n%s", want, q.Explain())
		}
	}
}

// operatorSeeds have the syntax of joins, analytic functions, the other windows, twins and user functions.
var operatorSeeds = []string{
	"SELECT *, LAG(a.x, 2, 0) OVER (PARTITION BY b.k LIMIT DURATION(hour, 1) WHEN b.y > 0) AS l FROM s a TIMESTAMP BY t LEFT JOIN u b ON a.k = b.k AND ABS(DATEDIFF(second, a, b)) < 5",
	"SELECT k, n FROM s TIMESTAMP BY t MATCH_RECOGNIZE (LIMIT DURATION(hour, 1) PARTITION BY k MEASURES COUNT(A.*) AS n, Classifier() AS c, MAX(udf.f(B.v)) > 1 AS b " +
		"AFTER MATCH SKIP TO NEXT ROW PATTERN (A+ (B{2,} | . [end]?){,3} B*) DEFINE A AS v > PREV(A.v, 2), B AS B.v < AVG(A.v) OR B.up = true) m WHERE b = 1",
	"SELECT System.Window().Id, uda.f(udf.g(s)) FROM s GROUP BY k, Windows(Window('a', Sliding(second, 5)), Window('b', Session(second, 1, 9) OVER (PARTITION BY j)), Window('c', System.Timestamp()))",
	"SELECT $twin.tags.site, r.*, ISNULL(ST_DISTANCE(CreatePoint(a, b), r.p), 0) AS d FROM devices d JOIN r ON d.k = r.k OUTER APPLY GetElements(r.l) e",
	"WITH p AS (SELECT k, COUNT(*) AS n FROM s GROUP BY k, Tumbling(day, 1, 'Europe/Rome') UNION SELECT k, ISFIRST(hour, 1) AS n FROM s PARTITION BY j INTO 2) " +
		"SELECT AnomalyDetection_ChangePoint(n, 80, 20) OVER (LIMIT DURATION(day, 2)) AS c FROM p PARTITION BY PartitionId",
}

func FuzzCompileNeverPanics(f *testing.F) {
	for _, text := range examples(f) {
		f.Add(text)
	}
	for _, text := range operatorSeeds {
		f.Add(text)
	}
	f.Add(hoppingQuery)
	f.Add("SELECT *, CASE a WHEN 1 THEN CAST(b AS bigint) ELSE SUBSTRING(s, 1, -1) + DATENAME(dw, '2024-01-01') END AS x FROM devices WHERE a LIKE '%[a-c]_' AND REGEXMATCH(s, 'x+') = 1")
	f.Add("SELECT ROUND(1e300, -5) + POWER(2, 0.5), REPLICATE('x', 10), DATEDIFF(ns, a, b), 9 / 0, -9223372036854775808 / -1 FROM s")
	f.Add("WITH a AS (SELECT *, b AS c FROM s) SELECT Collect(), CollectTop(2) OVER (ORDER BY a DESC), TopOne(s) OVER (ORDER BY a), STRING_AGG(s, ','), LASTVALUE(b), " +
		"PERCENTILE_CONT(0.5) OVER (ORDER BY a), APPROX_PERCENTILE(a, 1), COUNT(DISTINCT s) FROM a GROUP BY TumblingWindow(second, 1)")
	f.Fuzz(func(t *testing.T, text string) {
		assumed, _ := Compile(text, Options{Assume: true})
		for _, q := range assumed {
			q.Hash()
			q.Explain()
		}
		queries, err := Compile(text, Options{SinglePartition: true})
		if err != nil {
			if _, ok := errors.AsType[*syntax.Error](err); !ok {
				t.Fatalf("%T is no *Error", err)
			}
			return
		}
		for _, q := range queries {
			q.Hash()
			q.Explain()
			q = q.First()
			s := NewScanner(q)
			env := s.Env(0)
			if err := s.Scan([]byte(evalPayload), &Envelope{}); err != nil {
				t.Fatal(err)
			}
			q.Accept(env)
			if q.Timestamp != nil {
				q.EventTime(env)
			}
			key := q.AppendKey(nil, env)
			args := q.AppendArgs(nil, env)
			if q.Window != nil {
				results := make([]windows.Value, len(q.Aggregates))
				for i, a := range q.Aggregates {
					if a.Kind == windows.CountAll {
						continue
					}
					results[i] = args[a.Arg]
					if list := a.Kind == windows.Lowest || a.Kind == windows.Collect; list && !results[i].IsNull() {
						results[i] = windows.ArrayOf([]windows.Value{results[i], results[i]})
					}
				}
				if err := env.SetResult(key, results, 0, windows.Second); err != nil {
					t.Fatal(err)
				}
				q.Keep(env)
			}
			row := q.AppendRow(nil, env)
			q.AppendRowKey(nil, env)
			var back jsontext.Reader
			back.Data = row
			if i := back.Skip(0, -64); i != len(row) {
				t.Fatalf("row %s is not JSON: %v", row, back.Fault)
			}
		}
	})
}

// MIN and MAX order numbers in quotes as numbers unless the query casts to text.
func TestExtremesOfACastToText(t *testing.T) {
	for argument, text := range map[string]bool{
		"v": false, "CAST(v AS float)": false, "CONCAT(v, '')": false,
		"CAST(v AS nvarchar(max))": true, "(TRY_CAST(v AS nvarchar(max)))": true,
	} {
		q := compileOne(t, "SELECT MIN("+argument+"), MAX("+argument+"), COUNT("+argument+") FROM s GROUP BY deviceId, Tumbling(day, 1)")
		for _, a := range q.Aggregates {
			if a.Text != (text && a.Kind != windows.Count) {
				t.Errorf("%v(%s): text is %t", a.Kind, argument, a.Text)
			}
		}
	}
}

// examples are queries of the whole dialect by name.
func examples(t testing.TB) map[string]string {
	t.Helper()
	b, err := os.ReadFile("testdata/examples.sql")
	if err != nil {
		t.Fatal(err)
	}
	m := map[string]string{}
	for _, part := range strings.Split(string(b), "-- Q")[1:] {
		name, _, _ := strings.Cut(part, " ")
		m["Q"+name] = "-- Q" + part
	}
	return m
}
