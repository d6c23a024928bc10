# Sliding windows, sessions, lists of windows and local days over the telemetry of a few devices.
inputs: {tele: telemetry.jsonl}
cases:
  - name: a burst alarm
    query: SELECT deviceId, COUNT(*) AS n INTO burst FROM tele TIMESTAMP BY t GROUP BY deviceId, SlidingWindow(second, 60) HAVING COUNT(*) > 2
    expect:
      burst: [{deviceId: d1, n: 3}]
  - name: work sessions
    query: |
      SELECT deviceId, MIN(t) AS began, System.Timestamp() AS ended, COUNT(*) AS n INTO sess FROM tele TIMESTAMP BY t
      GROUP BY deviceId, SessionWindow(minute, 5, 60) OVER (PARTITION BY deviceId)
    expect:
      sess:
        - {deviceId: d2, began: 2000-01-01T00:00:50Z, ended: 2000-01-01T00:05:50Z, n: 1}
        - {deviceId: d1, began: 2000-01-01T00:00:10Z, ended: 2000-01-01T00:06:05Z, n: 3}
        - {deviceId: d2, began: 2000-01-01T01:00:00Z, ended: 2000-01-01T01:05:00Z, n: 1}
  - name: the groups of a session end together
    query: |
      SELECT deviceId, fw, COUNT(*) AS n, System.Timestamp() AS ended FROM tele TIMESTAMP BY t WHERE site = 'a'
      GROUP BY fw, deviceId, Session(Timeout(second, 30), MaxDuration(hour, 1)) OVER (PARTITION BY deviceId)
    expect:
      - {deviceId: d1, fw: 1, n: 2, ended: 2000-01-01T00:01:35Z}
      - {deviceId: d1, fw: 2, n: 1, ended: 2000-01-01T00:01:35Z}
  - name: sessions by a key that is not grouped by
    query: SELECT SUM(power) AS p FROM tele TIMESTAMP BY t GROUP BY SessionWindow(minute, 5, 60) OVER (PARTITION BY UPPER(site))
    expect: [{p: 1}, {p: 12}, {p: 8}]
  - name: several windows in one pass
    query: |
      SELECT System.Window().Id AS w, deviceId, AVG(power) AS v INTO multi FROM tele TIMESTAMP BY t WHERE deviceId = 'd1'
      GROUP BY deviceId, Windows(Window('1m',Tumbling(minute,1)), Window('2m',Hopping(minute,2,1)), Window('visit',Session(minute,5,60)))
    expect:
      multi:
        - {w: 1m, deviceId: d1, v: 5}
        - {w: 1m, deviceId: d1, v: 2}
        - {w: 2m, deviceId: d1, v: 5}
        - {w: 2m, deviceId: d1, v: 4}
        - {w: 2m, deviceId: d1, v: 2}
        - {w: visit, deviceId: d1, v: 4}
  - name: windows without ids, also equal ones
    query: SELECT System.Window().Id, COUNT(*) AS n FROM tele TIMESTAMP BY t GROUP BY Windows(Tumbling(hour, 1), Tumbling(hour, 1), Tumbling(day, 1))
    expect: [{Id: null, n: 5}, {Id: null, n: 5}, {Id: null, n: 5}]
  - name: a list of windows as a step
    query: |
      WITH w AS (SELECT System.Window().Id, COUNT(*) AS n FROM tele TIMESTAMP BY t GROUP BY Windows(Window('m', Tumbling(minute, 1)), Window('s', Sliding(second, 20))))
      SELECT Id, MAX(n) AS most INTO peaks FROM w GROUP BY Id, Tumbling(day, 1)
      SELECT w.* INTO busy FROM w WHERE Id = 'm' AND n > 1
    expect:
      peaks: [{Id: m, most: 3}, {Id: s, most: 2}]
      busy: [{Id: m, n: 3}]
  - name: sessions of the rows of a window
    query: |
      WITH m AS (SELECT deviceId, MAX(temp) AS top FROM tele TIMESTAMP BY t GROUP BY deviceId, Tumbling(minute, 1))
      SELECT COUNT(*) AS minutes, TopOne() OVER (ORDER BY top DESC) AS hottest FROM m GROUP BY SessionWindow(minute, 1, 30)
    expect: [{minutes: 3, hottest: {deviceId: d1, top: 90}}, {minutes: 1, hottest: {deviceId: d2, top: 30}}]
  - name: lists keep the order of arrival for equal times
    inputs:
      tele: [{t: 2000-01-01T00:00:01Z, v: 3}, {t: 2000-01-01T00:00:01Z, v: 1}, {t: 2000-01-01T00:00:01Z, v: 2}]
    query: |
      SELECT COLLECT(v) AS vs, FIRST(v) AS head, LASTVALUE(v) AS tail FROM tele TIMESTAMP BY t
      GROUP BY Windows(Sliding(second, 1), Session(second, 1, 10))
    expect: [{vs: [3, 1, 2], head: 3, tail: 2}, {vs: [3, 1, 2], head: 3, tail: 2}]
  - name: days of 23 and 25 hours
    inputs:
      tele:
        - {t: 2026-03-28T23:00:00Z}
        - {t: 2026-03-28T23:00:01Z}
        - {t: 2026-03-29T22:00:00Z}
        - {t: 2026-10-24T22:00:01Z}
        - {t: 2026-10-25T22:59:59Z}
    query: |
      SELECT COUNT(*) AS n, DATEDIFF(hour, System.WindowStart(), System.WindowEnd()) AS hours, System.Timestamp() AS ends
      FROM tele TIMESTAMP BY t GROUP BY TumblingWindow(day, 1, 'Europe/Rome')
    expect:
      - {n: 1, hours: 24, ends: 2026-03-28T23:00:00Z}
      - {n: 2, hours: 23, ends: 2026-03-29T22:00:00Z}
      - {n: 2, hours: 25, ends: 2026-10-25T23:00:00Z}
  - name: local days add up to months and quarters
    inputs:
      tele: [{t: 2026-02-28T23:00:00Z}, {t: 2026-02-28T23:00:01Z}, {t: 2026-03-31T22:00:00Z}]
    query: |
      WITH d AS (SELECT COUNT(*) AS n FROM tele TIMESTAMP BY t GROUP BY Tumbling(day, 1, 'Europe/Rome'))
      SELECT SUM(n) AS n, System.WindowStart() AS starts FROM d
      GROUP BY Windows(Tumbling(month, 1, 'Europe/Rome'), Tumbling(month, 3, 'Europe/Rome'))
    expect: [{n: 1, starts: 2026-01-31T23:00:00Z}, {n: 2, starts: 2026-02-28T23:00:00Z}, {n: 3, starts: 2025-12-31T23:00:00Z}]
  - name: a day that starts with the morning shift
    inputs:
      tele: [{t: 2026-03-29T03:59:00Z}, {t: 2026-03-29T04:01:00Z}]
    query: |
      SELECT System.WindowStart() AS starts FROM tele TIMESTAMP BY t
      GROUP BY TumblingWindow(Duration(day, 1), Offset(hour, 6)) AT TIME ZONE 'W. Europe Standard Time'
    expect: [{starts: 2026-03-28T05:00:00Z}, {starts: 2026-03-29T04:00:00Z}]
