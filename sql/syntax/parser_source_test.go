package syntax

import "testing"

func TestJoinsAndAppliesInAnyOrder(t *testing.T) {
	q := mustParse(t, scripts[4]).Statements[0].Queries[0]
	if len(q.Applies) != 3 || len(q.Joins) != 2 {
		t.Fatalf("%d applies, %d joins", len(q.Applies), len(q.Joins))
	}
	for i, want := range []ApplyClause{
		{Function: "GetArrayElements", Alias: "c"},
		{Function: "GetRecordProperties", Alias: "p", Outer: true},
		{Function: "GetArrayElements", Alias: "z"},
	} {
		if a := q.Applies[i]; a.Function != want.Function || a.Alias != want.Alias || a.Outer != want.Outer {
			t.Errorf("apply %d is %+v", i, a)
		}
	}
	if !q.Joins[0].Left || q.Joins[1].Left || PrintExpr(q.Joins[1].On) != "1 = 1" {
		t.Errorf("joins %+v %+v", q.Joins[0], q.Joins[1])
	}
	if got := q.Items[1].Qualifier; len(got) != 3 || got[2] != "info" {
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
