# Semantics 12.1 and 15-O.
cases:
  - name: 15-O
    ordered: true
    query: |
      SELECT a.n AS a, b.n AS b, System.Timestamp() AS at
      FROM a TIMESTAMP BY DATEADD(minute, m, '2000-01-01T00:00:00Z')
      LEFT JOIN b TIMESTAMP BY DATEADD(minute, m, '2000-01-01T00:00:00Z')
      ON a.k = b.k AND DATEDIFF(minute, a, b) BETWEEN 0 AND 15
    inputs:
      a: [{n: a1, k: x, m: 0}, {n: a2, k: x, m: 10}, {n: a3, k: y, m: 20}]
      b: [{n: b1, k: x, m: 15}, {n: b3, k: y, m: 19}, {n: b2, k: x, m: 25}]
    expect:
      - {a: a1, b: b1, at: 2000-01-01T00:15:00Z}
      - {a: a2, b: b1, at: 2000-01-01T00:15:00Z}
      - {a: a2, b: b2, at: 2000-01-01T00:25:00Z}
      - {a: a3, b: null, at: 2000-01-01T00:35:00Z}
  - name: the bound is elapsed time, not boundaries
    query: |
      SELECT a.k, DATEDIFF(minute, a, b) AS elapsed, DATEDIFF(minute, a.t, b.t) AS boundaries
      FROM a TIMESTAMP BY t JOIN b TIMESTAMP BY t ON a.k = b.k AND DATEDIFF(minute, a, b) BETWEEN 0 AND 15
      WHERE DATEDIFF(minute, a, b) > 0
    inputs:
      a: [{k: 1, t: 2000-01-01T00:00:01Z}, {k: 2, t: 2000-01-01T00:00:59Z}]
      b: [{k: 2, t: 2000-01-01T00:01:00Z}, {k: 1, t: 2000-01-01T00:15:59Z}]
    expect: [{k: 2, elapsed: 0, boundaries: 1}]
  - name: keys are not cast, and NULL never joins
    query: SELECT a.n, b.n AS m FROM a LEFT JOIN b ON a.k = b.k AND DATEDIFF(second, a, b) BETWEEN -9 AND 9
    inputs:
      a: [{n: 1, k: 1}, {n: 2, k: "2"}, {n: 3}]
      b: [{n: 1, k: 1.0}, {n: 2, k: 2}, {n: 3}]
    expect: [{n: 1, m: 1}, {n: 2, m: null}, {n: 3, m: null}]
  - name: started but not stopped
    partitions: 3
    query: |
      SELECT a.deviceId, a.t AS startedAt INTO stuck FROM tele a TIMESTAMP BY t LEFT JOIN tele b TIMESTAMP BY t
      ON a.deviceId = b.deviceId AND b.state = 'stop' AND DATEDIFF(minute, a, b) BETWEEN 0 AND 15 WHERE a.state = 'start' AND b.deviceId IS NULL
    inputs:
      tele:
        - {deviceId: d1, state: start, t: 2000-01-01T00:00:00Z}
        - {deviceId: d2, state: start, t: 2000-01-01T00:01:00Z}
        - {deviceId: d2, state: run, t: 2000-01-01T00:02:00Z}
        - {deviceId: d1, state: stop, t: 2000-01-01T00:15:00Z}
        - {deviceId: d2, state: stop, t: 2000-01-01T00:16:01Z}
        - {deviceId: d3, state: start, t: 2000-01-01T00:17:00Z}
    expect:
      stuck: [{deviceId: d2, startedAt: 2000-01-01T00:01:00Z}, {deviceId: d3, startedAt: 2000-01-01T00:17:00Z}]
  - name: from command to reply
    partitions: 3
    query: |
      SELECT c.deviceId, DATEDIFF(millisecond, c.t, r.t) AS ms INTO lat FROM cmds c TIMESTAMP BY t JOIN replies r TIMESTAMP BY t
      ON c.id = r.id AND DATEDIFF(second, c, r) BETWEEN 0 AND 30
    inputs:
      cmds: [{deviceId: d1, id: 1, t: 2000-01-01T00:00:00Z}, {deviceId: d2, id: 2, t: 2000-01-01T00:00:01Z}]
      replies: [{id: 1, t: 2000-01-01T00:00:00.25Z}, {id: 2, t: 2000-01-01T00:00:32Z}]
    expect:
      lat: [{deviceId: d1, ms: 250}]
  - name: the example that reports silent devices
    query: ../../../../examples/queries/silent.sql
    partitions: 2
    arrival_by: at
    inputs:
      devices:
        - {deviceId: d1, at: 2000-01-01T00:00:00Z}
        - {deviceId: d2, at: 2000-01-01T00:01:00Z}
        - {deviceId: d1, at: 2000-01-01T00:05:00Z}
        - {deviceId: d2, at: 2000-01-01T00:07:00Z}
    expect:
      silent:
        - {deviceId: d2, lastSeen: 2000-01-01T00:01:00Z, noticed: 2000-01-01T00:06:00Z}
        - {deviceId: d1, lastSeen: 2000-01-01T00:05:00Z, noticed: 2000-01-01T00:10:00Z}
        - {deviceId: d2, lastSeen: 2000-01-01T00:07:00Z, noticed: 2000-01-01T00:12:00Z}
