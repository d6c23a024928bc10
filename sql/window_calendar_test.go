package sql

import (
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/windows"
)

func TestBoundsOfCalendarWindows(t *testing.T) {
	at, plans := windows.TickOf(time.Date(2024, 3, 1, 0, 0, 0, 0, time.UTC)), map[string]bool{}
	for window, want := range map[string]string{
		"Tumbling(week, 1)":                               "2024-02-26T00 2024-03-04T00",
		"Tumbling(Duration(week, 1), Offset(day, -1))":    "2024-02-25T00 2024-03-03T00",
		"Hopping(week, 2, 1, 'Europe/Rome')":              "2024-02-18T23 2024-03-03T23",
		"Tumbling(month, 1)":                              "2024-02-01T00 2024-03-01T00",
		"Tumbling(month, 1) WINDOW BOUNDS START":          "2024-03-01T00 2024-04-01T00",
		"Tumbling(month, 1, 'Europe/Rome')":               "2024-02-29T23 2024-03-31T22",
		"Tumbling(Duration(month, 1), Offset(hour, -2))":  "2024-02-29T22 2024-03-31T22",
		"Tumbling(quarter, 1)":                            "2024-01-01T00 2024-04-01T00",
		"Tumbling(month, 3, -2)":                          "2024-02-01T00 2024-05-01T00",
		"Tumbling(Duration(year, 1), Offset(quarter, 1))": "2023-04-01T00 2024-04-01T00",
		"Windows(Tumbling(year, 2))":                      "2023-01-01T00 2025-01-01T00",
		"Tumbling(hour, 8, 6, 'Europe/Rome')":             "2024-02-29T21 2024-03-01T05",
		"Hopping(day, 1, 1, 'Europe/Rome')":               "2024-02-29T23 2024-03-01T23",
	} {
		for _, unix := range []bool{false, true} {
			queries, err := Compile(countBy+window, Options{UnixOrigin: unix})
			if err != nil {
				t.Fatal(err)
			}
			w := queries[0].Window
			if end := w.FirstEnd(at); w.Start(end).String()[:13]+" "+end.String()[:13] != want {
				t.Errorf("%s: got %v to %v, want %s", window, w.Start(end), end, want)
			}
			if w.FirstEnd(windows.MaxTick) < windows.MaxTick || w.Start(w.FirstEnd(windows.MinTick)) > windows.MinTick {
				t.Errorf("%s does not cover all times", window)
			}
		}
		plan := compileOne(t, countBy+window).Hash()
		if plans[plan] {
			t.Errorf("%s has the plan of another window", window)
		}
		plans[plan] = true
	}
}

func TestMistakesInCalendarWindowsAreExplained(t *testing.T) {
	for window, want := range map[string]string{
		"Tumbling(month, 0)":                           "zero or negative",
		"Tumbling(year, 101)":                          "at most 100 years",
		"Tumbling(week, 9223372036854775807)":          "at most 100 years",
		"Tumbling(m, 5)":                               "expected year, quarter, month, week, day",
		"Hopping(month, 3, 1)":                         "months and years need a TumblingWindow",
		"Tumbling(Duration(day, 1), Offset(month, 1))": "needs a window of months or years",
		"date_trunc('month', t)":                       "week, month, quarter and year",
	} {
		if _, err := Compile(countBy+window, Options{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s:\ngot  %v\nwant %s", window, err, want)
		}
	}
}
