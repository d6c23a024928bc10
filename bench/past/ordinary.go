package past

import "context"

// ordinaryQueries are an analyst's everyday queries, in SQL that both programs understand.
var ordinaryQueries = [...]struct{ name, text string }{
	{"by-device", "SELECT deviceId AS k, avg(temperature) AS v FROM devices GROUP BY 1"},
	{"by-hour", "SELECT extract(epoch FROM date_trunc('hour', time)) AS k, avg(temperature) AS v FROM devices GROUP BY 1"},
	{"preview", "SELECT count(temperature) AS v FROM (SELECT * FROM devices LIMIT 10) p"},
	{"newest", "SELECT deviceId AS k, temperature AS v FROM devices ORDER BY time DESC, deviceId LIMIT 100"},
	{"last-time", "SELECT extract(epoch FROM max(time)) AS v FROM devices"},
	{"distinct-on", "SELECT DISTINCT ON (deviceId) deviceId AS k, temperature AS v FROM devices ORDER BY deviceId, time DESC"},
	{"arg-max", "SELECT deviceId AS k, arg_max(temperature, time) AS v FROM devices GROUP BY 1"},
	{"fahrenheit", "SELECT deviceId AS k, avg(temperature * 1.8 + 32) AS v FROM devices GROUP BY 1"},
	{"by-case", "SELECT CASE WHEN humidity > 60 THEN 'damp' ELSE 'dry' END AS k, avg(temperature) AS v FROM devices GROUP BY 1"},
	{"hour-of-day", "SELECT extract(hour FROM time) AS k, avg(temperature) AS v FROM devices GROUP BY 1"},
	{"histogram", "SELECT floor(temperature / 5) * 5 AS k, count(*) AS v FROM devices GROUP BY 1"},
	{"count-devices", "SELECT count(DISTINCT deviceId) AS v FROM devices"},
	{"like", "SELECT count(*) AS v FROM devices WHERE deviceId LIKE '%1'"},
	{"two-fields", "SELECT count(*) AS v FROM devices WHERE temperature > humidity"},
	{"join", "SELECT count(*) AS v FROM devices JOIN (SELECT deviceId, max(humidity) AS top FROM devices GROUP BY 1) m USING (deviceId) WHERE humidity > top - 1"},
	{"in-subquery", "SELECT avg(humidity) AS v FROM devices WHERE deviceId IN (SELECT deviceId FROM devices WHERE temperature > 55)"},
	{"percentile", "SELECT deviceId AS k, percentile_cont(0.95) WITHIN GROUP (ORDER BY temperature) AS v FROM devices GROUP BY 1"},
	{"median", "SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY humidity) AS v FROM devices"},
	{"lag", "SELECT deviceId AS k, sum(step) AS v FROM (SELECT deviceId, seq - lag(seq) OVER (PARTITION BY deviceId ORDER BY time) AS step FROM devices) s GROUP BY 1"},
	{"last-hour", "SELECT count(*) AS v FROM devices WHERE time > (SELECT max(time) FROM devices) - interval '1 hour'"},
}

// compareOrdinary makes one round of the ordinary queries. duck may be nil.
func (r *run) compareOrdinary(ctx context.Context, n node, duck *duckDB, t *timings) error {
	s := suite{name: r.name("ordinary"), request: map[string]string{"dialect": "postgres"}, runs: 1}
	for _, q := range ordinaryQueries {
		s.pairs = append(s.pairs, pair{q.name, q.text, q.text})
	}

	err := s.round(ctx, n, duck, r.out)
	t.ordinaryMean, t.ordinaryWorst = append(t.ordinaryMean, s.means...), append(t.ordinaryWorst, s.worst...)
	return err
}
