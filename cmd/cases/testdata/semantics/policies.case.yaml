# Semantics 15-H: what the policies make of late records and of those out of order. Seconds:
# e of the event, a of the arrival.
query: |
  SELECT System.Timestamp() AS ends, COUNT(*) AS n, SUM(v) AS total INTO o
  FROM s TIMESTAMP BY DATEADD(second, e, '2000-01-01T00:00:00Z') GROUP BY TumblingWindow(second, 10)
late: 5s
out_of_order: 2s
arrival_by: DATEADD(second, a, '2000-01-01T00:00:00Z')
inputs:
  s:
    - {e: 2, a: 2, v: 1}
    - {e: 9, a: 9, v: 2}
    - {e: 6, a: 10, v: 3}
    - {e: 10, a: 11, v: 4}
    - {e: 13, a: 13, v: 5}
    - {e: 4, a: 14, v: 6}
    - {e: 10, a: 14, v: 7}
    - {e: 25, a: 25, v: 8}
cases:
  - name: both adjusted
    expect:
      o:
        - {ends: 2000-01-01T00:00:10Z, n: 4, total: 10}
        - {ends: 2000-01-01T00:00:20Z, n: 3, total: 18}
        - {ends: 2000-01-01T00:00:30Z, n: 1, total: 8}
  - name: both dropped
    on_late: drop
    on_out_of_order: drop
    expect: &kept
      o:
        - {ends: 2000-01-01T00:00:10Z, n: 3, total: 7}
        - {ends: 2000-01-01T00:00:20Z, n: 1, total: 5}
        - {ends: 2000-01-01T00:00:30Z, n: 1, total: 8}
  - name: both put aside
    on_late: side_output
    on_out_of_order: side_output
    expect: *kept
  - name: late ones dropped
    on_late: drop
    expect:
      o:
        - {ends: 2000-01-01T00:00:10Z, n: 4, total: 10}
        - {ends: 2000-01-01T00:00:20Z, n: 2, total: 12}
        - {ends: 2000-01-01T00:00:30Z, n: 1, total: 8}
  - name: those out of order dropped
    on_out_of_order: drop
    expect: *kept
