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
