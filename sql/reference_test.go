package sql

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// joinRig runs the queries of a script without windows over payloads, with reference data.
type joinRig struct {
	queries []*Query
	scanner *Scanner
	tables  Tables
}

func newJoinRig(t testing.TB, script string, tables map[string]string) *joinRig {
	t.Helper()
	r := &joinRig{}
	var o Options
	for name, rows := range tables {
		o.References = append(o.References, name)
		r.set(t, name, rows)
	}
	var err error
	if r.queries, err = Compile(script, o); err != nil {
		t.Fatalf("%s: %v", script, err)
	}
	r.scanner = NewScanner(r.queries...)
	return r
}

func (r *joinRig) set(t testing.TB, name, rows string) {
	table, err := NewTable(rows)
	if err != nil {
		t.Fatal(err)
	}
	r.tables.Set(name, table)
}

// rows returns the rows of some payloads, and the reasons of errors after an exclamation mark.
func (r *joinRig) rows(t testing.TB, payloads ...string) string {
	t.Helper()
	var out []string
	for _, payload := range payloads {
		var envelope Envelope
		if err := r.scanner.Read([]byte(payload), &envelope); err != nil {
			t.Fatal(err)
		}
		for i, q := range r.queries {
			env := r.scanner.Env(i)
			env.Tables = &r.tables
			env.Reset(&envelope)
			err := q.EachApplied(env, func() error {
				if q.Accept(env) {
					out = append(out, string(q.AppendRow(nil, env)))
				}
				return nil
			})
			if err != nil && !errors.Is(err, ErrTooMuch) {
				t.Fatal(err)
			}
			for _, e := range env.Errors {
				out = append(out, "!"+e.Reason)
			}
		}
	}
	return strings.Join(out, " ")
}

func TestReferenceJoins(t *testing.T) {
	tables := map[string]string{
		"Sites": `{"id":"a","site":"x","max":5}` + "\n" + `{"id":"b","site":"y","max":1}` + "\n" + `{"id":"a","site":"z","max":9}` + "\n" + `{"id":null,"site":"n"}` + "\n",
		"towns": `{"site":"x","town":"Rome","tags":["p","q"]}` + "\n",
	}
	payloads := []string{`{"d":"a","v":7}`, `{"d":"c","v":1}`, `{"v":2}`}
	for _, c := range [][2]string{
		{"SELECT s.v, r.site FROM s JOIN sites r ON s.d = r.id", `{"v":7,"site":"x"} {"v":7,"site":"z"}`},
		{"SELECT s.v, r.SITE FROM s LEFT JOIN sites r ON r.id = s.d AND s.v > r.max", `{"v":7,"SITE":"x"} {"v":1,"SITE":null} {"v":2,"SITE":null}`},
		{"SELECT v FROM s LEFT OUTER JOIN sites r ON s.d = r.id WHERE r.id IS NULL", `{"v":1} {"v":2}`},
		{"SELECT v, site FROM s JOIN sites ON d = id WHERE max > v", `{"v":7,"site":"z"}`},
		{"SELECT sites.* FROM s JOIN sites ON s.d = sites.id AND sites.max = '5'", `{"id":"a","site":"x","max":5}`},
		{"SELECT * FROM s JOIN sites r ON s.d = r.id AND r.max < 6", `{"d":"a","v":7,"id":"a","site":"x","max":5}`},
		{"SELECT r AS whole FROM s JOIN sites r ON s.v = r.max", `{"whole":{"id":"b","site":"y","max":1}}`},
		{"SELECT v, r.site FROM s JOIN sites r ON s.v BETWEEN r.max - 1 AND r.max + 1", `{"v":1,"site":"y"} {"v":2,"site":"y"}`},
		{"SELECT v, town FROM s CROSS JOIN towns WHERE v < 2", `{"v":1,"town":"Rome"}`},
		{"SELECT r.site FROM s JOIN sites r ON UPPER(s.d) = UPPER(r.id) AND s.v + 2 = r.max", `{"site":"z"}`},
		{"SELECT r.site, t.town FROM s JOIN sites r ON s.d = r.id LEFT JOIN towns t ON t.site = r.site", `{"site":"x","town":"Rome"} {"site":"z","town":null}`},
		{"SELECT e.ArrayValue AS tag FROM s JOIN towns t ON s.v = 7 CROSS APPLY GetArrayElements(t.tags) e", `{"tag":"p"} {"tag":"q"}`},
		{"WITH j AS (SELECT * FROM s JOIN sites r ON s.d = r.id) SELECT v, site FROM j WHERE max = 9", `{"v":7,"site":"z"}`},
		{"WITH m AS (SELECT d AS id, v FROM s) SELECT id, site FROM m JOIN sites r ON m.id = id AND max = 5", `{"id":"a","site":"x"}`},
		// Steps over reference data.
		{"WITH r AS (SELECT id AS k, max * 2 AS most, 1 AS known FROM sites WHERE site <> 'z') SELECT most, known FROM s LEFT JOIN r ON d = k WHERE d IS NOT NULL",
			`{"most":10,"known":1} {"most":null,"known":null}`},
		{"SELECT r.site FROM s JOIN (SELECT * FROM sites x WHERE x.max = 9) r ON s.d = r.id", `{"site":"z"}`},
		{"WITH a AS (SELECT * FROM sites), b AS (SELECT a.id, t.town FROM a JOIN towns t ON a.site = t.site) SELECT b.town FROM s JOIN b ON b.id = s.d", `{"town":"Rome"}`},
		{"WITH u AS (SELECT id, site FROM sites WHERE max = 5 UNION SELECT 'c' AS id, town AS site FROM towns) SELECT u.site FROM s JOIN u ON u.id = s.d", `{"site":"x"} {"site":"Rome"}`},
		{"WITH e AS (SELECT x.ArrayIndex + 1 AS n, x.ArrayValue AS tag FROM towns CROSS APPLY GetArrayElements(tags) x) SELECT tag FROM s JOIN e ON v = n", `{"tag":"p"} {"tag":"q"}`},
		{"CREATE TABLE sites (id nvarchar(max), max nvarchar(max)); SELECT r.max FROM s JOIN sites r ON s.d = r.id", `{"max":"5"} {"max":"9"}`},
		// The WHERE of a step comes before the join.
		{"WITH n AS (SELECT * FROM s WHERE v = 2) SELECT v FROM n JOIN sites r ON CAST(n.d AS bigint) = r.max", ""},
		{"WITH n AS (SELECT * FROM s WHERE v = 1) SELECT v FROM n LEFT JOIN sites r ON CAST(n.d AS bigint) = r.max", "!cannot cast this nvarchar(max) value to bigint; use TRY_CAST to get NULL instead"},
	} {
		if got := newJoinRig(t, c[0], tables).rows(t, payloads...); got != c[1] {
			t.Errorf("%s:\n got %s\nwant %s", c[0], got, c[1])
		}
	}
}

// An index must give what trying every row gives: equal numbers join, NULL and other types do not.
func TestTheIndexOfReferenceDataAgreesWithNestedLoops(t *testing.T) {
	keys := []string{"1", "1.0", `"1"`, "2", "2.5", `"a"`, `"A"`, `"a\u0000"`, "true", "null", "[1]", `""`, `"a key that is too long for a slot"`, `"a key that is too long for a slot, too"`}
	equal := func(a, b string) bool {
		return strings.TrimSuffix(a, ".0") == strings.TrimSuffix(b, ".0") && a != "null" && a != "[1]"
	}
	for seed := range uint64(20) {
		rnd := rand.New(rand.NewPCG(seed, 0))
		pick := func() string { return keys[rnd.IntN(len(keys))] }
		two := seed%2 == 1
		on := "s.a = r.a"
		if two {
			on += " AND r.b = s.b"
		}
		rig := newJoinRig(t, "SELECT r.n FROM s LEFT JOIN r ON "+on, map[string]string{"r": ""})
		for range 2 { // versions
			var table [][2]string
			var text strings.Builder
			for n := range 60 {
				table = append(table, [2]string{pick(), pick()})
				fmt.Fprintf(&text, `{"n":%d,"a":%s,"b":%s}`+"\n", n, table[n][0], table[n][1])
			}
			rig.set(t, "r", text.String())
			for range 30 {
				a, b := pick(), pick()
				var want []string
				for n, row := range table {
					if equal(a, row[0]) && (!two || equal(b, row[1])) {
						want = append(want, fmt.Sprintf(`{"n":%d}`, n))
					}
				}
				if want == nil {
					want = []string{`{"n":null}`}
				}
				if got := rig.rows(t, fmt.Sprintf(`{"a":%s,"b":%s}`, a, b)); got != strings.Join(want, " ") {
					t.Fatalf("seed %d, keys %s and %s: %s, want %s", seed, a, b, got, want)
				}
			}
		}
	}
}

func TestAJoinWithoutItsTableGivesNoRows(t *testing.T) {
	rig := newJoinRig(t, "SELECT s.a FROM s LEFT JOIN r ON s.a = r.a", map[string]string{"r": ""})
	if rig.tables.Set("r", nil); rig.rows(t, `{"a":1}`) != "" {
		t.Error("a replay would put the record into windows that it never was in")
	}
}

func TestALookupOfReferenceDataAllocatesNothing(t *testing.T) {
	for _, on := range []string{"s.a = r.a", "s.a = r.a AND s.b = r.b AND r.n > 0"} {
		rig := newJoinRig(t, "SELECT r.n FROM s JOIN r ON "+on, map[string]string{"r": `{"a":"x","b":2,"n":1}` + "\n"})
		rig.rows(t, `{"a":"x","b":2}`)
		env, rows := rig.scanner.Env(0), 0
		if n := testing.AllocsPerRun(10, func() { _ = rig.queries[0].EachApplied(env, func() error { rows++; return nil }) }); n != 0 || rows != 11 {
			t.Errorf("%s: %v allocations, %d rows", on, n, rows)
		}
	}
}

func TestReferenceJoinsAreBounded(t *testing.T) {
	tables := map[string]string{"r": strings.Repeat(`{"a":1}`+"\n", 400), "few": strings.Repeat(`{"a":1}`+"\n", 80)}
	// Each row is charged for the whole condition, but evaluates only the first comparison. So the
	// step soon exceeds its limit of work, although no single row of x exceeds the limit of a record.
	costly := "z.a > y.a AND COALESCE(z.a" + strings.Repeat(", y.a + z.a", 600) + ") > 0"
	for _, c := range [][2]string{
		{"SELECT s.a FROM s JOIN r x ON s.a = x.a JOIN r y ON s.a = y.a WHERE s.a = 2", "!one record produces more than 100000 rows"},
		{"WITH big AS (SELECT x.a FROM few x CROSS JOIN few y JOIN few z ON " + costly + ") SELECT s.a FROM s JOIN big ON s.a = big.a", "!the step makes too many rows"},
	} {
		if got := newJoinRig(t, c[0], tables).rows(t, `{"a":1}`); !strings.HasPrefix(got, c[1]) {
			t.Errorf("%.100s: %.100s", c[0], got)
		}
	}
	// The rows of a join without a condition count toward the same limits.
	rig := newJoinRig(t, "SELECT s.a FROM s CROSS JOIN few x CROSS JOIN few y WHERE y.a > x.a", tables)
	rig.rows(t, `{"a":1}`)
	if work := rig.scanner.Env(0).work; work < 80*80*elementWork {
		t.Errorf("a cross join was charged only %d", work)
	}
}

func TestMistakesWithReferenceData(t *testing.T) {
	for _, c := range [][2]string{
		{"SELECT * FROM r", "line 1, column 15: r is reference data, which can only be on the right side of a JOIN"},
		{"SELECT s.a FROM s JOIN r TIMESTAMP BY t ON s.a = r.a", "line 1, column 39: the reference data r has no time; remove its TIMESTAMP BY"},
		{"SELECT s.a FROM s JOIN r ON DATEDIFF(second, s, r) BETWEEN 0 AND 1", "line 1, column 29: the reference data r has no time"},
		{"SELECT s.a FROM s JOIN r s ON 1 = 1", "line 1, column 24: the name s is used twice"},
		{"SELECT s.a FROM s RIGHT JOIN r ON s.a = r.a", "RIGHT JOIN is not supported"},
		{"SELECT s.a FROM s JOIN r ON s.a = nope(r.a)", "line 1, column 35: unknown function nope"},
		{"WITH x AS (SELECT a, System.Timestamp() AS t FROM r) SELECT s.a FROM s JOIN x ON s.a = x.a", "System.Timestamp cannot be used in a step that reads only reference data"},
		{"SELECT s.a FROM s JOIN other o ON s.a = o.a", "references"},
	} {
		if _, err := Compile(c[0], Options{References: []string{"r"}}); err == nil || !strings.Contains(err.Error(), c[1]) {
			t.Errorf("%s: %v\nwant %s", c[0], err, c[1])
		}
	}
}

func TestABareScriptIsAssumedToJoinReferenceData(t *testing.T) {
	for script, want := range map[string][]string{
		"SELECT s.a FROM s JOIN Limits l ON s.a = l.a":                                                  {"limits"},
		"WITH x AS (SELECT a FROM r WHERE b = 1) SELECT s.a FROM s JOIN x ON s.a = x.a":                 {"r"},
		"WITH r AS (SELECT a FROM r) SELECT s.a FROM s JOIN r ON s.a = r.a":                             {"r"},
		"SELECT s.a FROM s JOIN r ON DATEDIFF(day, r.since, s.t) > 0":                                   {"r"},
		"SELECT s.a, r.b FROM s JOIN u ON DATEDIFF(second, s, u) BETWEEN 0 AND 1 JOIN r ON r.a = u.a":   {"r"},
		"SELECT a.x FROM s a JOIN s b ON a.x = b.x":                                                     nil,
		"SELECT s.x FROM s JOIN u TIMESTAMP BY t ON s.x = u.x":                                          nil,
		"WITH w AS (SELECT x FROM u GROUP BY x, Tumbling(second, 1)) SELECT s.x FROM s JOIN w ON 1 = 1": nil,
	} {
		queries, err := Compile(script, Options{Assume: true})
		switch {
		case (err != nil) != (want == nil) || !slices.Equal(JoinedReferences(queries), want):
			t.Errorf("%s: %v, %v", script, JoinedReferences(queries), err)
		case err == nil && !strings.Contains(fmt.Sprint(queries[0].Warnings), "is reference data, because its join has no DATEDIFF"):
			t.Errorf("%s: warnings %v", script, queries[0].Warnings)
		}
	}
}

func TestTheJoinWithReferenceDataKeepsThePartitionKey(t *testing.T) {
	queries, err := Compile("SELECT deviceId, MAX(max) AS m FROM devices JOIN r ON deviceId = id GROUP BY deviceId, Tumbling(second, 1)", Options{References: []string{"r"}})
	if err != nil || queries[0].TwoStages || !strings.Contains(queries[0].Explain(), "index on") {
		t.Fatal(err, queries[0].Explain())
	}
}

func TestGeospatialFunctions(t *testing.T) {
	const square = "'POLYGON ((0 0, 10 0, 10 10, 0 10, 0 0))'"
	for _, c := range [][2]string{
		{"CreatePoint(lat, lon)", `{"type":"Point","coordinates":[2.5,1]}`},
		{"CreatePoint(lat, missing)", "null"},
		{"CreateLineString(CreatePoint(0, 1), g)", `{"type":"LineString","coordinates":[[1,0],[3,4]]}`},
		{"CreatePolygon(CreatePoint(0, 0), CreatePoint(0, 1), g)", `{"type":"Polygon","coordinates":[[[0,0],[1,0],[3,4],[0,0]]]}`},
		{"ROUND(ST_DISTANCE(CreatePoint(0, 0), CreatePoint(lat, 0)), 1)", "111195.1"},
		{"ST_WITHIN(g, " + square + ")", "1"},
		{"st_within(CreatePoint(lat, -lon), " + square + ")", "0"},
		{`ST_INTERSECTS(g, '{"type":"LineString","coordinates":[[3,0],[3,9]]}')`, "1"},
		{"ST_OVERLAPS('POLYGON((5 5, 15 5, 15 15, 5 5))', " + square + ")", "1"},
		{"ST_WITHIN(missing, " + square + ")", "null"},
		{"ST_WITHIN(lat, " + square + ")", "null} !expected a GeoJSON geometry"},
		{"CreatePoint(91, lon)", "null} !latitude 91 and longitude 2.5 are not on the earth"},
		{"ISNULL(missing, lat) + ISNULL(lat, 5)", "2"},
	} {
		got := newJoinRig(t, "SELECT "+c[0]+" AS x FROM s", nil).rows(t, `{"lat":1,"lon":"2.5","g":{"type":"Point","coordinates":[3,4]}}`)
		if want := `{"x":` + c[1]; got != want+"}" && !(strings.Contains(want, "!") && strings.HasPrefix(got, want)) {
			t.Errorf("%s: %s", c[0], got)
		}
	}
}

func TestTheSpatialIndexAgreesWithTryingEveryRow(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 2))
	fences := `{"n":-1}` + "\n"
	for n := range 200 {
		x, y := rnd.IntN(40), rnd.IntN(40)
		fences += fmt.Sprintf(`{"n":%d,"shape":"POLYGON((%d %d,%d %[3]d,%[2]d %[5]d))"}`+"\n", n, x, y, x+1+rnd.IntN(9), y+1+rnd.IntN(9))
	}
	const join = "SELECT f.n FROM s LEFT JOIN f ON ST_WITHIN(CreatePoint(s.y, s.x), f.shape) "
	indexed, tried := newJoinRig(t, join+"= 1", map[string]string{"f": fences}), newJoinRig(t, join+"+ 1 = 2", map[string]string{"f": fences})
	if !strings.Contains(indexed.queries[0].Explain(), "spatial index") || strings.Contains(tried.queries[0].Explain(), "spatial index") {
		t.Fatal(indexed.queries[0].Explain(), tried.queries[0].Explain())
	}
	matches := 0
	for range 200 {
		payload := fmt.Sprintf(`{"x":%d,"y":%d}`, rnd.IntN(50), rnd.IntN(50))
		got, want := indexed.rows(t, payload), tried.rows(t, payload)
		if matches += strings.Count(got, " "); got != want {
			t.Fatalf("%s: %s, want %s", payload, got, want)
		}
	}
	if matches == 0 {
		t.Error("no point was in several fences")
	}
}

func TestWarningsAboutReferenceData(t *testing.T) {
	const script = "SELECT site, temp FROM devices d JOIN r ON d.deviceId = r.id AND d.kind = r.kind"
	for rows, want := range map[string]string{
		`{"id":"7","Kind":1}`: "[]",
		`{"id":7,"kind":1}`:   "the column id of the reference data r has the type bigint and deviceId has the type nvarchar(max)",
		`{"id":"7"}`:          "line 1, column 75: the reference data r has no column kind",
	} {
		rig := newJoinRig(t, script, map[string]string{"r": rows + "\n"})
		if got := fmt.Sprint(KeyWarnings(rig.queries, rig.tables.get)); !strings.Contains(got, want) {
			t.Errorf("%s: %s", rows, got)
		}
		if refs := FieldReferences(script, rig.queries); len(refs) != 1 || refs[0].Fields[0].Path[0] != "kind" {
			t.Errorf("payloads are expected to have %v", refs)
		}
		if text := rig.queries[0].String(); !strings.Contains(text, "COALESCE(site, r.site)") {
			t.Error(text)
		}
	}
}
