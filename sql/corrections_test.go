package sql

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// outcome runs payloads of the device d1 through a script of one query and returns its rows,
// with "!" for each dead letter.
func outcome(t *testing.T, script string, payloads ...string) string {
	t.Helper()
	q := compileOne(t, script)
	s := NewScanner(q)
	env, results := s.Env(0), q.NewEnv()
	var op *windows.Operator
	if q.Window != nil {
		op, _ = windows.New(windows.Options{Window: *q.Window, Aggregates: q.Aggregates})
	}
	var out []string
	give := func(env *Env, row []byte) {
		if len(env.Errors) > 0 {
			row, env.Errors = []byte("!"), nil
		}
		if row != nil {
			out = append(out, string(row))
		}
	}
	take := func() error {
		var row []byte
		switch {
		case !q.Accept(env):
		case op == nil:
			row = q.AppendRow(nil, env)
		default:
			key, args := q.AppendKey(nil, env), q.AppendArgs(nil, env)
			if len(env.Errors) == 0 && op.AddFloats(nil, 0, env.Timestamp, key, env.KeyFloats, args).Refused != 0 {
				row = []byte("!")
			}
		}
		give(env, row)
		return nil
	}
	for i, p := range payloads {
		if err := s.Scan([]byte(p), &Envelope{DeviceID: "d1", Enqueued: windows.Tick(1 + i/2), Offset: int64(i)}); err != nil {
			t.Fatal(err)
		}
		if err := q.EachApplied(env, take); errors.Is(err, ErrTooMuch) {
			give(env, nil)
		}
	}
	if op != nil {
		err := op.Fire(windows.MaxTick, func(r *windows.Result) error {
			err := results.Show(r)
			if q.Keep(results) {
				give(results, q.AppendRow(nil, results))
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return strings.Join(out, " ")
}

const byMinute = " Tumbling(minute, 1)"

// The hashes are those that 0.2 gives: pipelines keep their IDs.
func TestCorrections(t *testing.T) {
	for _, c := range correctedScripts {
		if got := outcome(t, c.script, c.payloads...); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.script, got, c.want)
		}
		if got := compileOne(t, c.script).Hash()[:8]; got != c.hash {
			t.Errorf("%s has the hash %s, want %s", c.script, got, c.hash)
		}
	}
}

var correctedScripts = []struct {
	hash, script string
	payloads     []string
	want         string
}{
	// Floats stay floats.
	{"f9ec918e", "SELECT 100 / v AS a FROM s GROUP BY v," + byMinute, []string{`{"v":8}`, `{"v":8.0}`, `{"v":40}`}, `{"a":12.5} {"a":2}`},
	{"f73d47d6", "SELECT 9 / k AS a, 9 / v AS b FROM s GROUP BY k, n, v," + byMinute, []string{`{"k":2,"n":0.5,"v":2.0}`}, `{"a":4,"b":4.5}`},
	{"a7d876d4", "SELECT 9 / GetArrayElement(k, 0) AS a, 9 / GetArrayElement(k, 1) AS b FROM s GROUP BY k," + byMinute, []string{`{"k":[2,2.0]}`}, `{"a":4,"b":4.5}`},
	{"a27352b2", "SELECT TopOne(v) OVER (ORDER BY n DESC) / 2 AS a, LASTVALUE(v) / 2 AS b, GetArrayElement(Collect(), 0).v / 2 AS c FROM s GROUP BY" + byMinute,
		[]string{`{"n":1,"v":7.0}`}, `{"a":3.5,"b":3.5,"c":3.5}`},
	{"5494784c", "SELECT PERCENTILE_DISC(0.5) OVER (ORDER BY v) / 2 AS a, COUNT(DISTINCT v) AS n FROM s GROUP BY" + byMinute, []string{`{"v":7.0}`, `{"v":7}`}, `{"a":3.5,"n":1}`},
	// Times are ordered as times.
	{"f7883353", "SELECT TopOne(state) OVER (ORDER BY t DESC) AS a, TopOne(state) OVER (ORDER BY t) AS b FROM s GROUP BY" + byMinute,
		[]string{`{"t":"2025-06-01T08:00:05Z","state":"open"}`, `{"t":"2025-06-01T08:00:05.5Z","state":"closed"}`}, `{"a":"closed","b":"open"}`},
	{"aa7620fd", "SELECT DATEDIFF(minute, MIN(t), MAX(t)) AS a FROM s GROUP BY" + byMinute, []string{`{"t":"2025-10-26T02:50+02:00"}`, `{"t":"2025-10-26T02:10+01:00"}`}, `{"a":20}`},
	{"cd9c9382", "SELECT (t > '2025-10-26T01:00:00Z') AS a, (t = '2025-10-26T00:50:00Z') AS b, (CAST(t AS nvarchar(max)) > '2025-10-26T01:00:00Z') AS c FROM s",
		[]string{`{"t":"2025-10-26T02:50+02:00"}`}, `{"a":false,"b":true,"c":true}`},
	// REGEXMATCH
	{"68497bc8", "SELECT REGEXMATCH(v, '[0-9]') AS a, REGEXMATCH(v, 'PÜMP') AS b, REGEXMATCH(v, 'p.4') AS c, REGEXMATCH('ab', 'b') AS d FROM s", []string{`{"v":"pümp\n42"}`}, `{"a":6,"b":1,"c":4,"d":2}`},
	// true and false
	{"fd702a01", "SELECT id, IIF(id = 1, TRUE, False) AS a, [true] AS b FROM s WHERE alarm = true OR alarm IS NULL", []string{`{"id":1,"alarm":true,"true":5}`, `{"id":2,"alarm":false}`, `{"id":3}`},
		`{"id":1,"a":true,"b":5} {"id":3,"a":false,"b":null}`},
	{"4b31ff02", "WITH a AS (SELECT *, 0 AS [true] FROM s) SELECT true FROM a", []string{`{}`}, `{"true":true}`},
	// * has the column of APPLY.
	{"a876ea7c", "WITH f AS (SELECT * FROM s CROSS APPLY GetArrayElements(a) AS x) SELECT x.ArrayValue AS v FROM f", []string{`{"a":[7,8]}`}, `{"v":7} {"v":8}`},
	{"bfa917bc", "SELECT * FROM s CROSS APPLY GetArrayElements(a) AS x", []string{`{"a":[7]}`}, `{"a":[7],"x":{"ArrayIndex":0,"ArrayValue":7}}`},
	{"d710e6b6", "WITH f AS (SELECT * FROM s CROSS APPLY GetArrayElements(a) AS x) SELECT TopOne() OVER (ORDER BY a) AS r FROM f GROUP BY" + byMinute, []string{`{"a":[7]}`},
		`{"r":{"a":[7],"x":{"ArrayIndex":0,"ArrayValue":7}}}`},
	// The alias of a source is its record, unless that has a member of the name.
	{"960ed438", "SELECT i AS whole FROM s i", []string{`{"v":1}`, `{"i":2}`}, `{"whole":{"v":1}} {"whole":2}`},
	{"46792fac", "SELECT p.PropertyName AS n FROM s i CROSS APPLY GetRecordProperties(i) AS p", []string{`{"v":1}`}, `{"n":"v"}`},
	{"06eb5aaf", "WITH a AS (SELECT *, 2 AS w FROM s) SELECT b AS whole, GetRecordPropertyValue(b, 'v') AS v FROM a b", []string{`{"v":1}`}, `{"whole":{"v":1,"w":2},"v":1}`},
	{"5480fdb9", "SELECT level AS v FROM level", []string{`{}`}, `{"v":null}`},
	// Numbers in quotes
	{"8cc98227", "SELECT AVG(c) AS a, SUM(c) AS b, MAX(c) AS m, PERCENTILE_CONT(0.5) OVER (ORDER BY c) AS p, COUNT(DISTINCT c) AS n, TopOne(c) OVER (ORDER BY c DESC) AS o FROM s GROUP BY" + byMinute,
		[]string{`{"c":"9.5"}`, `{"c":"10.5"}`}, `{"a":10,"b":20,"m":"10.5","p":10,"n":2,"o":"10.5"}`},
	{"a1f330a5", "SELECT c * 2 AS a, SQRT(c) AS b, -c AS d, c + 1 AS e, c + c AS f, DATEADD(second, c, '1970-01-01') AS g FROM s", []string{`{"c":"16"}`, `{"c":"x"}`},
		`{"a":32,"b":4,"d":-16,"e":17,"f":"1616","g":"1970-01-01T00:00:16.0000000Z"} !`},
	{"dccef6f7", "SELECT JSON_PARSE(b) AS p FROM s", []string{`{"b":"oops"}`, `{"b":5}`}, `{"p":null} {"p":null}`},
	// The leftmost column of a name counts.
	{"3524cc75", "SELECT temp * 10 AS Temp, * FROM s", []string{`{"temp":8}`}, `{"Temp":80}`},
	{"c241279c", "SELECT *, v * 10 AS v FROM s", []string{`{"v":8}`, `{}`}, `{"v":8} {"v":null}`},
	{"cf89c600", "WITH a AS (SELECT *, v * 10 AS v FROM s) SELECT v FROM a", []string{`{"v":8}`}, `{"v":8}`},
	{"0fcef897", "WITH a AS (SELECT v, w FROM s) SELECT *, v * 2 AS w FROM a", []string{`{"v":8,"w":1}`}, `{"v":8,"w":1}`},
	{"6ec9231b", "WITH a AS (SELECT s.p.*, s.q.* FROM s) SELECT x, y FROM a", []string{`{"p":{"x":1},"q":{"x":2,"y":3}}`}, `{"x":1,"y":3}`},
	// The names in the HAVING of a step
	{"010fb9db", "WITH a AS (SELECT temp * 2 AS t FROM s) SELECT MAX(t) AS t FROM a GROUP BY" + byMinute + " HAVING MAX(t) > 3", []string{`{"temp":2}`}, `{"t":4}`},
	{"e38cea38", "WITH a AS (SELECT COUNT(*) AS n FROM s GROUP BY" + byMinute + " HAVING n > 1) SELECT n * 10 AS n FROM a", []string{`{}`}, ``},
	// A text that is too long is an error.
	{"27959594", "SELECT LEN(REPLICATE(v, 2000000)) AS n FROM s", []string{`{"v":"x"}`}, `!`},
}

// What Stream Analytics accepts.
func TestAcceptedSyntax(t *testing.T) {
	for _, c := range []struct {
		script   string
		payloads []string
		want     string
	}{
		{"SELECT id, gps.* FROM s", []string{`{"id":1,"gps":{"lat":47,"ID":8}}`}, `{"id":1,"lat":47}`},
		{"WITH a AS (SELECT TopOne() OVER (ORDER BY v) AS e FROM s GROUP BY" + byMinute + ") SELECT a.e.* FROM a", []string{`{"v":2}`, `{"v":1}`}, `{"v":1}`},
		{"SELECT x.ArrayValue AS v, COUNT(*) AS n FROM s CROSS APPLY GetArrayElements(a) AS x GROUP BY x," + byMinute, []string{`{"a":["p"]}`, `{"a":["p"]}`}, `{"v":"p","n":2}`},
		{"SELECT 9 / gps.lat AS v FROM s GROUP BY gps," + byMinute, []string{`{"gps":{"lat":2.0}}`}, `{"v":4.5}`},
		{"SELECT COUNT() AS n FROM s GROUP BY System.Timestamp()," + byMinute, []string{`{}`, `{}`, `{}`}, `{"n":2} {"n":1}`},
		{"SELECT COUNT(ALL v) AS n, COUNT(all) AS m, SUM(all - 1) AS o FROM s GROUP BY" + byMinute, []string{`{"v":1}`, `{"v":1,"all":5}`}, `{"n":2,"m":1,"o":4}`},
		{"SELECT n * 2 AS m FROM s WHERE n < 3 HAVING m > 2", []string{`{"n":1}`, `{"n":2}`, `{"n":3}`}, `{"m":4}`},
		{"SELECT [a\x00b] AS x, a.b AS y FROM s", []string{`{"a":{"b":1},"a\u0000b":2}`}, `{"x":2,"y":1}`},
		{"SELECT n FROM s WHERE n !> 2 AND n !< 2", []string{`{"n":1}`, `{"n":2}`, `{"n":3}`}, `{"n":2}`},
		{"WITH p AS (SELECT * FROM s PARTITION BY id INTO 2) SELECT id FROM p TIMESTAMP BY t", []string{`{"id":1}`}, `{"id":1}`},
		{"WITH a AS (SELECT v, 2 AS w FROM s) SELECT a AS whole, true AS t FROM a", []string{`{"v":1,"x":0}`}, `{"whole":{"v":1,"w":2},"t":true}`},
		{"SELECT IIF(COUNT(*) > 0, true, false) AS a FROM s GROUP BY" + byMinute, []string{`{}`}, `{"a":true}`},
		{"WITH a AS (SELECT k, COUNT(*) AS n FROM s GROUP BY k," + byMinute + " HAVING n > 1) SELECT k FROM a", []string{`{"k":1}`, `{"k":2}`, `{"k":2}`}, `{"k":2}`},
		{`SELECT REGEXMATCH(v, '\u0042') AS a, REGEXMATCH(v, '(') AS b, REGEXMATCH(v, p) AS c FROM s`, []string{`{"v":"abc","p":"C$"}`, `{"v":"b"}`, `{"v":"b","p":"(?=b)"}`}, `{"a":2,"b":0,"c":3} {"a":1,"b":0,"c":null} !`},
		{"SELECT GetMetadataPropertyValue(s, '[EventHub].[IoTConnectionDeviceId]') AS a, GetMetadataPropertyValue(s, 'EventHub').Offset AS b, GetMetadataPropertyValue(s, '[User]') AS c FROM s", []string{`{}`}, `{"a":"d1","b":"0","c":{}}`},
	} {
		if got := outcome(t, c.script, c.payloads...); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.script, got, c.want)
		}
	}
}

func TestQueriesWithOneHashCanDifferInMeaning(t *testing.T) {
	literal, member := compileOne(t, "SELECT a FROM s WHERE a = true"), compileOne(t, "SELECT a FROM s WHERE a = [true]")
	if literal.Hash() != member.Hash() || literal.Meaning() == member.Meaning() {
		t.Errorf("hashes %s and %s, meanings %s and %s", literal.Hash(), member.Hash(), literal.Meaning(), member.Meaning())
	}
	if same := compileOne(t, "WITH b AS (SELECT * FROM s AS x WHERE x.a = true) SELECT a FROM b"); same.Meaning() != literal.Meaning() {
		t.Error("a step changes the meaning")
	}
}

func TestWarnings(t *testing.T) {
	for script, want := range map[string]string{
		"SELECT a FROM s WHERE REGEXMATCH(a, 'x') = 1":                                      "line 1, column 23: REGEXMATCH(…) = 1",
		"SELECT a FROM s WHERE 1 <> regexmatch(a, 'x')":                                     "line 1, column 28: REGEXMATCH(…) = 1",
		"SELECT CASE REGEXMATCH(a, 'x') WHEN 1 THEN 2 END FROM s":                           "line 1, column 13: REGEXMATCH(…) = 1",
		"WITH m AS (SELECT REGEXMATCH(a, 'x') AS hit FROM s) SELECT 1 FROM m WHERE hit = 1": "line 1, column 19: REGEXMATCH(…) = 1",
		"SELECT REGEXMATCH(a, '[x') FROM s":                                                 "line 1, column 22: the pattern of REGEXMATCH is malformed",
		"SELECT *, v * 10 AS v FROM s":                                                      "line 1, column 11: the column v of * comes first",
		"SELECT r.a FROM s r GROUP BY r, Tumbling(day, 1)":                                  "line 1, column 30: in GROUP BY, r means the column",
		"SELECT a FROM s PARTITION BY b GROUP BY a, Tumbling(day, 1)":                       "line 1, column 30: the PARTITION BY key b is not in GROUP BY",
		"WITH p AS (SELECT a FROM s) SELECT a FROM p PARTITION BY b":                        "line 1, column 58: the step p has no column b",
		"SELECT a FROM s WHERE REGEXMATCH(a, 'x') > 0":                                      "",
		"SELECT v * 10 AS v, * FROM s":                                                      "",
	} {
		got := compileOne(t, script).Warnings
		if want == "" && len(got) > 0 || want != "" && !slices.ContainsFunc(got, func(w syntax.Warning) bool { return strings.HasPrefix(w.String(), want) }) {
			t.Errorf("%s: warnings %q, want %q", script, got, want)
		}
	}
}
