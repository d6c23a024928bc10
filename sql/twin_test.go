package sql

import (
	"reflect"
	"strings"
	"testing"

	"github.com/gemello/gemello/windows"
)

func TestTwinColumnsComeFromTheEnvelope(t *testing.T) {
	queries, err := Compile(`WITH hot AS (SELECT t FROM devices d WHERE t > d.$TWIN.Properties.Desired.limit)
		SELECT t, $twin.tags.site, $twin.properties.reported.$version AS v FROM hot`, Options{})
	if err != nil {
		t.Fatal(err)
	}
	q := queries[0]
	s := NewScanner(q)
	want := [][]string{{"properties", "desired", "limit"}, {"tags", "site"}, {"properties", "reported", "$version"}}
	if !q.ReadsTwin() || !reflect.DeepEqual(s.TwinPaths(), want) {
		t.Fatalf("the query reads %v", s.TwinPaths())
	}
	twin := []windows.Value{windows.BigintOf(20), windows.StringOf("north"), windows.BigintOf(3)}
	if err := s.Scan([]byte(`{"t":21,"$twin":{"tags":{"site":"forged"}}}`), &Envelope{Twin: twin}); err != nil {
		t.Fatal(err)
	}
	if row := string(q.AppendRow(nil, s.Env(0))); !q.Accept(s.Env(0)) || row != `{"t":21,"site":"north","v":3}` {
		t.Errorf("row %s", row)
	}
	if err := s.Scan([]byte(`{"t":21}`), &Envelope{}); err != nil || q.Accept(s.Env(0)) {
		t.Errorf("a sender without a twin passes the filter: %v", err)
	}
	again, err := Compile(q.String(), Options{})
	if err != nil || again[0].Hash() != q.Hash() {
		t.Errorf("the printed query %s has another plan: %v", q, err)
	}
}

func TestTwinInBracketsIsAPayloadField(t *testing.T) {
	queries, err := Compile(`SELECT [$twin].tags.site FROM devices`, Options{})
	if err != nil || queries[0].ReadsTwin() {
		t.Fatalf("the query reads the twin: %v", err)
	}
}

func TestWrongTwinColumnsAreRefused(t *testing.T) {
	for text, want := range map[string]string{
		`SELECT $twin.tags.site FROM readings`:                                             "only available in a query that reads FROM devices",
		`SELECT $twin.site FROM devices`:                                                   "the twin has no site",
		`SELECT $twin.properties.wish FROM devices`:                                        "the twin has no properties.wish",
		`SELECT $body.t FROM devices`:                                                      "unexpected character '$'",
		`SELECT $twin.tags.site, COUNT(*) FROM devices GROUP BY TumblingWindow(second, 1)`: "$twin.tags.site is neither in GROUP BY",
		`WITH n AS (SELECT COUNT(*) AS n FROM devices GROUP BY TumblingWindow(second, 1)) SELECT $twin.tags FROM n`: "has no column $twin",
	} {
		if _, err := Compile(text, Options{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestPayloadFieldsNamedLikeTheTwinGetAHint(t *testing.T) {
	for text, want := range map[string]string{
		`SELECT COUNT(*) FROM devices GROUP BY tags.site, TumblingWindow(minute, 1)`: "write $tags.site",
		`SELECT t FROM devices WHERE t > properties.desired.limit`:                   "write $twin.properties.desired.limit",
		`SELECT payload.tags.site, tags, properties.color FROM devices`:              "",
		`SELECT tags.site FROM readings`:                                             "",
	} {
		queries, err := Compile(text, Options{SinglePartition: true})
		if err != nil {
			t.Fatal(err)
		}
		if got := queries[0].Warnings; want == "" && len(got) > 0 || want != "" && (len(got) != 1 || !strings.Contains(got[0].Message, want)) {
			t.Errorf("%s: warnings %v, want %q", text, got, want)
		}
	}
}

func TestATwinThatNoStarCanCarryIsRefused(t *testing.T) {
	const lag = "SELECT *, LAG(v) OVER (LIMIT DURATION(hour, 1)) AS w FROM "
	for _, script := range []string{
		"WITH a AS (" + lag + "s) SELECT $twin.tags.x FROM a",
		"WITH a AS (" + lag + "devices) SELECT COUNT(*) AS n FROM a GROUP BY $twin.tags.x," + byMinute,
		"WITH a AS (SELECT TopOne() OVER (ORDER BY v) AS r FROM devices GROUP BY" + byMinute + "), b AS (SELECT r.* FROM a) SELECT $twin.tags.x FROM b",
	} {
		if _, err := Compile(script, Options{}); err == nil || !strings.Contains(err.Error(), "have no twin; select $twin.tags.x in") {
			t.Errorf("%s: %v", script, err)
		}
	}
}
