# Semantics 15-C. The records lie around a Monday before 1970, from which a hop of 7 seconds
# counts evenly.
cases:
  - name: a hop that does not divide the size
    query: |
      SELECT System.Timestamp() AS ends, SUM(v) AS total INTO o
      FROM s TIMESTAMP BY DATEADD(second, t, '1969-12-29T00:00:00Z') GROUP BY HoppingWindow(second, 10, 7)
    inputs:
      s: [{t: -8, v: 1}, {t: -3, v: 2}, {t: 0, v: 4}, {t: 4, v: 8}, {t: 7, v: 16}]
    expect:
      o:
        - {ends: 1969-12-28T23:59:53Z, total: 1}
        - {ends: 1969-12-29T00:00:00Z, total: 7}
        - {ends: 1969-12-29T00:00:07Z, total: 28}
        - {ends: 1969-12-29T00:00:14Z, total: 16}
  - name: a hop longer than the size
    query: |
      SELECT System.Timestamp() AS ends, SUM(v) AS total INTO o
      FROM s TIMESTAMP BY DATEADD(second, t, '2000-01-01T00:00:00Z') GROUP BY HoppingWindow(second, 3, 10)
    inputs:
      s: [{t: 1, v: 1}, {t: 7, v: 2}, {t: 8, v: 4}, {t: 10, v: 8}, {t: 11, v: 16}]
    expect:
      o: [{ends: 2000-01-01T00:00:10Z, total: 12}]
