package past

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/persistence/history"
)

// mixedReadings has one part for each record, so that no worker needs to see two types of one field.
func mixedReadings() Options {
	return Options{Reader: readerOf([]history.Row{
		message("a", 1, `{"t":"unavailable","c":21,"n":7,"s":"on","q":"9.5","ts":1798551921090}`),
		message("a", 2, `{"t":21,"c":20.5,"n":8,"s":"off","q":"40"}`),
		message("b", 3, `{"t":"100","c":20}`),
		message("c", 4, `{"t":"error","c":"23"}`),
		message("d", 5, `{}`),
	}, 1)}
}

func TestOnlyMisleadingValuesGetAWarning(t *testing.T) {
	for items, want := range map[string]string{
		"MIN(t), MAX(t)":                                 "2 values that are not numbers were left out of MIN or MAX, except in groups without a number",
		"AVG(t), MAX(t)":                                 "2 values that are not numbers",
		"MAX(t) OVER (LIMIT DURATION(hour, 1))":          "2 values that are not numbers",
		"MAX(s), MIN(q), MAX(TRY_CAST(t AS float)) AS f": "",

		"c * 9 / 5":  "2 integer divisions",
		"SUM(c / 7)": "2 integer divisions",
		"n / 2, c / 2.0, FLOOR(c / 2), CAST(c / 2 AS bigint)": "",

		"ts > '2020-01-01'":          "1 value had the wrong type",
		"t BETWEEN 1 AND 2":          "2 values had the wrong type",
		"t IN (1, 2)":                "2 values had the wrong type",
		"CASE t WHEN 1 THEN 1 END":   "2 values had the wrong type",
		"t <> 'error'":               "1 value had the wrong type",
		"NOT t = 'error'":            "1 value had the wrong type",
		"t NOT IN ('error', 'none')": "1 value had the wrong type",
		"(t = 'error'), t IN (1, 'error'), CASE t WHEN 'error' THEN 1 END, c > NULL": "",

		"q > '30'": "1 comparison ordered a number as text",
		"q > 30, s > 'a', CAST(q AS nvarchar(max)) > '30'": "",
	} {
		got := runQuery(t, "SELECT "+items+" FROM devices", mixedReadings())
		if got.err != nil || len(got.warnings) != min(len(want), 1) || !strings.Contains(fmt.Sprint(got.warnings), want) {
			t.Errorf("%s: got %v, %v; want %q", items, got.warnings, got.err, want)
		}
	}
}

func TestTheElementsOfOneRecordKeepTheirOrder(t *testing.T) {
	const items = "SELECT FIRST(v) AS f, LASTVALUE(v) AS l, Collect(v) AS c FROM "
	for query, body := range map[string]string{
		items + "devices": `[{"v":3},{"v":1},{"v":2}]`,
		items + "(SELECT v, LAG(v) OVER (LIMIT DURATION(hour, 1)) AS p FROM devices) s WHERE p IS NULL OR p > 0": `[{"v":3},{"v":1},{"v":2}]`,
		items + "(SELECT e.ArrayValue AS v FROM devices CROSS APPLY GetArrayElements(a) AS e) s":                 `{"a":[3,1,2]}`,
	} {
		got := runQuery(t, query, Options{Reader: readerOf([]history.Row{message("a", 1, body)}, 1)})
		if want := `{"f":3,"l":2,"c":[3,1,2]}`; got.err != nil || got.text() != want {
			t.Errorf("%s: got %s, %v; want %s", query, got.text(), got.err, want)
		}
	}
}
