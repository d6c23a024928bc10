package past

import (
	"fmt"
	"testing"

	"github.com/gemello/gemello/persistence/history"
)

func TestAReadingOnAnEdgeGoesWithItsWindow(t *testing.T) {
	const hour = 3600
	var rows []history.Row
	for i := range int64(5) {
		rows = append(rows, message("a", i*hour, fmt.Sprintf(`{"n":%d}`, 1<<i)))
	}

	const sum = "SELECT SUM(n) AS n FROM devices "
	for _, c := range []struct {
		query   string
		options Options
		want    string
	}{
		{sum + "GROUP BY TumblingWindow(hour, 1)", Options{}, `{"n":4} {"n":8}`},
		{sum + "DEDUPLICATE BY deviceId, n WITHIN Duration(hour, 5) GROUP BY TumblingWindow(hour, 1)", Options{}, `{"n":4} {"n":8}`},
		{"SELECT INCREASE(n) AS n FROM devices GROUP BY deviceId, TumblingWindow(hour, 1) HOLD Duration(hour, 2)", Options{}, `{"n":2} {"n":4}`},
		// Only the end of the range is an edge of these windows.
		{sum + "GROUP BY TumblingWindow(hour, 3)", Options{}, `{"n":14}`},
		{sum + "GROUP BY TumblingWindow(hour, 1)", Options{FromCondition: true}, `{"n":2} {"n":4} {"n":8}`},
		// Nothing else widens.
		{sum + "GROUP BY TumblingWindow(hour, 1)", Options{ByArrival: true}, `{"n":2} {"n":4}`},
		{sum + "GROUP BY TumblingWindow(hour, 4)", Options{}, `{"n":6}`},
		{sum + "GROUP BY date_trunc('hour', $time)", Options{}, `{"n":2} {"n":4}`},
		{sum + "GROUP BY System.Timestamp()", Options{}, `{"n":2} {"n":4}`},
		{sum, Options{}, `{"n":6}`},
	} {
		for _, measured := range []bool{false, true} {
			q, err := Compile(c.query, CompileOptions{Measured: measured})
			if err != nil {
				t.Fatal(err)
			}

			o := c.options
			o.Reader, o.From, o.To, o.Measured = readerOf(rows, 2), t0+hour*1000, t0+3*hour*1000, measured
			if got := runCompiled(t.Context(), q, o); got.err != nil || got.text() != c.want {
				t.Errorf("%s, measured %t: %s, %v; want %s", c.query, measured, got.text(), got.err, c.want)
			}
		}
	}
}

func TestAReadingJustAfterAnEdgeIsNotOnIt(t *testing.T) {
	first, second := message("a", 1, `{"n":1}`), message("a", 3601, `{"n":2}`)
	first.Properties = []byte(`{"$.ctime":"2026-01-01T00:00:00.0003Z"}`)
	second.Properties = []byte(`{"$.ctime":"2026-01-01T01:00:00.0003Z"}`)

	q, err := Compile("SELECT SUM(n) AS n FROM devices GROUP BY TumblingWindow(hour, 1)", CompileOptions{Measured: true})
	if err != nil {
		t.Fatal(err)
	}
	got := runCompiled(t.Context(), q, Options{Reader: readerOf([]history.Row{first, second}, 2), From: t0, To: t0 + 3600_000, Measured: true})
	if got.text() != `{"n":1}` {
		t.Errorf("the hour has %s, %v", got.text(), got.err)
	}
}
