package sql

import (
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

func TestTheTimeOfMeasurementFallsBackToCreationAndArrival(t *testing.T) {
	arrival, _ := windows.ParseTime("2026-01-02T10:00:00Z")
	queries, err := Compile("WITH s AS (SELECT v FROM devices) SELECT $TIME, s.$time AS same FROM s", Options{})
	if err != nil {
		t.Fatal(err)
	}
	scanner := NewScanner(queries...)
	for _, c := range []struct {
		measured      windows.Tick
		created, want string
	}{
		{arrival - windows.Day, "2026-01-02T09:00:00Z", "01T10"}, {0, "2026-01-02T09:00:00Z", "02T09"},
		{0, "", "02T10"}, {0, "1970-01-01T00:00:09Z", "02T10"}, {0, "2026-01-02T11:00:00Z", "02T10"},
	} {
		e := &Envelope{Enqueued: arrival, Measured: c.measured, System: func(string) string { return c.created }}
		if err := scanner.Scan([]byte(`{"$time":1}`), e); err != nil {
			t.Fatal(err)
		}
		for _, v := range queries[0].AppendValues(nil, scanner.Env(0)) {
			if got := string(jsontext.AppendText(nil, &v)); !strings.HasPrefix(got, "2026-01-"+c.want) {
				t.Errorf("%+v: got %s", c, got)
			}
		}
	}
	if want := []string{"$time", "same"}; !slices.Equal(queries[0].Columns, want) {
		t.Errorf("the columns are %q", queries[0].Columns)
	}
}

func TestWhereTimeIsTheBuiltInColumn(t *testing.T) {
	for text, builtin := range map[string]bool{
		"SELECT d.$time FROM devices d": true,
		"SELECT MAX($time) AS t FROM devices TIMESTAMP BY $time GROUP BY deviceId, TumblingWindow(day, 1)":          true,
		"SELECT b.$time AS t FROM devices a JOIN devices b ON a.v = b.v AND DATEDIFF(minute, a, b) BETWEEN 0 AND 5": true,
		"SELECT LAG($time) OVER (PARTITION BY deviceId LIMIT DURATION(hour, 1)) AS t FROM devices":                  true,
		matching("MEASURES A.$time AS t PATTERN (A)"):                                                               true,
		"SELECT [$time], payload.$time AS a, meta.$time AS b FROM devices":                                          false,
	} {
		queries, err := Compile(text, Options{})
		if err != nil || slices.ContainsFunc(Leaves(queries), func(q *Query) bool { return q.ReadsMember("$time") }) != builtin {
			t.Errorf("%s: got the error %v, and want the built-in column: %v", text, err, builtin)
		}
	}
}
