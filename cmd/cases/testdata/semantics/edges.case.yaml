# Semantics 15-A: which window a record on an edge belongs to. Times are milliseconds.
inputs:
  s:
    - {d: d1, t: 0, v: 5}
    - {d: d1, t: 3000, v: 7}
    - {d: d1, t: 10000, v: 1}
    - {d: d1, t: 10001, v: 2}
    - {d: d1, t: 20000, v: 4}
    - {d: d2, t: 20000, v: 9}
ordered: true
cases:
  - name: end included
    query: |
      SELECT System.Timestamp() AS ends, d, COUNT(*) AS n, SUM(v) AS total INTO o
      FROM s TIMESTAMP BY DATEADD(millisecond, t, '2000-01-01T00:00:00Z') GROUP BY d, TumblingWindow(second, 10)
    expect:
      o:
        - {ends: 2000-01-01T00:00:00Z, d: d1, n: 1, total: 5}
        - {ends: 2000-01-01T00:00:10Z, d: d1, n: 2, total: 8}
        - {ends: 2000-01-01T00:00:20Z, d: d1, n: 2, total: 6}
        - {ends: 2000-01-01T00:00:20Z, d: d2, n: 1, total: 9}
  - name: start included
    query: |
      SELECT System.Timestamp() AS ends, d, COUNT(*) AS n, SUM(v) AS total INTO o
      FROM s TIMESTAMP BY DATEADD(millisecond, t, '2000-01-01T00:00:00Z') GROUP BY d, TumblingWindow(second, 10)
      WINDOW BOUNDS START
    expect:
      o:
        - {ends: 2000-01-01T00:00:10Z, d: d1, n: 2, total: 12}
        - {ends: 2000-01-01T00:00:20Z, d: d1, n: 2, total: 3}
        - {ends: 2000-01-01T00:00:30Z, d: d1, n: 1, total: 4}
        - {ends: 2000-01-01T00:00:30Z, d: d2, n: 1, total: 9}
