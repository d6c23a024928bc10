package past

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/syntax"
)

// wantSameRows checks that a query in PostgreSQL's dialect has the rows of a plainer query, which must have some.
func wantSameRows(t *testing.T, f sameData, text, plain string) {
	t.Helper()

	_, want, err := runPostgresDialect(t, f, plain, &sql.Postgres{})
	if err != nil || len(want) == 0 {
		t.Fatalf("%s: %d rows, %v", plain, len(want), err)
	}

	_, got, err := runPostgresDialect(t, f, text, &sql.Postgres{})
	if err != nil {
		t.Errorf("%s: %v", text, err)
		return
	}
	wantSameCells(t, text, got, want)
}

// A subquery that refers to a join reads that join a second time, with other columns.
func TestASubqueryCanReferToAJoin(t *testing.T) {
	const joined = " FROM devices d JOIN twins t USING (deviceId) "
	const twice = " FROM devices d LEFT JOIN twins t USING (deviceId) JOIN twins u ON u.deviceId = d.deviceId "

	f := newSameData(1)
	for _, c := range []struct{ text, plain string }{
		{
			text:  "SELECT site, avg(f)" + joined + "CROSS JOIN LATERAL (SELECT d.temperature * 1.8 + 32 AS f) c GROUP BY 1",
			plain: "SELECT site, avg(temperature * 1.8 + 32)" + joined + "GROUP BY 1",
		},
		{
			text:  "SELECT time, site, label" + joined + "LEFT JOIN LATERAL (SELECT site || state AS label) c ON true",
			plain: "SELECT time, site, site || state" + joined,
		},
		{
			text:  "SELECT site, sum(g)" + joined + ", LATERAL (SELECT humidity + 1 AS f) a, LATERAL (SELECT f * 2 AS g) b GROUP BY 1",
			plain: "SELECT site, sum((humidity + 1) * 2)" + joined + "GROUP BY 1",
		},
		{
			text:  "SELECT t.site, u.site, max(f)" + twice + "CROSS JOIN LATERAL (SELECT humidity * 2 AS f) c GROUP BY 1, 2",
			plain: "SELECT t.site, u.site, max(humidity * 2)" + twice + "GROUP BY 1, 2",
		},
		{
			text:  "SELECT site, sum(v)" + joined + "CROSS JOIN LATERAL (VALUES (humidity), (1)) c(v) GROUP BY 1",
			plain: "SELECT site, sum(humidity + 1)" + joined + "GROUP BY 1",
		},
		{
			text:  "SELECT site, sum((SELECT humidity * 2))" + joined + "GROUP BY 1",
			plain: "SELECT site, sum(humidity * 2)" + joined + "GROUP BY 1",
		},
	} {
		wantSameRows(t, f, c.text, c.plain)
	}
}

// The second join finds both of its sides too large for a trial. One trial runs the first join, whose rows the
// shortcut needs afterwards.
func TestATrialKeepsTheRowsOfAnEarlierJoin(t *testing.T) {
	const messages, textBytes = 1200, 8 << 10

	var rows []history.Row
	for i := range int64(messages) {
		rows = append(rows, message("d-1", i, fmt.Sprintf(`{"humidity":%d,"state":%q}`, i, strings.Repeat("x", textBytes))))
	}
	f := sameData{reader: readerOf(rows, 64)}
	f.reader.Sources[syntax.TwinsSource] = newSameData(1).reader.Sources[syntax.TwinsSource]

	wantSameRows(t, f,
		"SELECT site, count(*) FROM devices a JOIN twins USING (deviceId) JOIN devices b ON b.humidity = a.humidity AND b.state >= a.state GROUP BY 1",
		fmt.Sprint("SELECT 'a', ", messages))
}
