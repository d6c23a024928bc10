package sql

import (
	"strings"
	"testing"
)

func TestWindowsOverAUnionHaveOneQueryForEachPart(t *testing.T) {
	const u = "WITH u AS (SELECT site, v AS a, v AS b, 'x' AS kind FROM s WHERE v > 0 UNION SELECT hall AS site, c AS a, d AS b, 'y' AS kind FROM r) "
	queries, err := Compile(u+"SELECT UPPER(site) AS site, kind, 'x' AS x, SUM(a) AS a, SUM(b) AS b INTO o FROM u GROUP BY site, kind, Tumbling(second, 5) HAVING SUM(a) > 1;"+
		" SELECT site INTO o2 FROM u", Options{SinglePartition: true})
	if err != nil {
		t.Fatal(err)
	}
	if len(queries) != 4 {
		t.Fatalf("%d queries", len(queries))
	}
	for i, q := range queries[:2] {
		switch {
		case len(q.Union) != 2 || q.Part() != i || !q.TwoStages:
			t.Errorf("part %d: %d parts, is %d, two stages %t", i, len(q.Union), q.Part(), q.TwoStages)
		case len(q.Keys) != 2 || len(q.Args) != 3: // that of HAVING is one of its own, too
			t.Errorf("part %d has %d keys and %d arguments", i, len(q.Keys), len(q.Args))
		case q.UnionHash() != queries[0].UnionHash():
			t.Errorf("part %d is of another union", i)
		}
		for _, line := range []string{`select "site" = UPPER(group 1)`, `select "kind" = group 2`, `select "x" = 'x'`} {
			if !strings.Contains(strings.ReplaceAll(q.plan(), `"`, ""), strings.ReplaceAll(line, `"`, "")) {
				t.Errorf("part %d lacks %s:\n%s", i, line, q.plan())
			}
		}
	}
	for _, q := range queries[2:] {
		if len(q.Union) != 0 || q.UnionHash() != q.Hash() {
			t.Errorf("a projection belongs to a union: %s", q)
		}
	}
}

func TestUnionsThatWindowsCannotRead(t *testing.T) {
	for _, c := range []struct{ script, want string }{
		{"WITH u AS (SELECT CAST(v AS nvarchar(max)) AS v FROM s UNION SELECT v FROM r) SELECT MAX(v) AS m FROM u GROUP BY Tumbling(second, 5)",
			"only some parts of the UNION cast the aggregated column to nvarchar(max); expected the same CAST in all parts"},
		{"WITH u AS (SELECT v FROM s UNION SELECT v FROM r) SELECT v, COUNT(*) AS n FROM u GROUP BY Tumbling(second, 5)", "column v is neither in GROUP BY nor inside an aggregate"},
	} {
		if _, err := Compile(c.script, Options{}); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v", c.script, err)
		}
	}
}
