package sql

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/sql/syntax"
)

// everydayExpressions are valid in pipelines too. i is 7.
var everydayExpressions = []struct{ x, want string }{
	{"i || '-' || 1 + 1", `"7-2"`}, {"'a' || NULL", "null"}, {"'Hall' ILIKE 'h%'", "true"}, {"'Hall' NOT ILIKE 'h%'", "false"},
	{"(i / 2.0)::int", "4"}, {"CAST(i / 2.0 AS int)", "3"}, {"-1.5::integer", "-2"}, {"'2.345'::numeric(4, 1)", "2.3"}, {"i::varchar(9) || 'x'", `"7x"`},
	{"NULL IS DISTINCT FROM i", "true"}, {"NULL IS NOT DISTINCT FROM NULL", "true"}, {"(i > NULL) IS NOT TRUE", "true"},
	{`'{"a":{"b":[5]}}'::json->'a'->'b'->>0`, `"5"`},
	{"timestamp '2024-01-31 10:00' + interval '1 month'", `"2024-02-29T10:00:00.0000000Z"`},
	{"date '2024-03-01' - i * interval '1 day' / 2", `"2024-02-26T12:00:00.0000000Z"`},
	{"interval '1h30m' + INTERVAL 1 minute", "5460"},
	{"EXTRACT(epoch FROM date '2024-03-02' - date '2024-03-01')", "86400"},
	{"EXTRACT(dow FROM to_timestamp(i))", "4"},
	{"date_trunc('week', '2024-03-03T23:00:00Z')", `"2024-02-26T00:00:00.0000000Z"`},
	{"date_trunc('day', '2024-03-31T12:00:00Z', 'Europe/Rome')", `"2024-03-30T23:00:00.0000000Z"`},
	{"date_bin('15 min', '2024-03-03T23:44:00Z', '2001-01-01T00:02:00Z')", `"2024-03-03T23:32:00.0000000Z"`},
	{"time_bucket('3 months', '1999-12-31')", `"1999-10-01T00:00:00.0000000Z"`},
	{"to_char(to_timestamp('3.2.2024', 'DD.MM.YYYY'), 'Dy FMDD MON')", `"Sat 3 FEB"`},
	{"greatest(1, NULL, i)", "7"}, {"trunc(1.15, 2)", "1.15"}, {"lpad('a', 4, 'xy')", `"xyxa"`}, {"split_part('a-b', '-', -1)", `"b"`},
	{"width_bucket(i, 0, 10, 5)", "4"}, {"position('b' IN 'abc')", "2"}, {"substring('abc' FROM 2)", `"bc"`},
}

func TestEverydayExpressions(t *testing.T) { expectValues(t, everydayExpressions) }

// everydayPipelines have constructs that older nodes cannot compile.
var everydayPipelines = []string{
	"SELECT COUNT(*) FILTER (WHERE a > 1), median(a), stddev(a), first(a, t), last(a, t) FILTER (WHERE b) FROM s GROUP BY TumblingWindow(minute, 1)",
	"SELECT percentile_cont(0.9) WITHIN GROUP (ORDER BY a), string_agg(b, ',' ORDER BY a DESC), bool_or(c) FROM s GROUP BY TumblingWindow(minute, 1)",
	"SELECT a::float FROM s TIMESTAMP BY to_timestamp(ts) + interval '1 hour'",
}

func TestEverydaySQLSurvivesPrintingAndWaitsForTheUpgrade(t *testing.T) {
	texts := everydayPipelines
	for _, c := range everydayExpressions {
		texts = append(texts[:len(texts):len(texts)], "SELECT "+c.x+" AS v FROM s")
	}
	for _, text := range texts {
		queries, err := Compile(text, Options{})
		if err != nil {
			t.Errorf("%s: %v", text, err)
			continue
		}
		if again, err := Compile(queries[0].String(), Options{}); err != nil || again[0].String() != queries[0].String() {
			t.Errorf("%s is printed as %s, which means something else: %v", text, queries[0], err)
		}
	}
}

func TestPipelinesRefuseWhatNeedsAnEnd(t *testing.T) {
	for text, want := range map[string]string{
		"SELECT now() FROM s": "System.Timestamp()",
		"SELECT COUNT(*) FROM s GROUP BY date_trunc('hour', $time)":                 "WINDOW BOUNDS START",
		"SELECT DISTINCT ON (a) a FROM s":                                           "gemello sql",
		"SELECT SUM(a) OVER (ORDER BY t ROWS 2 PRECEDING) FROM s":                   "LIMIT DURATION",
		"SELECT a FROM s WHERE EXISTS (SELECT 1 FROM t)":                            "gemello sql",
		"SELECT " + strings.Repeat("first(1, ", 40) + "t" + strings.Repeat(")", 40): "more than 4096 operators",
	} {
		if _, err := Compile(text, Options{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.80s: got %v; want %q", text, err, want)
		}
	}
}

// The parser has its own lists of these names, because it does not know the functions.
func TestTheParserKnowsEachEverydayFunction(t *testing.T) {
	for _, f := range everydayFunctions {
		text := f.name + "(a)"
		if strings.HasPrefix(f.name, "::") {
			text = "a" + f.name
		} else if syntax.IsOperator(f.name) {
			continue
		}
		s, errs := syntax.Parse("SELECT "+text, &syntax.Options{Finite: true})
		if errs != nil {
			t.Fatalf("%s: %v", text, errs)
		}
		if c, ok := s.Statements[0].Queries[0].Items[0].Expr.(*syntax.Call); !ok || c.Name != f.name || !s.Borrows {
			t.Errorf("%s is not read as a call from another dialect", text)
		}
	}
}
