package sql

import "testing"

// The hash of a plan is the ID of a pipeline. These are the hashes of 0.7, for plans whose text is easily changed.
func TestPlansKeepTheirStoredSpelling(t *testing.T) {
	for _, c := range []struct{ hash, script string }{
		// true and false
		{"862147a0", "SELECT TRUE, v FROM devices WHERE on_ = false"},
		{"ffae6301", "SELECT COUNT(*) FROM s WHERE a = true GROUP BY Tumbling(minute, 1) HAVING (MAX(v) > 1) = false"},
		{"5d980641", "WITH a AS (SELECT v FROM s) SELECT (v = true) AS w FROM a"},
		{"66e7ac60", "WITH a AS (SELECT p.* FROM s) SELECT v FROM a WHERE w = true"},
		{"61e3eec1", "SELECT LAG(v) OVER (LIMIT DURATION(hour, 1)) AS w FROM devices WHERE v = true"},
		{"ccd68f13", "SELECT a.v, true AS t FROM devices a JOIN devices b ON a.k = b.k AND DATEDIFF(second, a, b) BETWEEN 0 AND 5 AND b.v = false"},
		{"c61e2256", "SELECT r.v FROM s JOIN ref r ON s.k = r.k AND w = true"},
		{"1c07c7e3", "SELECT TIME_WHEN(v = true), INCREASE(e, backwards => true) FROM devices GROUP BY deviceId, Tumbling(minute, 1) HOLD Duration(hour, 1)"},

		// The columns of steps
		{"f0d30a83", "WITH a AS (SELECT p.*, q.* FROM s) SELECT k, MAX(v.x) FROM a GROUP BY k, Tumbling(minute, 1)"},
		{"325ce0d0", "WITH a AS (SELECT *, p.* FROM devices) SELECT COUNT(*) FROM a GROUP BY deviceId, Tumbling(minute, 1)"},
		{"103cece5", "WITH j AS (SELECT a.*, b.* FROM devices a JOIN devices b ON a.k = b.k AND DATEDIFF(second, a, b) BETWEEN 0 AND 5) SELECT SUM(v) FROM j GROUP BY k, Tumbling(minute, 1)"},
		{"fd57c509", "SELECT MAX(v) AS v FROM (SELECT t AS v FROM s) GROUP BY Tumbling(minute, 1) HAVING SUM(v) > 3"},

		// $time and $tags after an alias
		{"956a3cb7", "SELECT a.$tags.site, b.$time FROM devices a JOIN devices b ON a.$time = b.t AND DATEDIFF(second, a, b) BETWEEN 0 AND 5 AND LEN(a.$tags.k) = b.k"},
		{"d43d9302", "SELECT * FROM devices MATCH_RECOGNIZE (LIMIT DURATION(minute, 1) MEASURES LAST(A.$time) AS t PATTERN (A+) DEFINE A AS A.v = true) AS m"},
		{"843f7f1d", "SELECT payload.[$time] AS a, meta.[$tags] AS b FROM devices"},

		// Operators
		{"f59124b8", "SELECT AnomalyDetection_SpikeAndDip(v, 95, 20, 'spikes') OVER (LIMIT DURATION(hour, 1)) AS a FROM s"},
	} {
		queries, err := Compile(c.script, Options{References: []string{"ref"}})
		if err != nil {
			t.Fatalf("%s: %v", c.script, err)
		}

		if got := queries[0].Hash()[:8]; got != c.hash {
			t.Errorf("%s has the hash %s, want %s", c.script, got, c.hash)
		}
	}
}
