# Semantics 15-G: the maximum duration is checked at its multiples.
query: |
  SELECT System.WindowStart() AS starts, System.Timestamp() AS ends, COUNT(*) AS n INTO o
  FROM s TIMESTAMP BY DATEADD(second, t, '2000-01-01T00:00:00Z') GROUP BY SessionWindow(second, 5, 10)
inputs:
  s: [{t: 1}, {t: 4}, {t: 8}, {t: 12}, {t: 16}, {t: 19}, {t: 21}, {t: 30}, {t: 35}, {t: 41}]
expect:
  o:
    - {starts: 2000-01-01T00:00:01Z, ends: 2000-01-01T00:00:20Z, n: 6}
    - {starts: 2000-01-01T00:00:20Z, ends: 2000-01-01T00:00:26Z, n: 1}
    - {starts: 2000-01-01T00:00:30Z, ends: 2000-01-01T00:00:40Z, n: 2}
    - {starts: 2000-01-01T00:00:41Z, ends: 2000-01-01T00:00:46Z, n: 1}
