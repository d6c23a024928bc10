package sql

import (
	"errors"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql/syntax"
)

// finiteSeeds are valid as finite scripts, and refused in pipelines.
var finiteSeeds = []string{
	"SELECT TOP 10 deviceId, MAX(t) AS hottest FROM devices GROUP BY deviceId ORDER BY hottest DESC",
	"SELECT COUNT(*) FROM s HAVING SUM(a) > 1",
	"SELECT a FROM s GROUP BY a",
	"SELECT DISTINCT a, b + 1 FROM s",
	"SELECT TOP (1) * FROM s",
	"SELECT a FROM s LIMIT 5",
	"SELECT a FROM s limit WHERE limit.a > 1 LIMIT 5",
	"SELECT a, b FROM s ORDER BY 2 DESC NULLS FIRST, a + c ASC NULLS LAST LIMIT 0",
	"(SELECT a FROM s ORDER BY a)",
	"(SELECT a FROM s) UNION SELECT COUNT(*) AS a FROM t ORDER BY a LIMIT 1",
	"WITH m AS (SELECT deviceId, AVG(a) AS a FROM devices GROUP BY deviceId, SessionWindow(minute, 1, 5)) SELECT MAX(a) FROM m WHERE deviceId IN ('a', 'b')",
	"SELECT s.a FROM s JOIN t ON s.k = t.k AND DATEDIFF(second, s, t) BETWEEN 0 AND 1 ORDER BY t.b",
}

func TestPipelinesPointToQueriesOverThePast(t *testing.T) {
	for _, text := range finiteSeeds {
		if _, err := Compile(text, Options{Finite: true}); err != nil {
			t.Errorf("%s: %v", text, err)
		}
		if _, err := Compile(text, Options{}); err == nil || !strings.Contains(err.Error(), "'gemello sql'") {
			t.Errorf("%s as a pipeline: %v", text, err)
		}
	}
}

func TestErrorsOfFiniteScripts(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{"SELECT a INTO x FROM s SELECT b INTO y FROM s", "column 24: a query over the past has only one result"},
		{"SELECT a, COUNT(*) FROM s", "column 8: the column a is neither in GROUP BY nor inside an aggregate"},
		{"SELECT a FROM s GROUP BY a ORDER BY b", "column 37: the column b is neither in GROUP BY nor inside an aggregate"},
		{"SELECT * FROM s GROUP BY a", "column 8: SELECT * is not allowed in a query with GROUP BY"},
		{"SELECT a FROM s WHERE SUM(a) > 1", "column 23: the aggregate SUM is allowed only in SELECT, HAVING and ORDER BY"},
		{"SELECT COUNT(*) FROM s WINDOW BOUNDS START", "column 24: WINDOW BOUNDS requires GROUP BY with a window"},
		{"SELECT a FROM s ORDER BY 2", "column 26: the query has no column 2 to sort by; expected a position from 1 to 1"},
		{"SELECT a FROM s ORDER BY 0", "column 26: the query has no column 0"},
		{"SELECT a, * FROM s ORDER BY 2", "column 29: ORDER BY cannot count columns after *"},
		{"SELECT a FROM s ORDER BY 'a'", "column 26: ORDER BY cannot sort by the constant 'a'"},
		{"SELECT a FROM s ORDER BY a NULLS", "expected FIRST or LAST"},
		{"SELECT a FROM s ORDER BY nothing(a)", "column 26: "},
		{"SELECT TOP 1 a FROM s LIMIT 1", "column 23: the query has both TOP and LIMIT"},
		{"SELECT a FROM s LIMIT 1, 2", "column 24: LIMIT takes only one number"},
		{"SELECT a FROM s LIMIT 1.5", "column 23: unexpected number 1.5; expected an integer"},
		{"SELECT a FROM s LIMIT 1 ORDER BY a", "column 25: ORDER is in the wrong place"},
		{"SELECT a FROM s ORDER BY a UNION SELECT a FROM t", "column 17: ORDER BY and LIMIT cannot stand before UNION"},
		{"SELECT DISTINCT * FROM s", "SELECT DISTINCT cannot be used with *"},
	} {
		if _, err := Compile(c.text, Options{Finite: true}); err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s:\n got %v\nwant %s", c.text, err, c.want)
		}
	}
}

func FuzzFiniteScripts(f *testing.F) {
	for _, seeds := range [][]string{finiteSeeds, operatorSeeds, {hoppingQuery}} {
		for _, text := range seeds {
			f.Add(text)
		}
	}
	f.Fuzz(func(t *testing.T, text string) {
		queries, err := Compile(text, Options{Finite: true, SinglePartition: true})
		if _, ok := errors.AsType[*syntax.Error](err); err != nil && !ok {
			t.Fatalf("%T is no *Error", err)
		}
		Senders(queries)
		for _, q := range queries {
			if len(q.sortKeys) != len(queries[0].sortKeys) {
				t.Fatal("the parts of the UNION have different sort keys")
			}
			for _, c := range q.OutputColumns() {
				if strings.HasPrefix(c.Name, sortKeyAlias) {
					t.Fatal("a sort key has remained a column")
				}
			}
		}
	})
}

func TestAConditionMayReadAColumnBehindTheStarsOfAJoin(t *testing.T) {
	const text = `WITH joined AS (SELECT *, b.* FROM s a JOIN s b ON a.k = b.k AND DATEDIFF(second, a, b) BETWEEN 0 AND 5),
		named AS (SELECT p.*, p AS deviceId FROM joined)
		SELECT COUNT(*) FROM named a WHERE a.deviceId = v`

	if _, err := Compile(text, Options{Finite: true}); err != nil {
		t.Error(err)
	}
}
