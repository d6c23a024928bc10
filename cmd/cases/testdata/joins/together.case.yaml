# Stream joins together with analytic functions, sliding windows, twins, functions and reference data.
partitions: 3
inputs: {enter: enter.jsonl, leave: leave.jsonl}
cases:
  - name: LAG sees its source before the join
    query: |
      SELECT e.code, LAG(e.code) OVER (LIMIT DURATION(minute, 1)) AS before, ISFIRST(minute, 1) OVER (PARTITION BY l.door) AS first
      FROM enter e TIMESTAMP BY t JOIN leave l TIMESTAMP BY t ON e.code = l.code AND DATEDIFF(second, e, l) BETWEEN 0 AND 10
      WHERE e.belt = 'north'
    expect: [{code: A, before: null, first: 1}, {code: C, before: B, first: 0}]
  - name: LAG over joined rows, and a join of the result
    query: |
      WITH trips AS (
        SELECT e.code, l.door FROM enter e TIMESTAMP BY t JOIN leave l TIMESTAMP BY t ON e.code = l.code AND DATEDIFF(second, e, l) BETWEEN 0 AND 10),
      turns AS (SELECT code, LAG(code) OVER (PARTITION BY door LIMIT DURATION(minute, 1)) AS before FROM trips)
      SELECT turns.code, e.belt FROM turns JOIN enter e TIMESTAMP BY t ON before = e.code AND DATEDIFF(minute, e, turns) BETWEEN 0 AND 1
    expect: [{code: C, belt: north}]
  - name: an oven that draws power and stays cold
    query: |
      WITH power AS (
        SELECT System.Timestamp() AS windowTime, deviceId, MAX(value) AS watts FROM ovens TIMESTAMP BY t
        WHERE sensor = 'power' GROUP BY deviceId, SlidingWindow(minute, 3))
      SELECT o.t, o.deviceId, o.value AS temp, p.watts FROM ovens o TIMESTAMP BY t
      JOIN power p ON o.deviceId = p.deviceId AND o.t = p.windowTime AND DATEDIFF(minute, o, p) BETWEEN 0 AND 3
      WHERE o.sensor = 'temp' AND o.value <= 40 AND p.watts > 10
    inputs:
      ovens:
        - {t: "2026-03-01T16:01:00", deviceId: o1, sensor: temp, value: 120}
        - {t: "2026-03-01T16:01:00", deviceId: o1, sensor: power, value: 15}
        - {t: "2026-03-01T16:03:00", deviceId: o1, sensor: temp, value: 30}
        - {t: "2026-03-01T16:03:00", deviceId: o1, sensor: power, value: 8}
        - {t: "2026-03-01T16:04:00", deviceId: o1, sensor: temp, value: 20}
        - {t: "2026-03-01T16:04:00", deviceId: o1, sensor: power, value: 8}
    expect: [{t: "2026-03-01T16:03:00", deviceId: o1, temp: 30, watts: 15}]
  - name: reference data before and after the join
    references: {belts: belts.csv, doors: doors.csv}
    query: |
      SELECT e.code, b.hall, d.*, COALESCE(d.carrier, 'none') AS goesBy FROM enter e TIMESTAMP BY t
      JOIN belts b ON e.belt = b.belt
      JOIN leave l TIMESTAMP BY t ON e.code = l.code AND DATEDIFF(second, e, l) BETWEEN 0 AND b.seconds AND DATEDIFF(second, e, l) BETWEEN 0 AND 60
      LEFT JOIN doors d ON d.name = CONCAT('door', l.door)
    expect: [{code: A, hall: H1, name: door1, carrier: rail, goesBy: rail}, {code: B, hall: H2, goesBy: none}]
  - name: reference data between two joins, and a window
    references: {doors: doors.csv}
    query: |
      SELECT d.carrier, COUNT(*) AS n FROM enter e TIMESTAMP BY t
      JOIN leave l TIMESTAMP BY t ON e.code = l.code AND DATEDIFF(second, e, l) BETWEEN 0 AND 60
      JOIN doors d ON d.name = CONCAT('door', l.door)
      JOIN enter other TIMESTAMP BY t ON other.belt = e.belt AND DATEDIFF(second, other, l) BETWEEN 0 AND 60 AND d.carrier = 'rail'
      GROUP BY d.carrier, TumblingWindow(minute, 1)
    expect: [{carrier: rail, n: 3}]
  - name: the twin of each side
    twins: twins.jsonl
    query: |
      SELECT a.deviceId, b.deviceId AS neighbor, a.$twin.tags.site AS site FROM devices a TIMESTAMP BY t JOIN devices b TIMESTAMP BY t
      ON a.$twin.tags.site = b.$twin.tags.site AND a.deviceId < b.deviceId AND ABS(DATEDIFF(second, a, b)) <= 5
    inputs:
      devices: [{deviceId: d1, t: 2026-03-01T08:00:01Z}, {deviceId: d2, t: 2026-03-01T08:00:02Z}, {deviceId: d3, t: 2026-03-01T08:00:03Z}]
    expect: [{deviceId: d1, neighbor: d3, site: north}]
  - name: a function of both records
    functions: {trip: "function main(entered, left) { return entered.belt + ' to ' + left.door; }"}
    query: |
      SELECT udf.trip(e, l) AS trip FROM enter e TIMESTAMP BY t JOIN leave l TIMESTAMP BY t
      ON e.code = l.code AND DATEDIFF(second, e, l) BETWEEN 0 AND 5 AND udf.trip(e, l) LIKE 'north%'
    expect: [{trip: north to 1}]
