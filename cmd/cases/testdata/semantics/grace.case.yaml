# Semantics 15-I: late records that change rows which are out already. Seconds: e of the event,
# a of the arrival.
query: |
  SELECT System.Timestamp() AS ends, COUNT(*) AS n, SUM(v) AS total INTO o
  FROM s TIMESTAMP BY DATEADD(second, e, '2000-01-01T00:00:00Z') GROUP BY TumblingWindow(second, 10)
  GRACE Duration(second, 20)
late: 5s
on_late: accept
on_out_of_order: accept
arrival_by: DATEADD(second, a, '2000-01-01T00:00:00Z')
inputs:
  s:
    - {e: 3, a: 3, v: 1}
    - {e: 12, a: 12, v: 2}
    - {e: 9, a: 13, v: 4}
    - {e: 10, a: 13, v: 8}
    - {e: 1, a: 15, v: 16}
    - {e: 31, a: 31, v: 32}
    - {e: 8, a: 32, v: 64}
ordered: true
expect:
  o:
    - {ends: 2000-01-01T00:00:10Z, n: 1, total: 1}
    - {ends: 2000-01-01T00:00:10Z, n: 3, total: 13}
    - {ends: 2000-01-01T00:00:10Z, n: 4, total: 29}
    - {ends: 2000-01-01T00:00:20Z, n: 1, total: 2}
    - {ends: 2000-01-01T00:00:40Z, n: 1, total: 32}
