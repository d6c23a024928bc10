package past

import (
	"fmt"
	"strings"
	"testing"
)

func TestGroupByTakesPositionsAndAliases(t *testing.T) {
	for query, want := range map[string]string{
		"SELECT site, COUNT(*) FROM devices GROUP BY 1 ORDER BY 2":                              `{"site":"y","count":2} {"site":"x","count":3}`,
		"SELECT UPPER(site) AS s, COUNT(*) FROM devices GROUP BY s":                             `{"s":"X","count":3} {"s":"Y","count":2}`,
		"SELECT DATEPART(minute, EventEnqueuedUtcTime) AS m, COUNT(*) FROM devices GROUP BY m":  `{"m":0,"count":3} {"m":1,"count":2}`,
		"SELECT DATEPART(minute, System.Timestamp()) AS m, COUNT(*) FROM devices GROUP BY m":    `{"m":0,"count":3} {"m":1,"count":2}`,
		"SELECT site AS s, COUNT(*) FROM devices GROUP BY 1, TumblingWindow(hour, 1)":           `{"s":"x","count":3} {"s":"y","count":2}`,
		"SELECT site AS s, COUNT(*) FROM devices GROUP BY s, TumblingWindow(hour, 1)":           `{"s":"x","count":3} {"s":"y","count":2}`,
		"SELECT MAX(n) FROM (SELECT d.site AS s, COUNT(*) AS n FROM devices AS d GROUP BY s) x": `{"max":3}`,
		// A field goes before an alias of the same name, and the text of a pipeline keeps its meaning.
		"SELECT LEN(site) AS site, COUNT(*) FROM devices GROUP BY site":    `{"site":1,"count":3} {"site":1,"count":2}`,
		"SELECT COUNT(*) FROM devices GROUP BY 1, TumblingWindow(hour, 1)": `{"count":5}`,
	} {
		if got := runQuery(t, query, Options{Reader: readerOf(readings(), 2)}); got.err != nil || got.text() != want {
			t.Errorf("%s: got %s, %v; want %s", query, got.text(), got.err, want)
		}
	}
}

func TestTheErrorsOfOtherDialectsSayWhatToWrite(t *testing.T) {
	for query, want := range map[string]string{
		"SELECT COUNT(*) FROM devices GROUP BY 1":                 "is an aggregate",
		"SELECT site FROM devices GROUP BY 2":                     "no column 2",
		"SELECT * FROM devices GROUP BY 1":                        "with *",
		"SELECT codes[0] FROM devices":                            "GetArrayElement(array, 0)",
		"SELECT gps['lat'] FROM devices":                          "record.[name]",
		"SELECT deviceId, LAST(t) FROM devices GROUP BY deviceId": "LASTVALUE",
		"SELECT t FROM devices WHERE at > getdate()":              "now()",
		"SELECT max_by(t, at) FROM devices":                       "LAST(x, time)",
	} {
		if _, err := Compile(query, CompileOptions{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v; want %q", query, err, want)
		}
	}
}

func TestAFieldThatNoRecordHasIsNamed(t *testing.T) {
	for query, want := range map[string]string{
		"SELECT t FROM devices WHERE time > '2020-01-01' ORDER BY time": "EventEnqueuedUtcTime",
		"SELECT AVG(temprature) FROM devices":                           "the field temprature is missing",
		"SELECT latest.t FROM devices":                                  "LASTVALUE",
		"SELECT body.t FROM devices":                                    "without 'body.'",
		"SELECT T, codes FROM devices WHERE site = 'z'":                 "",
		"SELECT nothing FROM devices WHERE deviceId = 'unknown'":        "",
		"SELECT MAX(t) AS m FROM devices HAVING m > 1 ORDER BY m":       "",
	} {
		got := runQuery(t, query, Options{Reader: readerOf(readings(), 2)})
		if got.err != nil || len(got.warnings) != min(len(want), 1) || !strings.Contains(fmt.Sprint(got.warnings), want) {
			t.Errorf("%s: got %v, %v; want %q", query, got.warnings, got.err, want)
		}
	}
}
