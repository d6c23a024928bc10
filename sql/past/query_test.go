package past

import (
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

func readings() []history.Row {
	return []history.Row{
		message("b", 1, `{"t":20,"site":"x","at":"2020-01-01T00:00:50Z","codes":[1,2]}`),
		message("a", 2, `{"t":31,"site":"y","at":"2030-01-01T00:00:00Z"}`),
		message("c", 3, `{"site":"x","at":"2020-01-01T00:00:10Z"}`),
		message("a", 61, `{"t":24,"site":"y","at":"2020-01-01T00:00:20Z","codes":[3]}`),
		message("b", 62, `{"t":22.5,"site":"x","at":"2020-01-01T00:01:30Z"}`),
	}
}

// Sort keys are compiled as further columns, so they must not show wherever * is expanded.
func TestOrderByDoesNotChangeTheColumnsOfStar(t *testing.T) {
	sites, err := sql.NewTable(`{"id":"x","name":"Hall"}` + "\n")
	if err != nil {
		t.Fatal(err)
	}
	for _, query := range []string{
		"SELECT * FROM devices d",
		"SELECT * FROM devices d OUTER APPLY GetArrayElements(codes) AS c",
		"SELECT * FROM devices d LEFT JOIN sites s ON d.site = s.id",
		"SELECT * FROM devices d JOIN devices e ON d.site = e.site AND DATEDIFF(second, d, e) BETWEEN 0 AND 99",
		"SELECT *, LAG(t) OVER (LIMIT DURATION(hour, 1)) FROM devices d",
		"SELECT * FROM (SELECT *, 1 AS one FROM devices) d",
		"SELECT * FROM (SELECT site, MAX(t) AS t FROM devices GROUP BY site) d",
		"SELECT * FROM (SELECT Collect(site) AS sites, MAX(t) AS t FROM devices GROUP BY site) d CROSS APPLY GetArrayElements(d.sites) AS c",
	} {
		var rows [2][]string
		for i, text := range []string{query, query + " ORDER BY d.t DESC"} {
			q, err := Compile(text, CompileOptions{References: map[string]*sql.Table{"sites": sites}})
			if err != nil {
				t.Fatalf("%s: %v", text, err)
			}
			rows[i] = runCompiled(t.Context(), q, Options{Reader: readerOf(readings(), 2)}).rows
		}
		if len(rows[1]) == 0 || !strings.Contains(rows[1][0], `"t":31`) || !slices.Equal(slices.Sorted(slices.Values(rows[0])), slices.Sorted(slices.Values(rows[1]))) {
			t.Errorf("%s:\n%v\n%v", query, rows[0], rows[1])
		}
	}
}

func TestOrderOfMixedTypes(t *testing.T) {
	ascending := []string{`false`, `true`, `-1.5`, `9`, `"10"`, `11`, `"2026-01-01T03:00:00+02:00"`, `"2026-01-01T02:00:00Z"`, `""`, `"a"`, `"a\u0000"`, `"b"`, `{"a":1}`, `[1]`, `[1,2]`}
	var rows []history.Row
	var want []string
	for i, v := range ascending {
		rows, want = append(rows, message("d", int64(i*7%len(ascending)), `{"v":`+v+`}`)), append(want, `{"v":`+v+`}`)
	}
	for _, direction := range []string{"ASC", "DESC"} {
		if got := runQuery(t, "SELECT v FROM devices ORDER BY v "+direction, Options{Reader: readerOf(rows, 4)}); !slices.Equal(got.rows, want) {
			t.Errorf("%s: %s, %v", direction, got.text(), got.err)
		}
		for _, tier := range [][]string{want[:6], want[6:8], want[8:12], want[13:]} { // the types keep their order
			slices.Reverse(tier)
		}
	}
	ids := []history.Row{message("9", 1, `{}`), message("1e1", 2, `{}`), message("10", 3, `{}`)}
	if got := runQuery(t, "SELECT deviceId AS d FROM devices GROUP BY deviceId ORDER BY d", Options{Reader: readerOf(ids, 4)}); got.text() != `{"d":"10"} {"d":"1e1"} {"d":"9"}` {
		t.Errorf("device IDs are not sorted as text: %s", got.text())
	}
}

func TestCompileDescribesTheQuery(t *testing.T) {
	for _, c := range []struct{ query, sources, columns, flags string }{
		{"SELECT a, b + 1 AS c FROM Devices ORDER BY d", "devices", "a c", ""},
		{"SELECT a, * FROM t", "t", "a", "star pipeline"},
		{"SELECT $twin.tags.site, COUNT(*) FROM devices GROUP BY $twin.tags.site", "devices", "site count", "twin"},
		{"WITH unused AS (SELECT a FROM secret) SELECT COUNT(*) FROM t GROUP BY TumblingWindow(hour, 1)", "t", "count", "windowed pipeline"},
		{"SELECT MAX(k) FROM (SELECT k FROM t GROUP BY k, TumblingWindow(hour, 1))", "t", "max", "windowed"},
		{"SELECT a FROM t UNION SELECT a, b FROM u UNION SELECT a FROM t", "t u", "a b", "pipeline"},
		{"SELECT t.a FROM t JOIN u ON DATEDIFF(second, t, u) BETWEEN 0 AND 1 LIMIT 1", "t u", "a", ""},
	} {
		q, err := Compile(c.query, CompileOptions{})
		if err != nil {
			t.Fatalf("%s: %v", c.query, err)
		}
		var flags []string
		for i, set := range []bool{q.Star, q.ReadsTwin, q.Windowed, q.IsPipeline} {
			if set {
				flags = append(flags, []string{"star", "twin", "windowed", "pipeline"}[i])
			}
		}
		if strings.Join(q.Sources, " ") != c.sources || strings.Join(q.Columns, " ") != c.columns || strings.Join(flags, " ") != c.flags {
			t.Errorf("%s: sources %v, columns %v, flags %v", c.query, q.Sources, q.Columns, flags)
		}
	}
}

func TestOnlyTheNeededDevicesAreRead(t *testing.T) {
	const (
		lag  = "LAG(t) OVER (PARTITION BY deviceId LIMIT DURATION(hour, 1))"
		join = "SELECT a.t FROM devices a LEFT JOIN devices b ON DATEDIFF(second, a, b) BETWEEN 1 AND 99 AND "
	)
	for query, want := range map[string]string{
		"SELECT t FROM devices WHERE deviceId = 'a'":                                                                                         "a",
		"SELECT t FROM devices d WHERE t > 1 AND ('b' = d.DEVICEID OR IoTHub.ConnectionDeviceId IN ('a', 'b'))":                              "a b",
		"SELECT t FROM devices WHERE deviceId IN ('a', 'b') AND deviceId IN ('b', 'c')":                                                      "b",
		"SELECT t FROM devices WHERE deviceId = 'a' AND t > 1 OR deviceId = 'c'":                                                             "a c",
		"SELECT t FROM (SELECT deviceId AS id, t FROM devices) WHERE id = 'a'":                                                               "a",
		"SELECT t FROM (SELECT * FROM devices) WHERE deviceId = 'a'":                                                                         "a",
		"SELECT COUNT(*) FROM devices GROUP BY deviceId HAVING deviceId = 'a'":                                                               "a",
		"SELECT MAX(n) FROM (SELECT deviceId, COUNT(*) AS n FROM devices GROUP BY deviceId, TumblingWindow(minute, 1)) WHERE deviceId = 'a'": "a",
		"SELECT " + lag + " FROM devices WHERE deviceId = 'a'":                                                                               "a",
		"SELECT COUNT(*) FROM devices WHERE deviceId = 'a' GROUP BY SessionWindow(minute, 1, 5)":                                             "a",
		"SELECT t FROM devices WHERE deviceId = 'a' UNION SELECT t FROM devices WHERE deviceId = 'b'":                                        "a b",
		join + "a.deviceId = b.deviceId WHERE a.deviceId = 'a'":                                                                              "a",
		join + "a.deviceId = b.deviceId AND b.deviceId = 'a'":                                                                                "all",
		join + "a.site = b.site WHERE a.deviceId = 'a'":                                                                                      "all",
		"SELECT t FROM devices WHERE deviceId = 'a' UNION SELECT t FROM devices":                                                             "all",
		"SELECT LAG(t) OVER (LIMIT DURATION(hour, 1)) FROM devices WHERE deviceId = 'a'":                                                     "all",
		"SELECT t FROM devices WHERE deviceId = 'a' OR t > 1":                                                                                "all",
		"SELECT t FROM devices WHERE NOT deviceId = 'a'":                                                                                     "all",
		"SELECT t FROM devices WHERE deviceId NOT IN ('a')":                                                                                  "all",
		"SELECT t FROM devices WHERE deviceId IN ('a', 7)":                                                                                   "all",
		"SELECT t FROM devices WHERE deviceId = '2026-01-01T00:00:00Z'":                                                                      "all",
		"SELECT t FROM devices WHERE payload.deviceId = 'a'":                                                                                 "all",
		"SELECT t FROM (SELECT site AS deviceId, t FROM devices) WHERE deviceId = 'a'":                                                       "all",
		"SELECT t FROM topic WHERE deviceId = 'a'":                                                                                           "all",
		"SELECT COUNT(*) FROM devices GROUP BY deviceId, site, SessionWindow(minute, 1, 5) OVER (PARTITION BY site) HAVING deviceId = 'a'":   "all",
	} {
		q, err := Compile(query, CompileOptions{})
		if err != nil {
			t.Fatalf("%s: %v", query, err)
		}
		got := "all"
		if keys := q.filter(q.Sources[0], windows.SpanOfMillis(0, 1), false).Keys; keys != nil {
			got = strings.Join(keys, " ")
		}
		if got != want {
			t.Errorf("%s reads %q, want %q", query, got, want)
		}
	}
}

func TestOnlyTheNeededColumnsAreRead(t *testing.T) {
	const position = history.Partition | history.Offset
	const topics = history.Properties // of a field that could have two series
	for query, want := range map[string]history.Columns{
		"SELECT deviceId, MAX(t) FROM devices GROUP BY deviceId":                        topics,
		"SELECT COUNT(*) FROM devices TIMESTAMP BY at GROUP BY TumblingWindow(hour, 1)": 0,
		"SELECT COUNT(*) FROM devices GROUP BY TumblingWindow(hour, 1)":                 history.Time,
		"SELECT MAX(EventEnqueuedUtcTime) FROM devices":                                 history.Time,
		"SELECT MAX(System.Timestamp()) FROM devices":                                   history.Time,
		"SELECT MAX($twin.tags.a) FROM devices":                                         history.Module,
		"SELECT LASTVALUE(t) FROM devices":                                              history.Time | position | topics,
		"SELECT t FROM devices":                                                         history.Time | position | topics,
		"SELECT * FROM devices":                                                         history.AllColumns,
		"SELECT MAX(GetMetadataPropertyValue(devices, '[User].[a]')) FROM devices":      history.AllColumns,
	} {
		reader := readerOf(readings(), 5)
		runQuery(t, query, Options{Reader: reader})
		if got := reader.Filters[history.Devices].Columns; got != want|history.Key|history.Body|history.Readings {
			t.Errorf("%s reads the columns %07b", query, got)
		}
	}
}
