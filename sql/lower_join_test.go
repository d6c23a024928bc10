package sql

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/windows"
)

// joinNodes compiles a script and returns the joins of its first output, innermost first.
func joinNodes(t *testing.T, script string) (nodes []*Query) {
	t.Helper()
	queries, err := Compile(script, Options{})
	if err != nil {
		t.Fatalf("%s: %v", script, err)
	}
	for _, n := range queries[0].Nodes() {
		if _, ok := n.Operator.(*Join); ok {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

func TestTimeBoundsOfJoins(t *testing.T) {
	const s, m = windows.Second, windows.Minute
	for _, c := range []struct {
		on        string
		lo, hi    windows.Tick
		condition bool
	}{
		{"DATEDIFF(minute, a, b) BETWEEN 0 AND 15", 0, 15 * m, false},
		{"datediff(mi, B, A) BETWEEN 1 AND 15", -15 * m, -m, false},
		{"DATEDIFF(second, a, b) BETWEEN -5 AND -2", -5 * s, -2 * s, false},
		{"DATEDIFF(second, a, b) = 0", 0, 0, false},
		{"3 = DATEDIFF(second, b, a)", -3 * s, -3 * s, false},
		{"DATEDIFF(second, a, b) >= 0 AND (DATEDIFF(minute, a, b) < 2)", 0, 2*m - 1, false},
		{"0 < DATEDIFF(second, a, b) AND DATEDIFF(second, b, a) >= -10", 1, 10 * s, false},
		{"DATEDIFF(second, a, b) BETWEEN 0.1 AND 15 * 60", s / 10, 15 * m, false},
		{"ABS(DATEDIFF(second, a, b)) <= 3", -3 * s, 3 * s, false},
		{"ABS(DATEDIFF(second, b, a)) < 3", -3*s + 1, 3*s - 1, false},
		{"ABS(DATEDIFF(second, a, b)) BETWEEN 1 AND 3", -3 * s, 3 * s, true},
		{"DATEDIFF(day, a, b) BETWEEN -7 AND 7 AND DATEDIFF(second, a, b) <> 0", -7 * windows.Day, 7 * windows.Day, true},
		{"DATEDIFF(hour, a, b) BETWEEN 0 AND 1 AND DATEDIFF(second, a, b) <= a.timeout", 0, windows.Hour, true},
	} {
		j := joinNodes(t, "SELECT a.v FROM x a JOIN y b ON "+c.on)[0].Operator.(*Join)
		if j.Lo != c.lo || j.Hi != c.hi || (j.Condition != nil) != c.condition {
			t.Errorf("%s: from %d to %d with the condition %v", c.on, j.Lo, j.Hi, j.Condition)
		}
	}
}

func TestJoinsStoreOnlyWhatTheyNeed(t *testing.T) {
	const within = " AND DATEDIFF(second, a, b) BETWEEN 0 AND 9"
	for _, c := range []struct{ script, want string }{
		{"SELECT a.v, b.w FROM x a JOIN y b ON b.k = a.id AND a.p = 1 AND b.q = 2 AND a.v < b.w" + within + " WHERE a.r = 3 AND b.s = 4 AND a.v + b.w > 0",
			"[a.id a.v] where a.p = 1 AND a.r = 3 | [b.k b.w] where b.q = 2 AND b.s = 4 | keys 1 required [] absent [] on [a.v] < [b.w] AND [a.v] + [b.w] > 0 | shuffled"},
		// Neither may ON filter the left side of a left join, nor WHERE its right side.
		{"SELECT a.v FROM x a LEFT JOIN y b ON a.id = b.id AND a.p = 1 AND b.q = 2" + within + " WHERE a.r = 3 AND b.s = 4",
			"[a.id CASE WHEN a.p = 1 THEN 1 END a.v] where a.r = 3 | [b.id b.s] where b.q = 2 | keys 1 required [1] absent [] | shuffled"},
		{"SELECT a.deviceId FROM devices a LEFT JOIN devices b ON a.deviceId = b.deviceId" + within + " WHERE b.deviceId IS NULL",
			"[a.deviceId] | [b.deviceId] | keys 1 required [] absent [0] | in place"},
		{"SELECT a.v FROM devices a JOIN devices b ON a.site = b.site" + within,
			"[a.site a.v] | [b.site] | keys 1 required [] absent [] | shuffled"},
		{"WITH a AS (SELECT id, v FROM x), b AS (SELECT k, w FROM y) SELECT v, w FROM a JOIN b ON id = k" + within + " WHERE w > 1",
			"[a.id a.v] | [b.k b.w] where w > 1 | keys 1 required [] absent [] | shuffled"},
	} {
		node := joinNodes(t, c.script)[0]
		got := ""
		for _, in := range node.Inputs {
			if got += fmt.Sprint(in.Query.Columns); in.Query.Where != nil {
				got += " where " + in.Query.Where.String()
			}
			got += " | "
		}
		j := node.Operator.(*Join)
		if got += fmt.Sprintf("keys %d required %d absent %d", j.Keys, j.Required, j.Absent); j.Condition != nil {
			got += " on " + j.Condition.String()
		}
		if got += map[bool]string{true: " | shuffled", false: " | in place"}[node.Exchange]; got != c.want {
			t.Errorf("%s\n got %s\nwant %s", c.script, got, c.want)
		}
	}
}

func TestALaterJoinMayBeBoundToAnyEarlierSource(t *testing.T) {
	const s = windows.Second
	nodes := joinNodes(t, `SELECT a.v FROM devices a JOIN devices b ON a.deviceId = b.deviceId AND DATEDIFF(second, a, b) BETWEEN 0 AND 10
		JOIN devices c ON c.deviceId = a.deviceId AND DATEDIFF(second, a, c) BETWEEN 1 AND 3`)
	j := nodes[1].Operator.(*Join)
	if j.Lo != -9*s || j.Hi != 3*s || len(j.Anchors) != 1 || j.Anchors[0].Lo != s || j.Anchors[0].Hi != 3*s || nodes[1].Exchange {
		t.Errorf("the second join is %+v, shuffled: %t", j, nodes[1].Exchange)
	}
}

func TestFaultsOfJoins(t *testing.T) {
	const (
		example = "DATEDIFF(second, a, b) BETWEEN 0 AND 60"
		join    = "SELECT a.v FROM x a JOIN y b ON "
	)
	for _, c := range []struct{ script, want string }{
		{join + "a.k = b.k", "line 1, column 21: the JOIN has no time bound; add AND " + example + " to its ON, or declare y under references"},
		{join + "DATEDIFF(second, a.t, b.t) BETWEEN 0 AND 5", "line 1, column 21: the JOIN has no time bound, because DATEDIFF bounds a join only if"},
		{join + "a.k = b.k OR " + example, "line 1, column 21: the JOIN has no time bound, because"},
		{join + "DATEDIFF(second, a, b) < 5", "line 1, column 33: the time bound of the JOIN is open at one end; give both ends, as in " + example},
		{join + "DATEDIFF(second, a, b) BETWEEN 5 AND 1", "line 1, column 33: no rows can satisfy the time bound"},
		{join + "DATEDIFF(day, a, b) BETWEEN 0 AND 8", "line 1, column 33: the time bound of the JOIN is too long; expected at most 7 days"},
		{join + "DATEDIFF(day, a, b) BETWEEN 0 AND 9223372036854775807", "line 1, column 33: the time bound of the JOIN is"},
		{join + "DATEDIFF(month, a, b) = 0", "line 1, column 42: the time between two joined rows cannot be measured in the unit month"},
		{"SELECT a.v FROM x a RIGHT OUTER JOIN y b ON " + example, "line 1, column 21: RIGHT JOIN is not supported; exchange the two sources and write LEFT JOIN"},
		{"SELECT a.v FROM x a CROSS JOIN y b", "line 1, column 21: CROSS JOIN of two streams is not supported; write JOIN … ON " + example},
		{"SELECT nope(a.v) FROM x a FULL JOIN y b ON a.k = b.k;\nSELECT a.v FROM x a JOIN y b ON " + example + " JOIN z c ON c.k = a.k",
			"line 1, column 8: unknown function nope\nline 1, column 27: FULL JOIN is not supported\nline 1, column 27: the JOIN has no time bound\nline 2, column 73: the JOIN has no time bound"},
		{"SELECT x.v FROM x JOIN x ON DATEDIFF(second, x, x) = 0", "line 1, column 19: the JOIN has no time bound\nline 1, column 24: the query has two sources named x"},
		{"WITH a AS (SELECT v FROM x), b AS (SELECT w FROM y) SELECT u FROM a JOIN b ON " + example, "line 1, column 60: none of the joined steps has a column named u"},
		{"WITH b AS (SELECT w FROM y) SELECT b.u FROM x a JOIN b ON " + example, "line 1, column 36: the step b has no column u"},
		{"SELECT a.v FROM x a TIMESTAMP BY t OVER site JOIN y b ON a.k = b.k AND " + example, "line 1, column 41: the OVER key site is not a key of the JOIN"},
		{"SELECT a.v FROM x a JOIN y b ON " + example + " GROUP BY b.v, Tumbling(second, 1)", "line 1, column 8: the column a.v is neither in GROUP BY"},
		{"SELECT LAG(a.v + b.v) OVER (LIMIT DURATION(hour, 1)) AS l FROM x a JOIN y b ON " + example, "line 1, column 8: LAG is evaluated before the JOIN"},
	} {
		_, err := Compile(c.script, Options{})
		got, want := strings.Split(fmt.Sprint(err), "\n"), strings.Split(c.want, "\n")
		for i := range got {
			if len(got) != len(want) || !strings.HasPrefix(got[i], want[i]) {
				t.Errorf("%s\n got %v\nwant %s", c.script, err, c.want)
				break
			}
		}
	}
}

func TestWarningsAboutJoins(t *testing.T) {
	const from = " FROM x a JOIN y b ON DATEDIFF(second, a, b) = 0"
	for script, want := range map[string]string{
		"SELECT a.v" + from: "[]",
		"SELECT v" + from:   "the column v can come from several sources of the JOIN, and the first value that is not NULL counts; name the source, as in a.v",
		"SELECT a.v" + from + " AND CAST(a.k AS bigint) = CAST(b.k AS float)": "[]",
		"SELECT a.v" + from + " AND CAST(a.k AS bigint) = LOWER(b.k)":         "the join keys have the types bigint and nvarchar(max), so they are never equal",
	} {
		queries, err := Compile(script, Options{})
		if err != nil {
			t.Fatalf("%s: %v", script, err)
		}
		if got := fmt.Sprint(queries[0].Warnings); !strings.Contains(got, want) {
			t.Errorf("%s\n got %s\nwant %s", script, got, want)
		}
	}
}

func TestHugeJoinsAreRefused(t *testing.T) {
	doubling, chain := "WITH s0 AS (SELECT k FROM x)", "SELECT s0.k FROM x s0"
	for i := 1; i < 40; i++ {
		doubling += fmt.Sprintf(", s%d AS (SELECT a.k FROM s%d a JOIN s%[2]d b ON a.k = b.k AND DATEDIFF(s, a, b) = 0)", i, i-1)
	}
	for i := 1; i < 100; i++ {
		chain += fmt.Sprintf(" JOIN x s%d ON s0.k = s%[1]d.k AND DATEDIFF(s, s0, s%[1]d) = 0", i)
	}
	for _, script := range []string{doubling + " SELECT k FROM s39", chain} {
		if _, err := Compile(script, Options{}); err == nil || !strings.Contains(err.Error(), "more than 32 joins") {
			t.Errorf("%.80s: %v", script, err)
		}
	}
}
