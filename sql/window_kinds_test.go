package sql

import (
	"slices"
	"strings"
	"testing"
)

const countBy = "SELECT COUNT(*) FROM s GROUP BY "

func TestMistakesInWindowsAreExplained(t *testing.T) {
	for window, want := range map[string]string{
		"SlidingWindow(second, 0)":                                                     "column 47: the duration Duration(second, 0) is zero or negative",
		"SessionWindow(day, 1, 400)":                                                   "is too long",
		"SessionWindow(second, 1, 5) OVER (PARTITION BY COUNT(*))":                     "the aggregate COUNT is allowed only in SELECT and HAVING",
		"SlidingWindow(second, 5) GRACE Duration(second, 1)":                           "GRACE cannot be used with SlidingWindow",
		"SessionWindow(second, 1, 5) WINDOW BOUNDS START":                              "WINDOW BOUNDS cannot be used with SessionWindow",
		"Sliding(second, 1), Session(second, 1, 5)":                                    "list several windows in Windows(…)",
		"Windows(Tumbling(second, 1)), Sliding(second, 1)":                             "only one window",
		"Windows(Window('a', Tumbling(second, 1)), Sliding(second, 1))":                "only some windows in Windows(…) have an id",
		"Windows(Window('a', Tumbling(second, 1)), Window('A', Tumbling(second, 2)))":  "two windows have the id 'A'",
		"Windows(" + strings.Repeat("Tumbling(second, 1), ", 64) + "Tumbling(day, 1))": "more than 64 windows",
		"TumblingWindow(day, 1, 'Europe/Roma')":                                        "'Europe/Roma' is not a time zone; expected 'Europe/Rome'",
		`TumblingWindow(day, 1, "Europe/Rome")`:                                        "in single quotes",
		"SlidingWindow(day, 7) AT TIME ZONE 'Europe/Rome'":                             "SlidingWindow cannot have a time zone",
	} {
		if _, err := Compile(countBy+window, Options{}); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s:\ngot  %v\nwant %s", window, err, want)
		}
	}
	if _, err := Compile("SELECT * FROM s GROUP BY Sliding(second, 1)", Options{}); err == nil || !strings.Contains(err.Error(), "SELECT * is not allowed") {
		t.Errorf("a star: %v", err)
	}
	_, err := Compile("SELECT COUNT(*) FROM s TIMESTAMP BY t OVER d GROUP BY site, Sliding(second, 1)", Options{})
	if err == nil || !strings.Contains(err.Error(), "the OVER key d is missing") {
		t.Errorf("an OVER key that is not grouped by: %v", err)
	}
}

func TestWindowsThatGiveDifferentRowsHaveDifferentPlans(t *testing.T) {
	seen := map[string]string{}
	for _, window := range []string{
		"Tumbling(day, 1)", "Tumbling(day, 1, 'Europe/Rome')", "Tumbling(day, 1, 'Asia/Tokyo')", "Windows(Window('x', Tumbling(day, 1)))", "Sliding(day, 1)",
		"Session(day, 1, 2)", "Session(day, 1, 3)", "Session(day, 1, 2) OVER (PARTITION BY a)", "Session(day, 1, 2) OVER (PARTITION BY b, c)",
	} {
		q := compileOne(t, countBy+"a, b, "+window)
		if other, ok := seen[q.Hash()]; ok {
			t.Errorf("%s has the plan of %s", window, other)
		}
		seen[q.Hash()] = window
	}
	a, b := compileOne(t, countBy+"Tumbling(day, 1) AT TIME ZONE 'Europe/Rome'"), compileOne(t, countBy+"TumblingWindow(Duration(day, 1), 'Europe/Rome')")
	if a.Hash() != b.Hash() || compileOne(t, a.String()).Hash() != a.Hash() || !a.TwoStages {
		t.Errorf("the spellings of a time zone differ:\n%s\n%s", a.Explain(), b.Explain())
	}
}

func TestRowsOfSessionsMeetByTheirOwnKeys(t *testing.T) {
	for groups, shuffles := range map[string]bool{
		"deviceId, sensor, Sliding(second, 1)":                     false,
		"site, Sliding(second, 1)":                                 true,
		"site, Session(second, 1, 5) OVER (PARTITION BY deviceId)": false,
		"deviceId, Session(second, 1, 5) OVER (PARTITION BY site)": true,
		"IoTHub.ConnectionDeviceId, SessionWindow(second, 1, 5)":   false,
	} {
		if q := compileOne(t, "SELECT COUNT(*) FROM devices GROUP BY "+groups); q.Shuffles() != shuffles {
			t.Errorf("%s: shuffles is %t", groups, q.Shuffles())
		}
	}
}

func TestRowKeyOfAListOfWindowsHasTheId(t *testing.T) {
	const named = " FROM s GROUP BY k, Windows(Window('a', Tumbling(second, 1)), Window('b', Session(second, 1, 5)))"
	for text, want := range map[string][]string{
		"SELECT k, System.Timestamp() AS at, System.Window().Id" + named:                                    {"k", "Id", "at"},
		"SELECT k, System.Timestamp() AS at" + named:                                                        nil,
		"SELECT System.Timestamp() AS at FROM s GROUP BY Windows(Tumbling(second, 1), Tumbling(second, 2))": nil,
	} {
		queries, err := Compile(text, Options{})
		if err != nil || len(queries) != 2 || !slices.Equal(queries[0].RowKey(), want) || !slices.Equal(queries[1].RowKey(), want) {
			t.Errorf("%s: got %d queries and the error %v, want the row key %q", text, len(queries), err, want)
		}
	}
}
