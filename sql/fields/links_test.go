package fields

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/past"
)

func checkLinks(t *testing.T, script string, queries []*sql.Query, want string) {
	t.Helper()
	var links []string
	for _, l := range Links(script, queries, resource.Link{}) {
		links = append(links, strings.TrimSuffix(fmt.Sprintf("%s.%s:%d", l.Name, l.Field, l.Line), ":1"))
	}
	slices.Sort(links)
	if got := strings.Join(links, " "); got != want {
		t.Errorf("%s:\ngot  %s\nwant %s", script, got, want)
	}
}

func TestLinksOfPipelines(t *testing.T) {
	for script, want := range map[string]string{
		"SELECT deviceId, $time AS t, $twin.tags.site, IoTHub.MessageId, payload.a, gps.lat\nFROM Devices\nWHERE A > b AND c = true": "devices.:2 devices.a devices.b:3 devices.c:3 devices.gps",
		"SELECT * FROM input WHERE a > 1": "raw. raw.* raw.a",
		"SELECT gps.* FROM input":         "raw. raw.gps",
		"SELECT temp FROM temp":           "temp. temp.temp",
		"SELECT COUNT(*) AS n FROM t TIMESTAMP BY ts GROUP BY k, TumblingWindow(minute, 1)":          "t. t.k t.ts",
		"WITH s AS (SELECT * FROM t) SELECT a FROM s":                                                "t. t.a",
		"SELECT a FROM t UNION SELECT b AS a FROM u":                                                 "t. t.a u. u.b",
		"SELECT a, LAG(b) OVER (PARTITION BY k LIMIT DURATION(hour, 1)) AS l FROM t":                 "t. t.a t.b t.k",
		"WITH s AS (SELECT *, LAG(b) OVER (LIMIT DURATION(hour, 1)) AS l FROM t) SELECT a, l FROM s": "t. t.* t.b",
		"SELECT x.a, y.b FROM t x JOIN u y ON x.k = y.j AND DATEDIFF(minute, x, y) BETWEEN 0 AND 1":  "t. t.a t.k u. u.b u.j",
	} {
		queries, err := sql.Compile(script, sql.Options{Inputs: map[string]string{"input": "raw"}})
		if err != nil {
			t.Fatal(script, err)
		}
		checkLinks(t, script, queries, want)
	}
}

func TestLinksOfQueriesOverThePast(t *testing.T) {
	tables := func(name string) (sql.SourceTable, error) { return sql.NewSourceTable(name, nil), nil }
	for script, want := range map[string]string{
		"SELECT deviceId, avg(a) AS mean FROM devices\nWHERE b > 0 GROUP BY deviceId ORDER BY mean": "devices. devices.a devices.b:2",
		"SELECT a FROM t WHERE b > (SELECT max(c) FROM u)":                                          "t. t.a t.b u. u.c",
		"SELECT d.a, w.tags.site FROM devices d JOIN $twins w ON d.deviceId = w.deviceId":           "devices. devices.a",
		"SELECT a, rank() OVER (ORDER BY b) AS r FROM t":                                            "t. t.a t.b",
	} {
		for _, postgres := range []*sql.Postgres{nil, {}} {
			q, err := past.Compile(script, past.CompileOptions{Postgres: postgres, Tables: tables})
			if err != nil {
				t.Fatal(script, err)
			}
			checkLinks(t, script, q.Plans, want)
		}
	}
}

func TestLinksOfAnExpression(t *testing.T) {
	const text = "a > $twin.tags.limit AND deviceId <> 'x'\nAND b"
	x, err := sql.CompileExpression(text, sql.DevicesSource, sql.AsCondition)
	if err != nil {
		t.Fatal(err)
	}
	checkLinks(t, text, []*sql.Query{x.Query}, "devices. devices.a devices.b:2")
}

func TestATagInTheConditionLimitsTheDevicesOfLinks(t *testing.T) {
	for _, column := range []string{"$twin.tags.site", "$tags.site"} {
		script := "SELECT a FROM devices WHERE " + column + " = 'milan'"
		queries, err := sql.Compile(script, sql.Options{})
		if err != nil {
			t.Fatal(script, err)
		}

		if got := Links(script, queries, resource.Link{})[0].Devices; got != "tags.site = 'milan'" {
			t.Errorf("%s reads the devices %q", script, got)
		}
	}
}
