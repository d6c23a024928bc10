package past

import (
	"testing"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
)

func TestRareSpellingsHaveTheMeaningOfPostgreSQL(t *testing.T) {
	f := newSameData(1)
	for text, plain := range map[string]string{
		"SELECT min(ALL -humidity), stddev(ALL +humidity), max(ALL 'a') FROM devices": "SELECT min(-humidity), stddev(humidity), 'a' FROM devices",

		"SELECT state ISNULL, state notnull, humidity > temperature ISNULL FROM devices": "SELECT state IS NULL, state IS NOT NULL, temperature IS NULL FROM devices",
		"SELECT time FROM devices WHERE NOT state ISNULL AND door NOTNULL":               "SELECT time FROM devices WHERE state IS NOT NULL AND door IS NOT NULL",
		"SELECT 1 AS isnull, 1 ISNULL NOTNULL":                                           "SELECT 1, true",

		"SELECT 1 FROM devices HAVING 1 < 2":                                       "SELECT 1",
		"SELECT 1 FROM devices WHERE humidity < 0 HAVING true":                     "SELECT 1",
		"SELECT 1 FROM devices JOIN twins USING (deviceId) HAVING true":            "SELECT 1",
		"SELECT count(*) FROM (SELECT 1 FROM devices HAVING 1 > 2) s":              "SELECT 0",
		"SELECT count(*) FROM (SELECT 1 FROM generate_series(1, 3) HAVING true) s": "SELECT 1",
	} {
		wantSameRows(t, f, text, plain)
	}

	const ungrouped = "SELECT humidity FROM devices HAVING humidity > 50"
	if _, _, err := runPostgresDialect(t, f, ungrouped, &sql.Postgres{}); err == nil {
		t.Errorf("%s is not refused", ungrouped)
	}
}

func TestTheOwnDialectDoesNotReserveTheWordsOfPostgreSQL(t *testing.T) {
	reader := readerOf([]history.Row{message("a", 1, `{"all":10,"v":1}`), message("a", 2, `{"all":10,"v":3}`)}, 2)

	for text, want := range map[string]string{
		"SELECT min(all -v) AS m FROM devices":      `{"m":7}`,
		"SELECT v isnull FROM devices":              `{"isnull":1} {"isnull":3}`,
		"SELECT v AS x FROM devices HAVING x > 2.5": `{"x":3}`,
	} {
		if got := runQuery(t, text, Options{Reader: reader}); got.err != nil || got.text() != want {
			t.Errorf("%s: got %s, %v; want %s", text, got.text(), got.err, want)
		}
	}
}

func TestANumberBesideADifferenceOfTimesIsSeconds(t *testing.T) {
	const (
		step  = "time - lag(time) OVER (ORDER BY time)"
		steps = "SELECT time FROM (SELECT time, humidity, " + step + " AS gap, time - sampled AS age FROM devices) s WHERE "
	)

	f := newSameData(1)
	for text, plain := range map[string]string{
		"SELECT " + step + " > 600 FROM devices": "SELECT " + step + " > interval '10 minutes' FROM devices",

		steps + "gap < 600.5":                          steps + "gap < interval '600.5 seconds'",
		steps + "3600 <= gap":                          steps + "gap >= interval '1 hour'",
		steps + "gap BETWEEN 600 AND 7200":             steps + "gap BETWEEN '10 minutes' AND '2 hours'",
		steps + "gap BETWEEN 600 AND '2 hours'":        steps + "gap BETWEEN '10 minutes' AND '2 hours'",
		steps + "600 BETWEEN gap AND age":              steps + "interval '10 minutes' BETWEEN gap AND age",
		steps + "gap > humidity * 100":                 steps + "extract(epoch FROM gap) > humidity * 100",
		steps + "age = 86400":                          steps + "age = interval '1 day'",
		steps + "age IN (3600, 90000, NULL)":           steps + "age IN ('1 hour', '25 hours')",
		steps + "age IN (SELECT 3600)":                 steps + "age = '1 hour'",
		steps + "nullif(age, 0) IS NULL":               steps + "age IS NULL OR age = '0 seconds'",
		steps + "gap + interval '1 day' > 86400 + 600": steps + "gap > '10 minutes'",
	} {
		wantSameRows(t, f, text, plain)
	}

	for _, mistake := range []string{"humidity > interval '1 hour'", "time::time > 600", "time > 600"} {
		if _, _, err := runPostgresDialect(t, f, steps+mistake, &sql.Postgres{}); err == nil {
			t.Errorf("%s is not refused", mistake)
		}
	}
}
