package past

import (
	"maps"
	"strings"
	"testing"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/history/historytest"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

// runOverDay runs a query over the topic daily, which has the row for the day from t0 on. The topic alerts and the
// devices have a plain record each.
func runOverDay(t *testing.T, text string, postgres bool) outcome {
	t.Helper()
	plain := message("a", 1, `{"k":"a","n":1}`)
	label := rowid.Label{Start: windows.TickOfMillis(t0), End: windows.TickOfMillis(t0) + windows.Day}
	row := message("a", 86401, `{"k":"a","n":1}`)
	row.Properties = history.AppendProperties(nil, maps.All(map[string]string{rowid.Header: string(label.AppendWindow(nil))}))

	var o CompileOptions
	if postgres {
		o.Postgres = &sql.Postgres{}
		o.Tables = func(name string) (sql.SourceTable, error) {
			columns := []sql.Column{{Name: "k", Type: syntax.TypeText}, {Name: "n", Type: syntax.TypeDouble}}
			if name == "daily" {
				columns = append(columns, sql.PeriodColumns()...)
			}
			return sql.NewSourceTable(name, columns), nil
		}
	}
	q, err := Compile(text, o)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}

	reader := &historytest.Reader{Sources: map[string][][]history.Row{"daily": {{row}}, "alerts": {{plain}}, history.Devices: {{plain}}}}
	got := runCompiled(t.Context(), q, Options{Reader: reader, Measured: postgres})
	if got.err != nil {
		t.Fatalf("%s: %v", text, got.err)
	}
	return got
}

func TestPostgresHasTheBoundsOfAPeriod(t *testing.T) {
	got := runOverDay(t, "SELECT period_start, d.period_end FROM daily d WHERE period_start = '2026-01-01' AND period_end = time", true)
	if want := `{"period_start":"2026-01-01T00:00:00.0000000Z","period_end":"2026-01-02T00:00:00.0000000Z"}`; got.text() != want {
		t.Errorf("got %s, want %s", got.text(), want)
	}
}

func TestGroupingTheEndsOfPeriodsIntoDaysGetsANotice(t *testing.T) {
	const sum = "SELECT SUM(n) FROM daily GROUP BY "
	for advice, queries := range map[string]map[string]bool{
		"group by $start": {
			sum + "date_trunc('month', $time)":                              true,
			sum + "time_bucket('1 day', System.Timestamp())":                true,
			sum + "YEAR($time), MONTH($time)":                               true,
			sum + "DATEPART(week, $time AT TIME ZONE 'Europe/Rome')":        true,
			"SELECT CAST($time AS date) AS d, SUM(n) FROM daily GROUP BY d": true,

			"WITH s AS (SELECT $time AS t, n FROM daily) SELECT SUM(n) FROM s GROUP BY date_trunc('day', t)": true,
			"SELECT COUNT(*) FROM alerts a JOIN daily d ON a.k = d.k GROUP BY date_trunc('day', d.$time)":    true,
			"SELECT COUNT(*) FROM alerts a JOIN daily d ON a.k = d.k GROUP BY date_trunc('day', a.$time)":    false,

			sum + "date_trunc('month', $start)":                            false,
			sum + "date_trunc('hour', $time)":                              false,
			sum + "DAY($time), DATEPART(hour, $time)":                      false,
			sum + "date_trunc('day', DATEADD(second, -1, $time))":          false,
			sum + "TumblingWindow(month, 1)":                               false,
			"SELECT date_trunc('day', $time) FROM daily":                   false,
			"SELECT SUM(n) FROM alerts GROUP BY date_trunc('day', $time)":  false,
			"SELECT SUM(n) FROM devices GROUP BY date_trunc('day', $time)": false,
		},
		"group by period_start": {
			"SELECT date_trunc('month', time), sum(n) FROM daily GROUP BY 1":                            true,
			"SELECT time::date AS day, sum(n) FROM daily GROUP BY day":                                  true,
			"SELECT sum(n) FROM (SELECT to_char(time, 'YYYY-MM') AS m, n FROM daily) s GROUP BY m":      true,
			"SELECT count(*) FROM daily d JOIN alerts a USING (k) GROUP BY d.time::date":                true,
			`SELECT sum(n) FROM "public"."daily" GROUP BY date_trunc('month', "public"."daily"."time")`: true,

			sum + "extract(year FROM time)":                         true,
			sum + "date_bin('7 days', time, '2026-01-01')":          true,
			sum + "floor(extract(epoch FROM time) / 86400) * 86400": true,
			sum + "floor(extract(epoch FROM time) / 3600) * 3600":   false,
			sum + "to_char(time, 'YYYY-MM-DD HH24')":                false,
			sum + "time":                                            false,
			sum + "period_start::date":                              false,
		},
	} {
		for text, want := range queries {
			warnings := runOverDay(t, text, strings.HasSuffix(advice, "period_start")).warnings
			if got := len(warnings) > 0; got != want || (got && !strings.Contains(warnings[0].Message, advice)) {
				t.Errorf("%s has the warnings %v", text, warnings)
			}
		}
	}
}
