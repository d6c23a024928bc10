package sql

import "testing"

func TestJoinsAndAppliesInAnyOrder(t *testing.T) {
	q := mustParse(t, scripts[4]).statements[0].queries[0]
	if len(q.applies) != 3 || len(q.joins) != 2 {
		t.Fatalf("%d applies, %d joins", len(q.applies), len(q.joins))
	}
	for i, want := range []applyClause{
		{function: "GetArrayElements", alias: "c"},
		{function: "GetRecordProperties", alias: "p", outer: true},
		{function: "GetArrayElements", alias: "z"},
	} {
		if a := q.applies[i]; a.function != want.function || a.alias != want.alias || a.outer != want.outer {
			t.Errorf("apply %d is %+v", i, a)
		}
	}
	if !q.joins[0].left || q.joins[1].left || printExpr(q.joins[1].on) != "1 = 1" {
		t.Errorf("joins %+v %+v", q.joins[0], q.joins[1])
	}
	if got := q.items[1].qualifier; len(got) != 3 || got[2] != "info" {
		t.Errorf("qualifier %v", got)
	}
}

func TestErrorsOfSources(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{"SELECT a FROM s, u", "line 1, column 16: FROM takes only one source; to read several sources, write JOIN, or combine one SELECT per source with UNION"},
		{"SELECT a FROM s OUTER JOIN b ON 1=1", "line 1, column 17: OUTER JOIN is not supported without LEFT; write LEFT OUTER JOIN"},
		{"SELECT a FROM s JOIN b WHERE a = 1", "line 1, column 24: unexpected 'WHERE'; expected ON"},
		{"SELECT a FROM s CROSS APPLY f(x) AS y", "line 1, column 29: unexpected 'f'; expected GetArrayElements or GetRecordProperties"},
		{"SELECT a FROM s CROSS APPLY GetArrayElements(x) WHERE a = 1", "line 1, column 49: unexpected 'WHERE'; expected an alias, as in GetArrayElements(…) AS element"},
		{"SELECT a FROM s CROSS APPLY GetArrayElements(x) CROSS APPLY GetArrayElements(y) b", "line 1, column 49: unexpected 'CROSS'; expected an alias, as in GetArrayElements(…) AS element"},
		{"SELECT DISTINCT a FROM s", "line 1, column 8: SELECT DISTINCT is not supported in a pipeline; use GROUP BY with a window, or query past records with 'gemello sql'"},
	} {
		expectErrors(t, c.text, c.want)
	}
}
