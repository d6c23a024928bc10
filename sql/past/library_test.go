package past

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/internal/dev/pgserver/pgtest"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

func TestTheLibraryGivesTheRowsOfPostgreSQL(t *testing.T) {
	conn := pgtest.Start(t)
	f := newSameData(1)
	if _, err := conn.Exec(t.Context(), f.load+"SET jit = off; SET TIME ZONE 'Europe/Rome'").ReadAll(); err != nil {
		t.Fatal(err)
	}
	for _, text := range libraryQueries(t) {
		theirs := conn.ExecParams(t.Context(), text, nil, nil, nil, nil).Read()
		_, got, err := runPostgresDialect(t, f, text, &sql.Postgres{Zone: "Europe/Rome"})
		if err := cmp.Or(theirs.Err, err); err != nil {
			t.Errorf("%s: %v", text, err)
			continue
		}
		want := make([][]cell, len(theirs.Rows))
		for r, row := range theirs.Rows {
			for c, field := range theirs.FieldDescriptions {
				want[r] = append(want[r], parseCell(row[c], typesByOID[field.DataTypeOID]))
			}
		}
		wantSameCells(t, text, got, want)
	}
}

func libraryQueries(t testing.TB) []string {
	file, err := os.ReadFile("testdata/library.sql")
	if err != nil {
		t.Fatal(err)
	}
	return slices.DeleteFunc(strings.Split(string(file), "\n"), func(line string) bool { return !strings.HasPrefix(line, "SELECT") })
}

// wantSameCells compares rows in any order.
func wantSameCells(t *testing.T, text string, got, want [][]cell) {
	t.Helper()
	compareRows := func(a, b []cell) int { return slices.CompareFunc(a, b, compareCells) }
	slices.SortFunc(got, compareRows)
	slices.SortFunc(want, compareRows)
	for r := range max(len(got), len(want)) {
		if r >= min(len(got), len(want)) || compareRows(got[r], want[r]) != 0 {
			t.Errorf("%s: %d rows, want %d; row %d is %v, want %v", text, len(got), len(want), r, got[r:min(r+1, len(got))], want[r:min(r+1, len(want))])
			return
		}
	}
}

// FuzzLibrary also covers the readers of arrays, formats and replacements, because constants are folded.
func FuzzLibrary(f *testing.F) {
	for _, text := range libraryQueries(f) {
		f.Add(text)
	}
	f.Fuzz(func(_ *testing.T, text string) {
		_, _ = Compile(text, CompileOptions{Tables: fleetTable, Postgres: &sql.Postgres{}})
		_, _ = Compile(text, CompileOptions{})
	})
}

func TestFilledBucketsAreThoseThatDenseReadingsHave(t *testing.T) {
	for _, width := range []string{"30 minutes", "1 hour", "90 minutes", "2 hours", "1 day", "1 week", "1 month"} {
		for _, bounds := range []string{"timestamptz '2026-03-28 01:00', '2026-04-02'", "timestamptz '2026-10-24', '2026-11-02'"} {
			dense := fmt.Sprintf("SELECT DISTINCT time_bucket('%s', t, 'Europe/Rome') FROM generate_series(%s, interval '30 minutes') t", width, bounds)
			filled := fmt.Sprintf("SELECT time_bucket_gapfill('%s', t, 'Europe/Rome', %s::timestamptz + '1 second') FROM generate_series(%[2]s, interval '47 hours') t GROUP BY 1", width, bounds)
			_, want, wantErr := runPostgresDialect(t, sameData{}, dense, &sql.Postgres{})
			_, got, err := runPostgresDialect(t, sameData{}, filled, &sql.Postgres{})
			if err := cmp.Or(wantErr, err); err != nil {
				t.Fatal(err)
			}
			wantSameCells(t, filled, got, want)
		}
	}
}

func TestAGapFillOfABillionBucketsStaysWithinItsLimits(t *testing.T) {
	const text = "SELECT time_bucket_gapfill('1 second', $time, '2000-01-01', '2040-01-01') AS t, locf(avg(v)) AS v FROM devices GROUP BY 1"
	o := Options{To: all, Reader: readerOf([]history.Row{message("a", 1, `{"v":1}`)}, 1), MaxMemory: 6 << 20, MaxDisk: 1 << 20, ScratchDir: t.TempDir()}
	if got := runQuery(t, text+" LIMIT 2", o); got.err != nil || len(got.rows) != 2 {
		t.Errorf("with LIMIT: %+v", got)
	}
	if got := runQuery(t, text+" ORDER BY v", o); !strings.Contains(fmt.Sprint(got.err), "disk") {
		t.Errorf("with ORDER BY: %v", got.err)
	}
	q, err := Compile(text, CompileOptions{})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	o.Row = func([]byte) error {
		cancel()
		return nil
	}
	if got := runCompiled(ctx, q, o); !errors.Is(got.err, context.Canceled) {
		t.Errorf("after the cancellation: %v", got.err)
	}
}

func TestTheLastValueBeforeATimeUsesTheDisk(t *testing.T) {
	const text = "SELECT sum(a - (SELECT b FROM generate_series(0, 40000, 2) b WHERE b <= a ORDER BY b DESC LIMIT 1)) AS odd FROM generate_series(1, 40000) a"
	got := runQuery(t, text, Options{MaxMemory: 6 << 20, MaxDisk: 1 << 30, ScratchDir: t.TempDir()})
	if got.text() != `{"odd":20000}` || got.stats.SpilledBytes == 0 {
		t.Errorf("%+v", got)
	}
}

func TestASlopeOverUnixSecondsKeepsItsDigits(t *testing.T) {
	const text = "SELECT abs(regr_slope(101325.1 + n / 1024.0, 1767225600 + n / 8.0) * 128 - 1) < 1e-8 AS exact FROM generate_series(1, 100) n"
	if got := runQuery(t, text, Options{}); got.text() != `{"exact":true}` {
		t.Errorf("%+v", got)
	}
}

func TestParametersOfTheLibraryAreDescribedAndUsed(t *testing.T) {
	const text = `SELECT count(*) FROM (SELECT time_bucket_gapfill($1, time) FROM devices
		WHERE time >= $2 AND time < $3 AND humidity = ANY($4) AND '{"a":1}'::json ->> $5 = ANY($6::text[]) GROUP BY 1) s`
	session := &sql.Postgres{}
	q, err := Compile(text, CompileOptions{Tables: fleetTable, Postgres: session})
	if err != nil {
		t.Fatal(err)
	}
	const want = "[{interval false} {timestamptz false} {timestamptz false} {double precision true} {text false} {text true}]"
	if got := fmt.Sprint(q.Parameters); got != want {
		t.Errorf("the parameters are %s", got)
	}
	for _, value := range []string{"1 hour", "2026-04-01", "2026-04-02", "{40,41}", "a", "{}"} {
		session.Parameters = append(session.Parameters, sql.Parameter{Value: windows.StringOf(value)})
	}
	if _, got, err := runPostgresDialect(t, newSameData(1), text, session); err != nil || got[0][0].number != 24 {
		t.Errorf("the rows are %v (%v)", got, err)
	}
}

func TestArrayParametersCanBeLongAndHaveADeclaredType(t *testing.T) {
	session := &sql.Postgres{Parameters: []sql.Parameter{
		{Value: windows.StringOf("{" + strings.Repeat("x,", 10_000) + "d-1}")},
		{Value: windows.ArrayOf([]windows.Value{windows.StringOf("7")}), Type: syntax.TypeInteger.Array()},
	}}
	_, got, err := runPostgresDialect(t, newSameData(1), "SELECT unnest($2) FROM twins WHERE deviceId = ANY($1)", session)
	if err != nil || len(got) != 1 || got[0][0].number != 7 {
		t.Errorf("the rows are %v (%v)", got, err)
	}
}

func TestConstantsCanBeParametersWithoutValues(t *testing.T) {
	for _, text := range []string{
		"time_bucket_gapfill($1, time, $2), locf(avg(humidity), treat_null_as_missing:=$3) FROM devices WHERE time >= $4 AND time < $5 GROUP BY 1",
		"time_bucket_gapfill($1::interval, time, start := $2, finish := $3::timestamptz + $1::interval) FROM devices GROUP BY 1",
		"time_bucket_gapfill($1 * interval '1 second', time) FROM devices WHERE time BETWEEN now() - $2::interval AND $3::date GROUP BY 1",
		"percentile_cont($1) WITHIN GROUP (ORDER BY humidity), approx_percentile(humidity, $2) FROM devices",
		"percentile_disc($1::float8[]) WITHIN GROUP (ORDER BY humidity) FROM devices",
		"ntile($1::int) OVER (ORDER BY time), lag(humidity, $2) OVER (ORDER BY time) FROM devices LIMIT $3 OFFSET $4",
		"avg(humidity) OVER (ORDER BY time ROWS $1 PRECEDING) FROM devices",
		"string_agg(state, $1) FROM devices",
		"time AT TIME ZONE $1 FROM devices",
		"date_trunc($1, time, $2), date_bin($3, time, $4), count(*) FROM devices GROUP BY 1, 2",
		"date_part($1, time), to_char(time, $2), to_char(humidity, $3), round(humidity::numeric, $4), state ~ $5 FROM devices",
		"state ILIKE ANY($1), state LIKE ALL($2::text[]) FROM devices",
		"generate_series($1::timestamptz, $2, $3)",
	} {
		session := &sql.Postgres{Zone: "Europe/Rome", Parameters: make([]sql.Parameter, 5)}
		if _, err := Compile("SELECT "+text, CompileOptions{Now: fleetNow, Tables: fleetTable, Postgres: session}); err != nil {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestRefusalsSayWhatToWrite(t *testing.T) {
	for text, want := range map[string]string{
		"time_bucket_gapfill('1h', time), avg(locf(humidity)) FROM devices GROUP BY 1": "as in locf(avg(x))",
		"time_bucket_gapfill('1h', time) FROM devices WHERE time < now() GROUP BY 1":   "start and finish",
		"time_bucket_gapfill(NULL, time, now(), now()) FROM devices GROUP BY 1":        "constant width",
		"time_bucket_gapfil('1h', time) FROM devices GROUP BY 1":                       "time_bucket_gapfill",
		"state FROM devices GROUP BY ROLLUP (state)":                                   "not supported",
		"state FROM devices GROUP BY GROUPING SETS ((state), ())":                      "not supported",
		"state ILIKE ANY(SELECT site FROM twins) FROM devices":                         "not supported",
		"to_char(humidity, 'RN') FROM devices":                                         "not supported",
		"datediff('hour', time, now()) FROM devices":                                   "datediff(hour, …)",
		"count(*) OVER (ORDER BY time ROWS $1 PRECEDING) FROM devices":                 "NULL cannot",
		"lag(time) FROM devices":                                                       "needs OVER",
		"deviceId, last(humidity) FROM devices GROUP BY 1":                             "last(value, time)",
	} {
		if _, _, err := runPostgresDialect(t, sameData{}, "SELECT "+text, &sql.Postgres{}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
}

func TestGapsAreFilledWithinTheRange(t *testing.T) {
	for from, want := range map[string]struct{ rows, warnings int }{
		"$time) FROM devices": {24, 0},
		"$time) FROM devices WHERE $time > '2000-01-01' AND $time < '2040-01-01'":    {24, 1},
		"$time, '2000-01-01', '2000-01-02') FROM devices":                            {1, 1},
		"t, '2000-01-01', '2000-01-03') FROM (SELECT timestamp '2000-01-01' AS t) s": {48, 0},
	} {
		o := Options{Reader: readerOf([]history.Row{message("a", 1, `{"v":1}`)}, 1)}
		got := runQuery(t, "SELECT time_bucket_gapfill('1 hour', "+from+" GROUP BY 1", o)
		if got.err != nil || len(got.rows) != want.rows || len(got.warnings) != want.warnings {
			t.Errorf("%s: %+v, want %+v", from, got, want)
		}
	}
}
