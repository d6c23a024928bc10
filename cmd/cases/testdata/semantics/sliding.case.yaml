# Semantics 15-F: a row when a record enters the window and when it leaves.
query: |
  SELECT System.Timestamp() AS ends, SUM(v) AS total INTO o
  FROM s TIMESTAMP BY DATEADD(second, t, '2000-01-01T00:00:00Z') GROUP BY SlidingWindow(second, 5)
inputs:
  s: [{t: 34, v: 1}, {t: 38, v: 2}, {t: 42, v: 4}]
expect:
  o:
    - {ends: 2000-01-01T00:00:34Z, total: 1}
    - {ends: 2000-01-01T00:00:38Z, total: 3}
    - {ends: 2000-01-01T00:00:39Z, total: 2}
    - {ends: 2000-01-01T00:00:42Z, total: 6}
    - {ends: 2000-01-01T00:00:43Z, total: 4}
