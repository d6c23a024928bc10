package sql

import "testing"

func TestAggregatesOverValuesAreWrittenAsInAzure(t *testing.T) {
	const g = " FROM s GROUP BY deviceId, TumblingWindow(second, 10)"
	for _, c := range []struct{ call, want string }{
		{"count(distinct a)", "COUNT(DISTINCT a)"},
		{"PERCENTILE_CONT(0.9) OVER (ORDER BY a + 1 DESC)", "PERCENTILE_CONT(0.9) OVER (ORDER BY a + 1 DESC)"},
		{"Percentile_Disc(1) OVER (ORDER BY a ASC)", "PERCENTILE_DISC(1.0) OVER (ORDER BY a)"},
		{"APPROX_PERCENTILE(a, 0.5)", "APPROX_PERCENTILE(a, 0.5)"},
		{"TopOne() OVER (ORDER BY a DESC, b)", "TopOne() OVER (ORDER BY a DESC, b)"},
		{"CollectTop(2, a.b) OVER (ORDER BY a)", "CollectTop(2, a.b) OVER (ORDER BY a)"},
		{"Collect()", "Collect()"},
		{"STRING_AGG(a, ', ')", "STRING_AGG(a, ', ')"},
	} {
		q := compileOne(t, "SELECT "+c.call+" AS x"+g)
		if got := q.AggregateText(0); got != c.want || len(q.Aggregates) != 1 {
			t.Errorf("%s: %d aggregates, %s", c.call, len(q.Aggregates), got)
		}
	}
	for _, c := range []struct{ call, want string }{
		{"SUM(DISTINCT a)", "line 1, column 8: SUM(DISTINCT …) is not supported; only COUNT takes DISTINCT, so group by the value in an earlier step instead"},
		{"PERCENTILE_CONT(0.9)", "line 1, column 8: PERCENTILE_CONT requires a sort order; expected PERCENTILE_CONT(…) OVER (ORDER BY …)"},
		{"PERCENTILE_CONT(95) OVER (ORDER BY a)", "line 1, column 24: PERCENTILE_CONT cannot compute the percentile 95; expected a number from 0 to 1, such as 0.95"},
		{"PERCENTILE_CONT(0.9) OVER (ORDER BY a, b)", "line 1, column 47: PERCENTILE_CONT takes only one ORDER BY expression"},
		{"TopOne()", "line 1, column 8: TOPONE requires a sort order; expected TOPONE(…) OVER (ORDER BY …)"},
		{"CollectTop(0) OVER (ORDER BY a)", "line 1, column 19: CollectTop cannot return 0 records; expected an integer from 1 to 10000"},
		{"Collect() OVER (ORDER BY a)", "line 1, column 18: COLLECT does not take an OVER clause; remove it"},
		{"STRING_AGG(a, b)", "line 1, column 22: the separator of STRING_AGG is not a string literal; expected a string such as ', '"},
		{"PERCENTILE_CONT(0.5) WITHIN GROUP (a)", "line 1, column 43: unexpected 'a'; expected ORDER BY"},
		{"Collect(SUM(a))", "line 1, column 16: the aggregate SUM cannot be used inside another aggregate; compute it in an earlier step"},
		{"MAX(IF(a, 1, 0))", "line 1, column 12: unknown function IF; expected IIF"},
	} {
		if _, err := Compile("SELECT "+c.call+g, Options{}); err == nil || err.Error() != c.want {
			t.Errorf("%s:\n got %v\nwant %s", c.call, err, c.want)
		}
	}
	if _, err := Compile("SELECT Collect() FROM s", Options{}); err == nil {
		t.Error("a list without a window")
	}
}

// A function that is about whole records means those of the step that it reads.
func TestWholeRecordsOfSteps(t *testing.T) {
	const top = " GROUP BY TumblingWindow(second, 10)"
	for _, c := range []struct {
		text, same string
		equal      bool
	}{
		{"WITH a AS (SELECT * FROM s) SELECT Collect() AS x FROM a" + top, "SELECT Collect() AS x FROM s" + top, true},
		{"WITH a AS (SELECT v FROM s) SELECT Collect() AS x FROM a" + top, "SELECT Collect() AS x FROM s" + top, false},
		{"WITH a AS (SELECT v, w FROM s), b AS (SELECT w FROM a) SELECT Collect() AS x FROM b" + top, "WITH a AS (SELECT w FROM s) SELECT Collect() AS x FROM a" + top, true},
	} {
		if got, want := compileOne(t, c.text), compileOne(t, c.same); (got.Hash() == want.Hash()) != c.equal {
			t.Errorf("%s:\n%s\n%s", c.text, got.plan(), want.plan())
		}
	}
}
