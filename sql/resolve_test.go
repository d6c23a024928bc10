package sql

import (
	"slices"
	"strings"
	"testing"
)

func TestBracketsAfterAnAliasGiveTheMemberOfThePayload(t *testing.T) {
	const payload = `{"$time":1,"$tags":{"site":2}}`

	for script, want := range map[string]string{
		"SELECT d.[$time] AS t, d.[$tags].site FROM devices d":                       `{"t":1,"site":2}`,
		`SELECT (d).[$TIME] AS t, (d."$tags").site FROM devices d`:                   `{"t":1,"site":2}`,
		"SELECT d.[$tags].* FROM devices d":                                          `{"site":2}`,
		"WITH a AS (SELECT * FROM devices) SELECT a.[$time], a.[$tags].site FROM a":  `{"$time":1,"site":2}`,
		"WITH a AS (SELECT d.[$time] AS t FROM devices d) SELECT t FROM a":           `{"t":1}`,
		"SELECT d.[$tags].site FROM devices d GROUP BY d.[$tags], Tumbling(hour, 1)": `{"site":2}`,
	} {
		if got := outcome(t, script, payload); got != want {
			t.Errorf("%s: got %s, want %s", script, got, want)
		}

		// The printed query must keep the difference.
		for _, text := range []string{script, strings.NewReplacer("[$time]", "$time", "[$tags]", "$tags").Replace(script)} {
			q := compileOne(t, text)
			if again := compileOne(t, q.String()); again.Hash() != q.Hash() {
				t.Errorf("%s is printed as %s", text, q)
			}
		}
	}
}

func TestAMemberInBracketsAndTheBuiltInColumnStayApart(t *testing.T) {
	const join = " FROM devices a JOIN devices b ON a.v = b.v AND DATEDIFF(minute, a, b) BETWEEN 0 AND 5"

	for script, o := range map[string]Options{
		"SELECT a.$time AS x, a.[$time] AS y, a.$tags.k AS z, a.[$tags].k" + join:                               {},
		"SELECT a.$time AS x, a.[$time] AS y, a.$tags.k AS z, a.[$tags].*" + join:                               {},
		"SELECT a.$time AS x, a.[$time] AS y, a.$tags.k AS z, a.[$tags].k FROM devices a":                       {Finite: true},
		"SELECT a.$time AS x, a.[$time] AS y, a.$tags.k AS z, a.[$tags].k FROM devices a WHERE v IN (SELECT 1)": {Finite: true},
		matching("MEASURES A.$time AS x, A.[$time] AS y, A.$tags.k AS z, A.[$tags].k AS k PATTERN (A)"):         {},
	} {
		queries, err := Compile(script, o)
		if err != nil {
			t.Fatalf("%s: %v", script, err)
		}

		leaf := Leaves(queries)[0]
		readsMember := func(name string) bool {
			return slices.ContainsFunc(leaf.fields, func(f field) bool { return f.builtin == noBuiltin && len(f.path) > 0 && f.path[0] == name })
		}
		if !leaf.ReadsTimeColumn() || !leaf.ReadsTwin() || !readsMember("$time") || !readsMember("$tags") {
			t.Errorf("%s reads only %v", script, leaf.fields)
		}
	}
}
