package sql

import (
	"strings"
	"testing"
)

func TestStepsAreSubstituted(t *testing.T) {
	for _, c := range []struct{ script, same string }{
		{"WITH a AS (SELECT deviceId, temp * 1.8 + 32 AS f FROM devices WHERE temp > 80) SELECT deviceId, MAX(f) AS top INTO o FROM a WHERE f < 400 GROUP BY deviceId, Tumbling(minute, 1)",
			"SELECT deviceId, MAX(temp * 1.8 + 32) AS top INTO o FROM devices WHERE temp > 80 AND temp * 1.8 + 32 < 400 GROUP BY deviceId, Tumbling(minute, 1)"},
		{"WITH a AS (SELECT x.t AS at, x.v FROM s x TIMESTAMP BY x.t), b AS (SELECT at, v + 1 AS w FROM a) SELECT b.w INTO o FROM b WHERE b.at > '2024-01-01'",
			"SELECT v + 1 AS w INTO o FROM s TIMESTAMP BY t WHERE t > '2024-01-01'"},
		{"WITH a AS (SELECT * FROM s WHERE v > 1) SELECT * INTO o FROM a WHERE w.x = 2", "SELECT * INTO o FROM s WHERE v > 1 AND w.x = 2"},
		{"WITH a AS (SELECT *, v + 1 AS v1 FROM s) SELECT *, v1 * 2 AS v2 INTO o FROM a", "SELECT *, v + 1 AS v1, (v + 1) * 2 AS v2 INTO o FROM s"},
		{"WITH a AS (SELECT v, w FROM s) SELECT *, v * 2 AS w INTO o FROM a", "SELECT v, v * 2 AS w INTO o FROM s"},
		{"SELECT x.w + 1 AS z INTO o FROM (SELECT v * 2 AS w FROM s WHERE v > 0) AS x WHERE x.w < 9", "SELECT v * 2 + 1 AS z INTO o FROM s WHERE v > 0 AND v * 2 < 9"},
		{"SELECT w INTO o FROM (SELECT w FROM (SELECT v AS w FROM s)\u200b)", "SELECT v AS w INTO o FROM s"},
		{"WITH a AS (SELECT r AS q FROM s) SELECT q.x.y INTO o FROM a", "SELECT r.x.y AS y INTO o FROM s"},
		{"WITH a AS (SELECT deviceId AS d, AVG(v) AS m FROM s GROUP BY deviceId, Tumbling(second, 5)) SELECT d, m * 2 AS n INTO o FROM a WHERE m > 3",
			"SELECT deviceId AS d, AVG(v) * 2 AS n INTO o FROM s GROUP BY deviceId, Tumbling(second, 5) HAVING AVG(v) > 3"},
		{"WITH a AS (SELECT DATEPART(hour, t) AS hour FROM s) SELECT DATEADD(hour, hour, '2024-01-01') AS x INTO o FROM a",
			"SELECT DATEADD(hour, DATEPART(hour, t), '2024-01-01') AS x INTO o FROM s"},
		{"CREATE TABLE s (v bigint, w nvarchar(max)); SELECT * INTO o FROM s TIMESTAMP BY EventEnqueuedUtcTime", ""},
	} {
		queries, err := Compile(c.script, Options{SinglePartition: true})
		if err != nil || len(queries) != 1 {
			t.Errorf("%s: %d queries, %v", c.script, len(queries), err)
			continue
		}
		if c.same == "" {
			continue
		}
		if want := compileOne(t, c.same); queries[0].Hash() != want.Hash() {
			t.Errorf("%s:\n got %s\nwant %s", c.script, queries[0].plan(), want.plan())
		}
	}
}

func TestUnionsGiveSeveralQueriesWithOneOutput(t *testing.T) {
	queries, err := Compile("WITH a AS (SELECT v FROM s UNION SELECT w AS v FROM r) SELECT v + 1 AS x INTO o FROM a WHERE v > 0; SELECT v INTO p FROM a WHERE v = 1", Options{})
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, q := range queries {
		got = append(got, q.String())
	}
	want := "SELECT v + 1 AS x INTO o FROM s WHERE v > 0\nSELECT w + 1 AS x INTO o FROM r WHERE w > 0\n" +
		"SELECT v AS v INTO p FROM s WHERE v = 1\nSELECT w AS v INTO p FROM r WHERE w = 1"
	if strings.Join(got, "\n") != want {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), want)
	}
}

func TestErrorsOfSteps(t *testing.T) {
	for _, c := range []struct{ script, want string }{
		{"WITH a AS (SELECT v FROM s) SELECT w FROM a", "line 1, column 36: the step a has no column w; expected one of v"},
		{"WITH a AS (SELECT v FROM s), a AS (SELECT v FROM s) SELECT v FROM a", "line 1, column 30: a step named a already exists; expected a different name"},
		{"WITH a AS (SELECT v FROM s) SELECT v FROM a TIMESTAMP BY v", "line 1, column 58: TIMESTAMP BY cannot be applied to the step a; move TIMESTAMP BY into the step, after its source"},
		{"WITH a AS (SELECT v INTO x FROM s) SELECT v FROM a", "line 1, column 26: INTO is not allowed inside the step a; move INTO to the query that reads the step"},
		{"CREATE TABLE s (v bigint); SELECT w FROM s", "line 1, column 35: the table s has no column w; expected one of v"},
		{"WITH a AS (SELECT TOP 5 v, LAG(w, 0) OVER (LIMIT DURATION(hour, 1)) AS l FROM s) SELECT v INTO o FROM a",
			"line 1, column 23: TOP is not supported in a pipeline; rank the records of a window with CollectTop(n) OVER (ORDER BY …), or query past records with 'gemello sql'\nline 1, column 35: the offset of LAG cannot be 0; expected an integer from 1 to 2147483647"},
		{"SELECT LAG(v) OVER (LIMIT DURATION(hour, 1)) + udf.f(v), TOPONE() OVER (ORDER BY v LIMIT DURATION(hour, 1)) INTO a FROM s; SELECT TOP 1 x INTO b FROM s",
			"line 1, column 48: the function udf.f is not defined; add its JavaScript file to the pipeline with functions: {f: f.js} (Azure Machine Learning and WebAssembly functions are not supported)\n" +
				"line 1, column 135: TOP is not supported in a pipeline; rank the records of a window with CollectTop(n) OVER (ORDER BY …), or query past records with 'gemello sql'"},
	} {
		_, err := Compile(c.script, Options{})
		if err == nil || err.Error() != c.want {
			t.Errorf("%s:\n got %v\nwant %s", c.script, err, c.want)
		}
	}
}

func TestWindowsOverWindowsAreAChain(t *testing.T) {
	const minutes = "WITH m AS (SELECT deviceId AS d, site, AVG(v) AS a, COUNT(*) AS n FROM s GROUP BY deviceId, site, Tumbling(minute, 1)) "
	for _, c := range []struct {
		query string
		two   bool
	}{
		{"SELECT d, MAX(a) AS hi INTO o FROM m GROUP BY d, Tumbling(hour, 1)", false},
		{"SELECT site, SUM(n) AS n INTO o FROM m GROUP BY site, System.Timestamp()", true},
		{"SELECT SUM(n) AS n INTO o FROM m GROUP BY Tumbling(hour, 1)", true},
	} {
		queries, err := Compile(minutes+c.query, Options{})
		if err != nil {
			t.Errorf("%s: %v", c.query, err)
			continue
		}
		q := queries[0]
		if q.TwoStages != c.two || q.Input == nil || q.First().Source != "s" || q.Source != "s" {
			t.Errorf("%s: two stages: %t, input %v", c.query, q.TwoStages, q.Input)
		}
	}
	_, err := Compile(minutes+"SELECT MAX(x) INTO o FROM m GROUP BY Tumbling(hour, 1)", Options{})
	if err == nil || err.Error() != "line 1, column 131: the step m has no column x; expected one of d, site, a, n" {
		t.Error(err)
	}
}

func rowsOf(t *testing.T, q *Query, payload string, e Envelope) (rows []string) {
	t.Helper()
	s := NewScanner(q)
	env := s.Env(0)
	if err := s.Scan([]byte(payload), &e); err != nil {
		t.Fatal(err)
	}
	emit := func() error {
		if q.Accept(env) {
			rows = append(rows, string(q.AppendRowKey(nil, env))+" "+string(q.AppendRow(nil, env)))
		}
		return nil
	}
	var err error
	if q.Applies() {
		err = q.EachApplied(env, emit)
	} else {
		err = emit()
	}
	if err != nil || len(env.Errors) > 0 {
		t.Fatal(err, env.Errors)
	}
	return rows
}

func TestApplyGivesARowForEachElement(t *testing.T) {
	const payload = `{"id":7,"a":[{"n":"x","v":1},{"n":"y","v":2}],"b":[true,false],"r":{"p":1,"q":{"z":2}},"none":[]}`
	for _, c := range []struct {
		query string
		want  []string
	}{
		{"SELECT s.id, e.ArrayIndex AS i, e.ArrayValue.v INTO o FROM s CROSS APPLY GetArrayElements(s.a) AS e", []string{`k {"id":7,"i":0,"v":1}`, `k {"id":7,"i":1,"v":2}`}},
		{"SELECT e.ArrayValue.n, f.ArrayValue AS b INTO o FROM s CROSS APPLY GetArrayElements(a) AS e CROSS APPLY GetArrayElements(b) AS f WHERE e.ArrayValue.v = 2",
			[]string{`k {"n":"y","b":true}`, `k {"n":"y","b":false}`}},
		{"SELECT e.PropertyName AS n, e.PropertyValue AS v INTO o FROM s CROSS APPLY GetRecordProperties(r) AS e", []string{`k {"n":"p","v":1}`, `k {"n":"q","v":{"z":2}}`}},
		{"SELECT id, e.ArrayValue AS v INTO o FROM s CROSS APPLY GetArrayElements(none) AS e", nil},
		{"SELECT id, e.ArrayValue AS v INTO o FROM s OUTER APPLY GetArrayElements(none) AS e", []string{`k {"id":7,"v":null}`}},
		{"WITH t AS (SELECT id, e.ArrayValue AS m FROM s CROSS APPLY GetArrayElements(a) AS e) SELECT id, m.n INTO o FROM t WHERE m.v > 1", []string{`k {"id":7,"n":"y"}`}},
		{"WITH t AS (SELECT id, a AS l FROM s) SELECT e.ArrayValue.n INTO o FROM t CROSS APPLY GetArrayElements(t.l) AS e", []string{`k {"n":"x"}`, `k {"n":"y"}`}},
		{"SELECT id INTO o FROM s PARTITION BY id", []string{`7 {"id":7}`}},
	} {
		if got := rowsOf(t, compileOne(t, c.query), payload, Envelope{Key: []byte("k")}); strings.Join(got, "\n") != strings.Join(c.want, "\n") {
			t.Errorf("%s:\n got %q\nwant %q", c.query, got, c.want)
		}
	}
}

// Through a bound input a script reads as it did in Azure.
func TestBoundInputs(t *testing.T) {
	o := Options{Inputs: map[string]string{"iot-in": "devices"}, Outputs: map[string]string{"Out": "alarms"}}
	e := Envelope{DeviceID: "d1", MessageID: "m", Partition: 3, Key: []byte("d1")}
	for _, c := range []struct{ query, want string }{
		{"SELECT deviceId, IoTHub.ConnectionDeviceId AS sender, PartitionId INTO out FROM [iot-in]", `d1 {"deviceId":"mine","sender":"d1","PartitionId":9}`},
		{"SELECT moduleId, payload.v INTO out FROM [iot-in]", `d1 {"moduleId":null,"v":2}`},
	} {
		queries, err := Compile(c.query, o)
		if err != nil {
			t.Fatal(err)
		}
		if q := queries[0]; !q.FromDevices || q.Into != "alarms" {
			t.Errorf("from %s into %s", q.Source, q.Into)
		}
		if got := rowsOf(t, queries[0], `{"deviceId":"mine","partitionid":9,"payload":{"v":2}}`, e); strings.Join(got, "\n") != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.query, got, c.want)
		}
	}
	queries, err := Compile("SELECT * INTO o FROM [iot-in]", o)
	if err != nil {
		t.Fatal(err)
	}
	got := rowsOf(t, queries[0], `{"deviceId":"mine","partitionid":9}`, e)
	for _, want := range []string{`"deviceId":"mine","partitionid":9,`, `"ConnectionDeviceId":"d1"`, `"EventEnqueuedUtcTime":`} {
		if !strings.Contains(got[0], want) || strings.Contains(got[0], "PartitionId") {
			t.Errorf("%s has no %s", got, want)
		}
	}
}

func TestStagesFollowFromTheGroups(t *testing.T) {
	for group, two := range map[string]bool{
		"deviceId": false, "site, deviceId": false, "IoTHub.ConnectionDeviceId": false, "CAST(deviceId AS nvarchar(max))": false,
		"PartitionId": false, "site": true, "payload.deviceId": true, "UPPER(deviceId)": true,
	} {
		queries, err := Compile("SELECT COUNT(*) INTO o FROM devices GROUP BY "+group+", Tumbling(second, 1)", Options{})
		if err != nil {
			t.Fatal(err)
		}
		if queries[0].TwoStages != two {
			t.Errorf("GROUP BY %s: two stages: %t", group, !two)
		}
	}
}
