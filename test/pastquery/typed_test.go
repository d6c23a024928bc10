package pastquery

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/gemello/gemello/internal/dev/pgserver/pgtest"
	"github.com/gemello/gemello/internal/dev/soak"
)

// typedGrammar has the choices for each {kind} of text, separated by |. A kind that ends in 0 has the simple choices
// of the kind without the 0. The rows of a query do not depend on how ties are broken.
var typedGrammar = map[string]string{
	"n":       "1|2|3|7",
	"compare": "<|<=|>|>=|=|<>",
	"unit":    "minute|hour|day|month|year",
	"zone":    "'UTC'|'America/New_York'|'Europe/Rome'|'CET'",
	"way":     "ASC|DESC|NULLS FIRST",
	"join":    "JOIN|JOIN|LEFT JOIN|LEFT JOIN|RIGHT JOIN",
	"key":     "deviceId|deviceId|fw",
	"extreme": "min|max",
	"number0": "t|t|(rssi + 0)|{n}.5::float8",
	"number": "({number} + {number})|({number} - rssi)|({number} * {n})|({number} / 4)|abs({number})|round({number})|coalesce(rssi, {number})|" +
		"date_part('epoch', {interval})|date_part('{unit}', {interval})|date_part('{unit}', {time})|date_part('minute', {clock})|{integer}::float8|" +
		"CASE WHEN {test} THEN {number} ELSE {n} END|nullif({number}, 21)|greatest({number}, {number})",
	"integer0": "{n}|t::int|(NOT door)::int|(serial % 10)::int",
	"integer":  "({integer} / {n})|({integer} - {integer})|length({text})|({date} - {date})",
	"long":     "serial|(serial - {integer})|(serial / {n})|coalesce(serial, {n})",
	"text0":    "fw|fw|deviceId|'10'::text",
	"text":     "upper({text})|left({text}, {n})|concat({text}, {integer})|coalesce({text}, 'none')|({interval})::text|({time} + {interval})::text|to_char({time}, 'YYYY-MM-DD HH24')|to_char({interval}, 'DD HH24:MI:SS')|least({text}, {text})",
	"date0":    "due|due|date '2025-10-2{n}'",
	"date":     "({time})::date|({date} + {integer})|make_date(2025, {n}, 2{n})|coalesce({date}, {date})",
	"local0":   "read_at|read_at|timestamp '2025-11-02 0{n}:30'",
	"local":    "({date} + {interval})|({date} + {clock})|({local} - {interval})|({instant} AT TIME ZONE {zone})|({time})::timestamp|date_trunc('{unit}', {local})",
	"instant0": "time|time|seen|timestamptz '2025-10-26 0{n}:30'",
	"instant":  "({instant} + {interval})|({instant} - {interval})|({local} AT TIME ZONE {zone})|({time})::timestamptz|date_trunc('{unit}', {instant})|coalesce({instant}, {time})",
	"time":     "{instant}|{instant}|{local}|{date}",
	"clock0":   "time::time|read_at::time|time '1{n}:30'",
	"clock":    "({clock} + {interval})|({instant})::time|({interval})::time",
	"interval0": "(time - seen)|(time - read_at)|interval '{n} days'|interval '{n}1 hours'|interval '{n} mons -{n} days 1 s'|interval '1 year'|" +
		"interval '-{n}.5 weeks'",
	"interval": "({instant} - {time})|({clock} - {clock})|({interval} + {interval})|({interval} - {interval})|(- {interval})|(t * {interval0})|({interval} / 4)|" +
		"CASE WHEN {test} THEN {interval} ELSE {interval} END|coalesce({interval}, '1 mon')|greatest({interval}, {interval})|nullif({interval}, '48 hours')|age({time}, {time})|" +
		"justify_hours({interval})|justify_days({interval})|justify_interval({interval})|date_trunc('{unit}', {interval})|make_interval(0, {n}, 0, {integer}, 30)",
	"test0": "door|(t {compare} {n})|(rssi {compare} -70)|(due {compare} '2025-10-25')|(read_at {compare} '2025-10-25 08:00')|(fw {compare} '9.5')|(fw = '2025-10-25T07:00:00Z')",
	"test": "({number} {compare} {number})|({text} {compare} {text})|({time} {compare} {time})|({interval} {compare} {interval})|({clock} {compare} '12:00')|" +
		"({long} {compare} 8000000000000000001)|({any} IS NULL)|(NOT {test})|({test} AND {test})|({test} OR {test})|({interval} BETWEEN '24 hours' AND '1 mon')|({number} IN (21, 7))",
	"ordered":  "{number}|{long}|{text}|{time}|{clock}|{interval}",
	"any":      "{ordered}|{ordered}|{ordered}|{test}",
	"group":    "{extremum}|{extremum}|{test}",
	"extremum": "{number}|{long}|{text}|{time}|{clock}|justify_interval({interval})",
	"total":    "count({any})|{extreme}({extremum})|{extreme}({extremum})|sum({number})|avg({number})|sum({interval})|avg({interval})|bool_or({test})",
	"query": "SELECT {any}, {any} FROM devices ORDER BY devices.time|SELECT time FROM devices WHERE {test} ORDER BY {any} {way}, time|" +
		"SELECT min(time), count(*) FROM devices GROUP BY {interval} ORDER BY 1|" + // any of the equal intervals can stand for a group
		"SELECT {group}, count(*), {total} FROM devices GROUP BY 1 ORDER BY 1 {way}|SELECT {total} FILTER (WHERE {test}), {total}, count(DISTINCT {any}) FROM devices|" +
		"SELECT {total} OVER (PARTITION BY deviceId ORDER BY time ROWS {n} PRECEDING), dense_rank() OVER (ORDER BY {any}), lag({any}) OVER (ORDER BY time) FROM devices ORDER BY time|" +
		"SELECT deviceId, sum(step), avg(step), max(step + {interval}) FROM (SELECT *, time - lag(time) OVER (ORDER BY time) AS step FROM devices) s GROUP BY 1 ORDER BY 2, 1|" +
		"SELECT DISTINCT ON (deviceId) deviceId, time FROM devices ORDER BY deviceId, {ordered} {way}, time|" +
		"SELECT string_agg({text}, ',' ORDER BY {ordered} {way}, time) FROM devices|" +
		"SELECT v, count(*), {total} FROM devices {join} (SELECT {key} AS k, {extreme}({number}) AS v FROM devices WHERE {test} GROUP BY 1) h ON {key} = k AND {test} GROUP BY 1 ORDER BY 1|" +
		"SELECT time, k, v, w FROM devices {join} (SELECT {key} AS k, t AS v FROM devices WHERE {test} ORDER BY time LIMIT {n}) h ON {key} = k AND t {compare} v " +
		"{join} (VALUES ('d1', 1), ('beta', 2)) o(id, w) ON id = k WHERE {test} ORDER BY 1, 2, 3, 4|" +
		"SELECT w, count(*), {total} FROM (VALUES ('d1', 1), ('d1', 2), ('beta', 2), ('d2', 1), ('x', 3)) o(id, w) LEFT JOIN devices ON id = {key} AND {test} GROUP BY 1 ORDER BY 1|" +
		"SELECT time, count({any}) OVER (PARTITION BY {key}) FROM devices ORDER BY 1|" +
		"SELECT {number} IN (SELECT {number} FROM devices WHERE {test}), count(*) FROM devices GROUP BY 1 ORDER BY 1|" +
		"SELECT time FROM devices JOIN (SELECT deviceId AS k, {extreme}({instant}) AS v FROM devices GROUP BY 1) h ON deviceId = k AND {instant} = v ORDER BY 1|" +
		"SELECT time FROM (SELECT time, rank() OVER (PARTITION BY {key} ORDER BY {ordered} {way}) AS place FROM devices) r WHERE place <= {n} ORDER BY 1|" +
		"SELECT time, percentile_cont(0.{n}) WITHIN GROUP (ORDER BY {number}) FROM (SELECT * FROM devices ORDER BY {ordered} {way}, time LIMIT {n}) l GROUP BY 1 ORDER BY 1|" +
		"SELECT count(*) FROM devices WHERE {interval} IN (SELECT {interval} FROM devices WHERE {test})",
}

// typedText returns a random text of a kind.
func typedText(random *rand.Rand, kind string, depth int) string {
	choices := typedGrammar[kind]
	if simple, recurses := typedGrammar[kind+"0"]; recurses {
		depth--
		if depth < 0 || random.IntN(3) == 0 {
			choices = simple
		}
	}
	text := pickFrom(random, choices)
	for strings.Contains(text, "{") {
		before, rest, _ := strings.Cut(text, "{")
		inner, after, _ := strings.Cut(rest, "}")
		text = before + typedText(random, inner, depth) + after
	}
	return text
}

func TestRandomExpressionsOverMessyDataAgreeWithPostgreSQL(t *testing.T) {
	conn, queries := pgtest.Start(t), 300
	if soak.On() {
		queries = 3000
	}
	for seed, zone := range []string{"UTC", "America/New_York", "Europe/Rome", "Asia/Kolkata"} {
		random := rand.New(rand.NewPCG(uint64(seed), 83))
		table := newTypedTable(t, random)
		if _, err := askPostgreSQL(t, conn, table.load, zone); err != nil {
			t.Fatal(err)
		}
		for range queries {
			text := typedText(random, "query", 2)
			want, wantErr := askPostgreSQL(t, conn, text, zone)
			got, _, err := table.ask(t, text, zone)
			if err != nil || wantErr != nil {
				t.Errorf("in %s, %s: got the error %v, and PostgreSQL %v", zone, text, err, wantErr)
			} else if d := textDifference(got, want); d != "" {
				t.Errorf("in %s, %s: %s", zone, text, d)
			}
		}
		if table.files.rows.Load() == 0 {
			t.Error("no query has read the columns of a file")
		}
	}
}
