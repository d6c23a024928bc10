package past

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/internal/dev/pgserver/pgtest"
	"github.com/gemello/gemello/internal/dev/soak"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/history/historytest"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// fleetNow is ten days after the clocks of Europe went forward.
var fleetNow = time.Date(2026, 4, 8, 13, 20, 0, 0, time.UTC)

// sameData is the same readings and twins as a history, and as the statements that load them into PostgreSQL.
type sameData struct {
	reader *historytest.Reader
	load   string
}

func newSameData(seed uint64) sameData {
	random := rand.New(rand.NewPCG(seed, 1))
	load := `CREATE TABLE devices (time timestamptz, deviceId text COLLATE "C", temperature float8, humidity float8, state text COLLATE "C", door bool, sampled timestamptz);
		CREATE TABLE twins (deviceId text COLLATE "C", site text COLLATE "C");`
	var messages, twins []history.Row
	for at := fleetNow.AddDate(0, 0, -42); at.Before(fleetNow); at = at.Add(time.Duration(1+random.IntN(4*3600_000)) * time.Millisecond) {
		if whole := at.Truncate(time.Hour).Add(time.Hour); random.IntN(8) == 0 && whole.Before(fleetNow) {
			at = whole // on the edge of a bucket
		}
		body := map[string]any{
			"temperature": float64(40+random.IntN(90)) / 4, "humidity": 30 + random.IntN(41), "door": random.IntN(3) == 0,
			"state": []string{"run", "run", "idle", "fault"}[random.IntN(4)], "sampled": at.Add(-time.Duration(random.IntN(72)) * time.Hour),
		}
		for _, name := range []string{"temperature", "state", "door", "sampled"} {
			if random.IntN(9) == 0 {
				delete(body, name)
			}
		}
		text, _ := json.Marshal(body)
		device := fmt.Sprint("d-", random.IntN(1+random.IntN(5)))
		messages = append(messages, history.Row{Key: []byte(device), Time: at.UnixMilli(), Offset: int64(len(messages)), Body: text})
		load += fmt.Sprintf(`INSERT INTO devices SELECT * FROM jsonb_populate_record(NULL::devices, '%s'::jsonb || '{"time": "%s", "deviceid": "%s"}');`, text, at.Format(time.RFC3339Nano), device)
	}
	for i, site := range []string{"a", "a", "b", "c", "b", "a"} {
		twins = append(twins, history.Row{Key: fmt.Append(nil, "d-", i+1), Offset: int64(i), Body: fmt.Appendf(nil, `{"deviceId":"d-%d","tags":{"site":%q}}`, i+1, site)})
		load += fmt.Sprintf("INSERT INTO twins VALUES ('d-%d', '%s');", i+1, site)
	}
	f := sameData{readerOf(messages, 64), load}
	f.reader.Sources[syntax.TwinsSource] = [][]history.Row{twins}
	return f
}

func fleetTable(name string) (sql.SourceTable, error) {
	if strings.EqualFold(name, "twins") {
		return sql.NewSourceTable(syntax.TwinsSource, []sql.Column{{Name: "deviceId", Type: syntax.TypeText}, {Name: "site", Type: syntax.TypeText, Path: []string{"tags", "site"}}}), nil
	}
	return sql.NewSourceTable(name, []sql.Column{
		{Name: "temperature", Type: syntax.TypeDouble}, {Name: "humidity", Type: syntax.TypeDouble}, {Name: "state", Type: syntax.TypeText},
		{Name: "door", Type: syntax.TypeBoolean}, {Name: "sampled", Type: syntax.TypeTimestamp},
	}), nil
}

// cell is a value in a form that both sides can have.
type cell struct {
	text   string
	number float64
}

func cellOf(v windows.Value) cell {
	switch v.Kind() {
	case windows.Null:
		return cell{text: "NULL"}
	case windows.Bigint:
		return cell{number: float64(v.Bigint())}
	case windows.Float:
		return cell{number: v.Float()}
	case windows.Datetime:
		return cell{text: v.Datetime().String()}
	case windows.Bit:
		return cell{text: strconv.FormatBool(v.Bit())[:1]}
	}
	return cell{text: strings.Clone(v.Str())}
}

// typesByOID are the types of PostgreSQL's columns.
var typesByOID = map[uint32]syntax.Type{
	16: syntax.TypeBoolean, 20: syntax.TypeBigint, 23: syntax.TypeInteger, 25: syntax.TypeText, 701: syntax.TypeDouble, 1700: syntax.TypeNumeric,
	1082: syntax.TypeDate, 1083: syntax.TypeTime, 1114: syntax.TypeLocalTimestamp, 1184: syntax.TypeTimestamp, 1186: syntax.TypeInterval,
}

func parseCell(text []byte, t syntax.Type) cell {
	switch s := string(text); {
	case text == nil:
		return cell{text: "NULL"}
	case t >= syntax.TypeInteger && t <= syntax.TypeDouble:
		n, _ := strconv.ParseFloat(s, 64)
		return cell{number: n}
	case t >= syntax.TypeDate && t <= syntax.TypeTimestamp:
		at, _ := windows.ParseTime(s)
		return cell{text: at.String()}
	case t == syntax.TypeTime || t == syntax.TypeInterval:
		i, _ := civil.ParseInterval(s)
		return cell{number: civil.Seconds(i.Length())}
	}
	return cell{text: string(text)}
}

func compareCells(a, b cell) int {
	if math.Abs(a.number-b.number) <= 2e-6+1e-13*math.Abs(a.number) { // PostgreSQL's intervals have microseconds
		b.number = a.number
	}
	return cmp.Or(strings.Compare(a.text, b.text), cmp.Compare(a.number, b.number))
}

// runPostgresDialect returns the columns and rows of a query, and fails the test if the query warns.
func runPostgresDialect(t *testing.T, f sameData, text string, session *sql.Postgres) (q *Query, rows [][]cell, err error) {
	if q, err = Compile(text, CompileOptions{Now: fleetNow, Tables: fleetTable, Postgres: session}); err != nil {
		return nil, nil, err
	}
	_, err = q.Run(t.Context(), Options{
		Reader: f.reader, To: math.MaxInt64, Measured: true,
		Warn: func(w warning.Coded) {
			if w.Code == BadRecords {
				t.Errorf("%s: %s", text, w.Message)
			}
		},
		Values: func(values []windows.Value) error {
			var row []cell
			for i, v := range values {
				if length, ok := civil.IntervalIn(&v); ok && q.Result[i].Type == syntax.TypeInterval {
					v = windows.FloatOf(civil.Seconds(length.Length()))
				}
				row = append(row, cellOf(v))
			}
			rows = append(rows, row)
			return nil
		},
	})
	return q, rows, err
}

func TestQueriesGiveTheRowsOfPostgreSQL(t *testing.T) {
	conn := pgtest.Start(t)
	f := newSameData(1)
	_, err := conn.Exec(t.Context(), f.load).ReadAll()
	file, readErr := os.ReadFile("testdata/postgres.sql")
	if err := cmp.Or(err, readErr); err != nil {
		t.Fatal(err)
	}
	now := "('" + fleetNow.Format(time.RFC3339) + "'::timestamptz)"
	withClock := strings.NewReplacer("now()", now, "current_date", "("+now+"::date)", "'today'", "date_trunc('day', "+now+")")
	for i, zone := range []string{"UTC", "Europe/Rome", "Asia/Kolkata"} {
		queries := strings.Split(strings.TrimSuffix(string(file), ";\n"), ";\n")
		g := queryMaker{rand.New(rand.NewPCG(uint64(i), 2))}
		for range map[bool]int{false: 70, true: 3000}[soak.On()] {
			queries = append(queries, g.query())
		}
		for _, text := range queries {
			results, err := conn.Exec(t.Context(), "SET jit = off; SET TIME ZONE '"+zone+"'; "+withClock.Replace(text)).ReadAll()
			if err != nil {
				t.Errorf("PostgreSQL refuses %s: %v", text, err)
				continue
			}
			theirs := results[len(results)-1]
			q, got, err := runPostgresDialect(t, f, text, &sql.Postgres{Zone: zone})
			if err != nil {
				t.Errorf("%s: %v", text, err)
				continue
			}
			want := make([][]cell, len(theirs.Rows))
			for c, field := range theirs.FieldDescriptions {
				ours, kind := q.Result[c], typesByOID[field.DataTypeOID]
				sameType := ours.Type == kind || ours.Type == syntax.TypeUnknown && kind == syntax.TypeText || min(ours.Type, kind) >= syntax.TypeInteger && max(ours.Type, kind) <= syntax.TypeDouble
				if !strings.EqualFold(ours.Name, field.Name) || !sameType {
					t.Errorf("%s: column %d is %s %v, want %s %v", text, c+1, ours.Name, ours.Type, field.Name, kind)
				}
				for r, row := range theirs.Rows {
					want[r] = append(want[r], parseCell(row[c], kind))
				}
			}
			compareRows := func(a, b []cell) int { return slices.CompareFunc(a, b, compareCells) }
			if order := strings.LastIndex(text, "ORDER BY"); order <= strings.LastIndex(text, "FROM") || strings.Count(text[order:], ")") > strings.Count(text[order:], "(") || strings.Contains(text, "DISTINCT ON") {
				slices.SortFunc(got, compareRows)
				slices.SortFunc(want, compareRows)
			}
			for r := range max(len(got), len(want)) {
				if r >= min(len(got), len(want)) || compareRows(got[r], want[r]) != 0 {
					t.Errorf("in %s, %s: %d rows, want %d; from row %d on: %v, want %v", zone, text, len(got), len(want), r, got[r:min(r+1, len(got))], want[r:min(r+1, len(want))])
					break
				}
			}
		}
	}
}

// queryMaker makes random queries whose rows do not depend on the order in which ties are broken.
type queryMaker struct{ *rand.Rand }

// pick returns one of some templates, with each {kind} in it replaced by a random text of that kind.
func (g queryMaker) pick(templates ...string) string {
	text := templates[g.IntN(len(templates))]
	for {
		before, rest, found := strings.Cut(text, "{")
		if !found {
			return text
		}
		kind, after, _ := strings.Cut(rest, "}")
		text = before + g.pick(queryGrammar[kind]...) + after
	}
}

func (g queryMaker) query() string { return g.pick(queryGrammar["query"]...) }

var queryGrammar = map[string][]string{
	"n":        {"1", "2", "3", "7"},
	"number":   {"temperature", "humidity", "temperature", "humidity / 4", "coalesce(temperature, -1) * {n}", "extract(hour from time)", "temperature::int % {n}", "CASE WHEN {test} THEN humidity END"},
	"unit":     {"hour", "day", "week", "month", "minute"},
	"interval": {"interval '{n} days'", "interval '{n}0 hours'", "'{n} weeks'::interval", "{n} * interval '1 day 90 minutes'", "interval '1 month'"},
	"moment":   {"now() - {interval}", "date_trunc('{unit}', now() - {interval})", "current_date - {n}", "'2026-03-29 0{n}:00'", "date '2026-03-2{n}'", "timestamp '2026-04-0{n} 12:00'"},
	"time":     {"time", "time", "time", "time::date", "date_trunc('{unit}', time)", "sampled", "time + {interval}"},
	"compare":  {"<", "<=", ">", ">=", ">", "<>"},
	"test":     {"temperature {compare} 2{n}", "{time} {compare} {moment}", "state IN ('run', 'fault')", "door", "temperature IS NULL", "deviceId = 'd-{n}'", "time BETWEEN {moment} AND {moment}", "time::date = current_date - {n}"},
	"where":    {"true", "{test}", "{test} AND {test}", "{test} OR {test}", "NOT ({test})", "deviceId IN (SELECT deviceId FROM twins WHERE site = 'a')", "humidity > (SELECT avg(humidity) FROM devices WHERE {test})"},
	"key": {
		"deviceId", "state", "door", "date_trunc('{unit}', time)", "date_trunc('{unit}', sampled)", "time::date", "date_bin('{n}0 hours', time, '2026-01-0{n} 0{n}:00')",
		"floor(extract(epoch from time) / 86400) * 86400", "extract(dow from time)", "to_char(time, 'YYYY-MM')", "date_trunc('{unit}', time AT TIME ZONE 'America/Chicago')",
	},
	"function":  {"sum", "avg", "min", "max", "count", "stddev"},
	"aggregate": {"count(*)", "{function}({number})", "{function}({number}) FILTER (WHERE {test})", "percentile_cont(0.{n}) WITHIN GROUP (ORDER BY {number})", "count(DISTINCT {number})"},
	"direction": {"", "DESC", "NULLS FIRST", "DESC NULLS LAST"},
	"start":     {"UNBOUNDED PRECEDING", "{n} PRECEDING", "CURRENT ROW"},
	"end":       {"UNBOUNDED FOLLOWING", "{n} FOLLOWING", "CURRENT ROW"},
	"partition": {"", "PARTITION BY {key}", "PARTITION BY deviceId"},
	"over": {
		"{function}({number}) OVER ({partition} ORDER BY time {direction} ROWS BETWEEN {start} AND {end})",
		"{function}({number}) OVER ({partition} ORDER BY time ROWS BETWEEN 7 PRECEDING AND {n} PRECEDING)",
		"{function}({number}) OVER ({partition} ORDER BY temperature {direction} RANGE BETWEEN {start} AND {end})",
		"{function}({number}) OVER ({partition} ORDER BY time {direction} RANGE interval '{n}0 hours' PRECEDING)",
		"{function}({number}) OVER ({partition})", "{function}({number}) OVER ({partition} ORDER BY {key} {direction})",
		"rank() OVER ({partition} ORDER BY {number} {direction})", "dense_rank() OVER ({partition} ORDER BY {key} {direction})",
		"lag({number}, {n}) OVER ({partition} ORDER BY time)", "lead({number}, {n}, 0) OVER ({partition} ORDER BY time DESC)",
		"first_value({number}) OVER ({partition} ORDER BY time ROWS BETWEEN {start} AND {end})",
		"last_value({number}) OVER ({partition} ORDER BY time ROWS BETWEEN {n} FOLLOWING AND 7 FOLLOWING)", "ntile({n}) OVER ({partition} ORDER BY time)",
	},
	"source": {"devices", "devices", "(SELECT * FROM devices WHERE {test}) s", "(SELECT * FROM devices ORDER BY {number} {direction}, time LIMIT {n}00 OFFSET {n}) s", "devices {join} twins USING (deviceId)"},
	"pair":   {"a.state = b.state", "a.v {compare} b.v", "b.v + {n} {compare} a.v", "a.state {compare} b.state", "a.time BETWEEN b.time AND b.time + {interval}", "b.time BETWEEN a.time - {interval} AND a.time"},
	"join":   {"JOIN", "LEFT JOIN"},
	"outer":  {"JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN"},
	"set":    {"UNION", "UNION ALL", "INTERSECT", "EXCEPT"},
	"query": {
		"SELECT {key} AS k, {aggregate} AS a, {aggregate} AS b FROM {source} WHERE {where} GROUP BY 1 ORDER BY 1 {direction}",
		"SELECT {key} AS k, {key} AS l, {aggregate} AS a FROM {source} WHERE {where} GROUP BY k, l HAVING count(*) > {n}",
		"SELECT time, {number} AS v FROM {source} WHERE {where} ORDER BY v {direction}, time LIMIT {n}0 OFFSET {n}",
		"SELECT time, {over} AS a, {over} AS b FROM {source} WHERE {where} ORDER BY time",
		"SELECT DISTINCT ON (1) {key} AS k, time, {number} AS v FROM {source} WHERE {where} ORDER BY 1, 3 {direction}, time DESC",
		"SELECT a.deviceId, t.site, a.v FROM (SELECT deviceId, {aggregate} AS v FROM devices WHERE {where} GROUP BY 1) a {outer} twins t ON t.deviceId = a.deviceId AND t.site {compare} 'b' AND a.v > {n} WHERE a.v IS NULL OR a.v > {n}",
		"SELECT t.deviceId, {aggregate} AS v FROM twins t {join} (SELECT time, deviceId AS id, temperature, humidity, state, door, sampled FROM devices) d ON id = t.deviceId AND ({test}) GROUP BY 1",
		"SELECT deviceId, (SELECT {aggregate} FROM devices d WHERE d.deviceId = t.deviceId AND ({test})) AS v FROM twins t",
		"SELECT count(*), sum(a.v), sum(b.v) AS w FROM (SELECT time, state, {number} AS v FROM devices WHERE {test}) a {join} (SELECT time, state, {number} AS v FROM devices LIMIT 9999) b ON {pair} AND {pair} AND {pair}",
		"SELECT deviceId, state FROM devices WHERE {where} {set} SELECT deviceId, state FROM devices WHERE {where}",
		"SELECT count(*) FROM devices WHERE humidity / 4 NOT IN (SELECT {number} FROM devices WHERE {test} AND humidity = 4{n})",
	},
}
