# The ways to write a join, over parcels that enter a sorting hall, are weighed, and leave.
partitions: 3
inputs: {enter: enter.jsonl, weigh: weigh.jsonl, leave: leave.jsonl}
cases:
  - name: a later bound names the first source
    query: |
      SELECT e.code, w.grams, l.door, System.Timestamp() AS at FROM enter e TIMESTAMP BY t
      LEFT JOIN weigh w TIMESTAMP BY t ON e.code = w.code AND DATEDIFF(second, e, w) BETWEEN 0 AND 3
      LEFT JOIN leave l TIMESTAMP BY t ON e.code = l.code AND DATEDIFF(second, e, l) BETWEEN 0 AND 8
    expect:
      - {code: A, grams: 350, door: 1, at: 2026-03-01T08:00:06Z}
      - {code: B, grams: null, door: 2, at: 2026-03-01T08:00:07Z}
      - {code: C, grams: 90, door: null, at: 2026-03-01T08:00:21Z}
  - name: a later bound names a source that had no match
    query: |
      SELECT e.code, l.door, DATEDIFF(second, e, l) AS seconds FROM enter e TIMESTAMP BY t
      LEFT JOIN weigh w TIMESTAMP BY t ON e.code = w.code AND DATEDIFF(second, e, w) BETWEEN 0 AND 3
      LEFT JOIN leave l TIMESTAMP BY t ON e.code = l.code AND DATEDIFF(second, w, l) BETWEEN 0 AND 8
    expect: [{code: A, door: 1, seconds: 5}, {code: B, door: null, seconds: null}, {code: C, door: 1, seconds: 9}]
  - name: stars and records
    query: |
      SELECT w.*, l.*, l AS whole, GetRecordPropertyValue(w, 'grams') AS g FROM weigh w TIMESTAMP BY t JOIN leave l TIMESTAMP BY t
      ON w.code = l.code AND ABS(DATEDIFF(second, l, w)) <= 5 UNION
      SELECT * FROM weigh w TIMESTAMP BY t LEFT JOIN leave l TIMESTAMP BY t ON w.code = l.code AND DATEDIFF(second, w, l) = 3
      WHERE l IS NULL
    inputs: {weigh: [{code: A, grams: 350, t: 2026-03-01T08:00:04Z}], leave: [{code: A, door: 1, t: 2026-03-01T08:00:06Z}]}
    ignore: [t]
    expect:
      - {code: A, grams: 350, door: 1, whole: {code: A, door: 1, t: 2026-03-01T08:00:06Z}, g: 350}
      - {code: A, grams: 350}
  - name: steps tell the side of a column
    query: |
      WITH e AS (SELECT code, belt FROM enter TIMESTAMP BY t PARTITION BY PartitionId)
      SELECT e.*, grams FROM e JOIN (SELECT code AS parcel, grams FROM weigh TIMESTAMP BY t) w
      ON code = parcel AND DATEDIFF(second, e, w) >= 0 AND DATEDIFF(second, e, w) < 5 WHERE grams > 100
    inputs: {enter: enter.jsonl, weigh: weigh.jsonl}
    expect: [{code: A, belt: north, grams: 350}]
  - name: a union on one side
    query: |
      WITH later AS (SELECT code, 'weighed' AS what FROM weigh TIMESTAMP BY t UNION SELECT code, 'left' AS what FROM leave TIMESTAMP BY t)
      SELECT enter.code, what FROM enter TIMESTAMP BY t JOIN later ON enter.code = later.code AND DATEDIFF(second, enter, later) BETWEEN 0 AND 5
    expect: [{code: A, what: weighed}, {code: A, what: left}, {code: B, what: left}, {code: C, what: weighed}]
  - name: APPLY before and after the join
    query: |
      SELECT before.ArrayValue AS tag, after.PropertyName AS name FROM enter e TIMESTAMP BY t
      CROSS APPLY GetArrayElements(e.tags) AS before
      JOIN weigh w TIMESTAMP BY t ON e.code = w.code AND DATEDIFF(second, e, w) BETWEEN 0 AND 3 AND before.ArrayIndex = 0
      CROSS APPLY GetRecordProperties(w) AS after WHERE after.PropertyName LIKE 'g%'
    inputs: {enter: enter.jsonl, weigh: weigh.jsonl}
    expect: [{tag: x, name: grams}, {tag: y, name: grams}]
  - name: windows over a join
    query: |
      SELECT e.belt, COUNT(*) AS parcels, COUNT(w) AS weighed, SUM(w.grams) AS total FROM enter e TIMESTAMP BY t
      LEFT JOIN weigh w TIMESTAMP BY t ON e.code = w.code AND DATEDIFF(second, e, w) BETWEEN 0 AND 3
      GROUP BY E.Belt, TumblingWindow(minute, 1) HAVING parcels > 0 AND MAX(e.code) > 'A'
    inputs: {enter: enter.jsonl, weigh: weigh.jsonl}
    expect: [{belt: north, parcels: 2, weighed: 2, total: 440}, {belt: south, parcels: 1, weighed: 0, total: null}]
  - name: a join in a step
    query: |
      WITH trips AS (
        SELECT e.code, e.belt, l.door FROM enter e TIMESTAMP BY t JOIN leave l TIMESTAMP BY t
        ON e.code = l.code AND DATEDIFF(second, e, l) BETWEEN 0 AND 10)
      SELECT door, TopOne() OVER (ORDER BY code DESC) AS last INTO doors FROM trips GROUP BY door, TumblingWindow(minute, 1)
      SELECT * INTO south FROM trips WHERE belt = 'south'
      SELECT a.code, b.code AS next INTO pairs FROM trips a JOIN trips b ON a.door = b.door AND DATEDIFF(minute, a, b) > 0 AND DATEDIFF(minute, a, b) < 1
    inputs: {enter: enter.jsonl, leave: leave.jsonl}
    expect:
      doors: [{door: 1, last: {code: C, belt: north, door: 1}}, {door: 2, last: {code: B, belt: south, door: 2}}]
      south: [{code: B, belt: south, door: 2}]
      pairs: [{code: A, next: C}]
  - name: the busiest belt of each window
    query: |
      WITH counts AS (SELECT belt, COUNT(*) AS n FROM enter TIMESTAMP BY t GROUP BY belt, TumblingWindow(minute, 1)),
      most AS (SELECT MAX(n) AS top FROM counts GROUP BY System.Timestamp())
      SELECT belt, n FROM counts JOIN most ON DATEDIFF(second, counts, most) = 0 AND n >= top
    inputs: {enter: enter.jsonl}
    expect: [{belt: north, n: 2}]
  - name: the last event of each window
    query: |
      WITH newest AS (SELECT MAX(t) AS lastTime FROM enter TIMESTAMP BY t GROUP BY TumblingWindow(second, 10))
      SELECT enter.code, enter.t FROM enter TIMESTAMP BY t
      INNER JOIN newest ON DATEDIFF(second, enter, newest) BETWEEN 0 AND 10 AND enter.t = newest.lastTime
    inputs: {enter: enter.jsonl}
    expect: [{code: B, t: 2026-03-01T08:00:02Z}, {code: C, t: 2026-03-01T08:00:13Z}]
  - name: the column of TIMESTAMP BY equals the end of a window
    query: |
      WITH load AS (SELECT System.Timestamp() AS windowTime, COUNT(*) AS n FROM enter TIMESTAMP BY t GROUP BY TumblingWindow(second, 3))
      SELECT w.code, load.n FROM weigh w TIMESTAMP BY t JOIN load ON w.t = load.windowTime AND DATEDIFF(minute, w, load) BETWEEN 0 AND 3
    inputs: {enter: enter.jsonl, weigh: weigh.jsonl}
    expect: [{code: A, n: 2}]
  - name: metadata of each side
    partitions: 1
    query: |
      SELECT GetMetadataPropertyValue(l, 'EventId') AS l, GetMetadataPropertyValue(w, 'EventId') AS w, Collect(w.grams) AS all_grams
      FROM weigh w TIMESTAMP BY t JOIN leave l TIMESTAMP BY t ON w.code = l.code AND DATEDIFF(second, w, l) BETWEEN 4 AND 9
      GROUP BY GetMetadataPropertyValue(l, 'EventId'), GetMetadataPropertyValue(w, 'EventId'), TumblingWindow(minute, 1)
    inputs: {weigh: weigh.jsonl, leave: leave.jsonl}
    expect: [{l: 0-2, w: 0-1, all_grams: [90]}]
  - name: whole joined rows in a window
    query: |
      WITH w AS (SELECT code, grams FROM weigh TIMESTAMP BY t), l AS (SELECT code AS parcel, door FROM leave TIMESTAMP BY t)
      SELECT Collect() AS trips FROM w JOIN l ON code = parcel AND DATEDIFF(second, w, l) BETWEEN 0 AND 3 GROUP BY TumblingWindow(minute, 1)
    inputs: {weigh: weigh.jsonl, leave: leave.jsonl}
    expect: [{trips: [{code: A, grams: 350, parcel: A, door: 1}]}]
