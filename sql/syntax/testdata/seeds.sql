SELECT *, LAG(a.x, 2, 0) OVER (PARTITION BY b.k LIMIT DURATION(hour, 1) WHEN b.y > 0) AS l FROM s a TIMESTAMP BY t LEFT JOIN u b ON a.k = b.k AND ABS(DATEDIFF(second, a, b)) < 5
SELECT k, n FROM s TIMESTAMP BY t MATCH_RECOGNIZE (LIMIT DURATION(hour, 1) PARTITION BY k MEASURES COUNT(A.*) AS n, Classifier() AS c, MAX(udf.f(B.v)) > 1 AS b AFTER MATCH SKIP TO NEXT ROW PATTERN (A+ (B{2,} | . [end]?){,3} B*) DEFINE A AS v > PREV(A.v, 2), B AS B.v < AVG(A.v) OR B.up = true) m WHERE b = 1
SELECT System.Window().Id, uda.f(udf.g(s)) FROM s GROUP BY k, Windows(Window('a', Sliding(second, 5)), Window('b', Session(second, 1, 9) OVER (PARTITION BY j)), Window('c', System.Timestamp()))
SELECT $twin.tags.site, r.*, ISNULL(ST_DISTANCE(CreatePoint(a, b), r.p), 0) AS d FROM devices d JOIN r ON d.k = r.k OUTER APPLY GetElements(r.l) e
WITH p AS (SELECT k, COUNT(*) AS n FROM s GROUP BY k, Tumbling(day, 1, 'Europe/Rome') UNION SELECT k, ISFIRST(hour, 1) AS n FROM s PARTITION BY j INTO 2) SELECT AnomalyDetection_ChangePoint(n, 80, 20) OVER (LIMIT DURATION(day, 2)) AS c FROM p PARTITION BY PartitionId
SELECT COUNT(*) FILTER (WHERE a > 1), median(a), stddev(a), first(a, t), last(a, t) FILTER (WHERE b) FROM s GROUP BY TumblingWindow(minute, 1)
SELECT percentile_cont(0.9) WITHIN GROUP (ORDER BY a), string_agg(b, ',' ORDER BY a DESC), bool_or(c) FROM s GROUP BY TumblingWindow(minute, 1)
SELECT a::float FROM s TIMESTAMP BY to_timestamp(ts) + interval '1 hour'
SELECT i || '-' || 1 + 1 FROM s
SELECT 'a' || NULL FROM s
SELECT 'Hall' ILIKE 'h%' FROM s
SELECT 'Hall' NOT ILIKE 'h%' FROM s
SELECT (i / 2.0)::int FROM s
SELECT CAST(i / 2.0 AS int) FROM s
SELECT -1.5::integer FROM s
SELECT '2.345'::numeric(4, 1) FROM s
SELECT i::varchar(9) || 'x' FROM s
SELECT NULL IS DISTINCT FROM i FROM s
SELECT NULL IS NOT DISTINCT FROM NULL FROM s
SELECT (i > NULL) IS NOT TRUE FROM s
SELECT '{"a":{"b":[5]}}'::json->'a'->'b'->>0 FROM s
SELECT timestamp '2024-01-31 10:00' + interval '1 month' FROM s
SELECT date '2024-03-01' - i * interval '1 day' / 2 FROM s
SELECT interval '1h30m' + INTERVAL 1 minute FROM s
SELECT EXTRACT(epoch FROM date '2024-03-02' - date '2024-03-01') FROM s
SELECT EXTRACT(dow FROM to_timestamp(i)) FROM s
SELECT date_trunc('week', '2024-03-03T23:00:00Z') FROM s
SELECT date_trunc('day', '2024-03-31T12:00:00Z', 'Europe/Rome') FROM s
SELECT date_bin('15 min', '2024-03-03T23:44:00Z', '2001-01-01T00:02:00Z') FROM s
SELECT time_bucket('3 months', '1999-12-31') FROM s
SELECT to_char(to_timestamp('3.2.2024', 'DD.MM.YYYY'), 'Dy FMDD MON') FROM s
SELECT greatest(1, NULL, i) FROM s
SELECT trunc(1.15, 2) FROM s
SELECT lpad('a', 4, 'xy') FROM s
SELECT split_part('a-b', '-', -1) FROM s
SELECT width_bucket(i, 0, 10, 5) FROM s
SELECT position('b' IN 'abc') FROM s
SELECT substring('abc' FROM 2) FROM s
