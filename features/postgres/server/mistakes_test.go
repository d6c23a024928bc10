package server

import (
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgtype"
)

func TestAMistakeIsAnErrorWithItsSQLSTATE(t *testing.T) {
	c := newRig(t).connect()
	for code, queries := range map[string][]string{
		"42883": {"now() > 1700000000", "sum(id) FROM readings", "avg(now())", "true + 1", "interval '1 minute' > 60", "extract(hour FROM 5)"},
		"42804": {"1 FROM readings WHERE now()", "NOT 1", "coalesce(now(), 1)"},
		"42846": {"now()::bigint", "1700000000::timestamptz"},
		"22012": {"1 FROM readings WHERE t > 1 / 0", "interval '1 day' / 0"},
		"22003": {"2147483647 + 1", "g + 9223372036854775807 FROM generate_series(1, 2) g", "g + 2147483647 FROM generate_series(1, 2) g"},
		"22P02": {"id::float8 FROM readings", "'1.5'::int"},
		"22007": {"date '2025-02-30'", "interval 'a while'"},
		"22008": {"make_date(2025, 2, 30)"},
		"54000": {"array_agg(g) FROM generate_series(1, 10001) g", "repeat(id, 2000000) FROM readings"},
	} {
		for _, query := range queries {
			_, err := c.PgConn().Exec(t.Context(), "SELECT "+query).ReadAll()
			if !strings.HasPrefix(codeOf(err), code) {
				t.Errorf("%s: got %v, want %s", query, err, code)
			}
		}
	}
}

func TestAClientThatFetchesOneRowGetsTheErrorBehindIt(t *testing.T) {
	if got := newRig(t).connect().ask("BEGIN; DECLARE c CURSOR FOR SELECT sum(id) FROM readings; FETCH 1 FROM c"); !strings.Contains(got, "42883") {
		t.Errorf("got %s", got)
	}
}

func TestABinaryIntervalKeepsItsParts(t *testing.T) {
	var got pgtype.Interval
	want := pgtype.Interval{Months: 14, Days: -3, Microseconds: 30*3600e6 + 1, Valid: true}
	if err := newRig(t).connect().QueryRow(t.Context(), "SELECT max($1::interval) FROM readings", want).Scan(&got); err != nil || got != want {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
}

func TestALongNumberInAColumnOfFloatsGetsANotice(t *testing.T) {
	if got := newRig(t).connect().ask("SELECT coalesce(8000000000000000001, 0.5)"); got != "[[8000000000000000001]] 01000 I" {
		t.Errorf("got %s", got)
	}
}
