package cases

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestNumbersBeatText(t *testing.T) {
	queries := []string{
		"WITH a AS (SELECT v, MAX(v) OVER (LIMIT DURATION(hour, 1)) AS m, TopOne(v) OVER (ORDER BY v DESC LIMIT DURATION(hour, 1)) AS t FROM s) SELECT m, t FROM a WHERE v = 21",
	}
	for _, window := range []string{"TumblingWindow(day, 1)", "HoppingWindow(second, 3, 1)", "SlidingWindow(hour, 1)", "SessionWindow(minute, 1, 60)"} {
		queries = append(queries, "SELECT MAX(v) AS m, TopOne(v) OVER (ORDER BY v DESC) AS t FROM s TIMESTAMP BY ts GROUP BY "+window+" HAVING COUNT(*) = 3")
	}
	for _, query := range queries {
		dir := put(t, map[string]string{"case.yaml": "query: " + query + `
inputs: [{v: 95, ts: "2026-01-01T00:00:01Z"}, {v: unavailable, ts: "2026-01-01T00:00:02Z"}, {v: 21, ts: "2026-01-01T00:00:03Z"}]
expect: [{m: 95, t: 95}]`})
		list, err := Load(filepath.Join(dir, "case.yaml"))
		if err != nil {
			t.Fatal(err)
		}
		if o := list[0].Run(Options{}); !o.Passed() {
			t.Errorf("%s: %v %v", query, o.Err, o.Differences)
		}
	}
}

func TestACaseWarnsAboutItsQueryAndItsValues(t *testing.T) {
	dir := put(t, map[string]string{"case.yaml": "query: SELECT n ^ 2 AS a, c / 2 AS b FROM s\ninputs: [{c: 1}, {c: 1.5}]\nexpect: []\n"})
	list, err := Load(filepath.Join(dir, "case.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	o := list[0].Run(Options{})
	if got := strings.Join(o.Warnings(), "\n"); !strings.Contains(got, "XOR") || !strings.Contains(got, "remainder") {
		t.Errorf("the warnings are %q", got)
	}
}

func TestArrayElementsKeepTheirOrder(t *testing.T) {
	dir := put(t, map[string]string{"case.yaml": `query: >
  SELECT FIRST(e.ArrayValue) AS f, LASTVALUE(e.ArrayValue) AS l
  FROM s CROSS APPLY GetArrayElements(a) AS e GROUP BY TumblingWindow(day, 1)
inputs: [{a: [3, 1, 2]}]
expect: [{f: 3, l: 2}]`})
	list, err := Load(filepath.Join(dir, "case.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	if o := list[0].Run(Options{}); !o.Passed() {
		t.Errorf("%v %v", o.Err, o.Differences)
	}
}
