# Semantics 15-K: what aggregates make of large integers, floats, text and NULL.
query: |
  SELECT k, COUNT(*) AS n, COUNT(x) AS nx, SUM(x) AS total, AVG(x) AS mean, MIN(x) AS low, MAX(x) AS high,
    VAR(x) AS var, VARP(x) AS varp,
    COUNT(DISTINCT x) AS different, PERCENTILE_DISC(0.5) OVER (ORDER BY x) AS median
  INTO o FROM s GROUP BY k, TumblingWindow(minute, 1)
ignore: [var, varp, low, high]
inputs:
  s:
    - {k: a, x: 9007199254740992}
    - {k: a, x: 9007199254740993}
    - {k: a, x: null}
    - {k: b, x: -5}
    - {k: b, x: 3}
    - {k: b, x: -7}
    - {k: c, x: 9223372036854775807}
    - {k: c, x: 1}
    - {k: d, x: 9223372036854775807}
    - {k: d, x: 1}
    - {k: d, x: -5}
    - {k: e, x: 1}
    - {k: e, x: 2.5}
    - {k: e, x: null}
    - {k: g, x: null}
    - {k: g, x: null}
    - {k: h, x: 1}
    - {k: h, x: 1.0}
    - {k: h, x: "1"}
    - {k: i, x: 1e16}
    - {k: i, x: 1.0}
    - {k: i, x: -1e16}
expect:
  o:
    - {k: a, n: 3, nx: 2, total: 18014398509481985, mean: 9007199254740992.0, different: 2, median: 9007199254740992}
    - {k: b, n: 3, nx: 3, total: -9, mean: -3, different: 3, median: -5}
    - {k: c, n: 2, nx: 2, total: null, mean: 4611686018427387904.0, different: 2, median: 1}
    - {k: d, n: 3, nx: 3, total: 9223372036854775803, mean: 3.0744573456182584E18, different: 3, median: 1}
    - {k: e, n: 3, nx: 2, total: 3.5, mean: 1.75, different: 2, median: 1}
    - {k: g, n: 2, nx: 0, total: null, mean: null, different: 0, median: null}
    - {k: h, n: 3, nx: 3, total: 3.0, mean: 1.0, different: 2, median: 1}
    - {k: i, n: 3, nx: 3, total: 1.0, mean: 0.3333333333333333, different: 3, median: 1}
