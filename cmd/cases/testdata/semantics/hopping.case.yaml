# Semantics 15-B: a hop that divides the size.
query: |
  SELECT System.Timestamp() AS ends, COUNT(*) AS n, SUM(v) AS total INTO o
  FROM s TIMESTAMP BY DATEADD(second, t, '2000-01-01T00:00:00Z') GROUP BY HoppingWindow(second, 10, 5)
inputs:
  s: [{t: 1, v: 10}, {t: 5, v: 20}, {t: 6, v: 30}, {t: 12, v: 40}, {t: 15, v: 50}]
expect:
  o:
    - {ends: 2000-01-01T00:00:05Z, n: 2, total: 30}
    - {ends: 2000-01-01T00:00:10Z, n: 3, total: 60}
    - {ends: 2000-01-01T00:00:15Z, n: 3, total: 120}
    - {ends: 2000-01-01T00:00:20Z, n: 2, total: 90}
