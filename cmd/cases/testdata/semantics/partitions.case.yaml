# Semantics 15-J and 15-Q: groups whose records lie in several partitions. A partition that is
# quiet holds no window back.
partitions: 2
cases:
  - name: a window alone
    query: |
      SELECT System.Timestamp() AS ends, COUNT(*) AS n INTO o
      FROM s TIMESTAMP BY DATEADD(second, e, '2000-01-01T00:00:00Z') GROUP BY TumblingWindow(second, 10)
    arrival_by: DATEADD(second, a, '2000-01-01T00:00:00Z')
    key: p
    inputs:
      s: [{p: a, e: 1, a: 1}, {p: d, e: 2, a: 2}, {p: a, e: 8, a: 8}, {p: a, e: 11, a: 11}, {p: d, e: 9, a: 12}]
    expect:
      o: [{ends: 2000-01-01T00:00:10Z, n: 4}, {ends: 2000-01-01T00:00:20Z, n: 1}]
  - name: by site
    query: |
      SELECT site, System.Timestamp() AS ends, COUNT(*) AS n INTO o
      FROM s TIMESTAMP BY DATEADD(second, e, '2000-01-01T00:00:00Z') GROUP BY site, TumblingWindow(second, 10)
    key: p
    inputs:
      s: [{p: a, e: 1, site: s1}, {p: d, e: 2, site: s1}, {p: a, e: 4, site: s1}, {p: a, e: 9, site: s2}, {p: d, e: 12, site: s1}]
    expect:
      o:
        - {site: s1, ends: 2000-01-01T00:00:10Z, n: 3}
        - {site: s2, ends: 2000-01-01T00:00:10Z, n: 1}
        - {site: s1, ends: 2000-01-01T00:00:20Z, n: 1}
  - name: all records in one of them
    query: SELECT site, COUNT(*) AS n INTO o FROM s GROUP BY site, TumblingWindow(second, 10)
    key: p
    inputs:
      s: [{p: a, site: s1}, {p: a, site: s1}]
    expect:
      o: [{site: s1, n: 2}]
  - name: windows over windows, whose groups lie in several partitions, too
    query: |
      WITH sites AS (SELECT site, AVG(v) AS mean FROM s GROUP BY site, TumblingWindow(minute, 5))
      SELECT AVG(mean) AS mean, COUNT(*) AS sites INTO o FROM sites GROUP BY TumblingWindow(minute, 10)
    key: p
    inputs:
      s: [{p: a, site: s1, v: 1}, {p: d, site: s2, v: 3}, {p: d, site: s1, v: 3}]
    expect:
      o: [{mean: 2.5, sites: 2}]
