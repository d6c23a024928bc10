# Queries over the telemetry of a few devices, by construct.
inputs: {tele: telemetry.jsonl}
cases:
  - name: pass-through with rename
    query: SELECT deviceId, temp AS celsius, System.Timestamp() AS at INTO archive FROM tele TIMESTAMP BY t
    expect:
      archive:
        - {deviceId: d1, celsius: 20, at: 2000-01-01T00:00:10Z}
        - {deviceId: d1, celsius: 90, at: 2000-01-01T00:00:40Z}
        - {deviceId: d2, celsius: 81, at: 2000-01-01T00:00:50Z}
        - {deviceId: d1, celsius: 10, at: 2000-01-01T00:01:05Z}
        - {deviceId: d2, celsius: 30, at: 2000-01-01T01:00:00Z}
  - name: conversion of a unit, filter
    query: SELECT deviceId, fahrenheit = temp * 1.8 + 32 INTO hot FROM tele TIMESTAMP BY t WHERE temp > 80
    expect:
      hot: [{deviceId: d1, fahrenheit: 194}, {deviceId: d2, fahrenheit: 177.8}]
  - name: statistics of each minute and device
    query: |
      SELECT deviceId, System.Timestamp() AS endAt, COUNT(*) AS n, AVG(temp) AS avgT, MIN(temp) AS lo, MAX(temp) AS hi, STDEV(temp) AS sd
      INTO stats FROM tele TIMESTAMP BY t GROUP BY deviceId, TumblingWindow(minute, 1)
    expect:
      stats:
        - {deviceId: d1, endAt: 2000-01-01T00:01:00Z, n: 2, avgT: 55, lo: 20, hi: 90, sd: 49.49747468305833}
        - {deviceId: d2, endAt: 2000-01-01T00:01:00Z, n: 1, avgT: 81, lo: 81, hi: 81, sd: null}
        - {deviceId: d1, endAt: 2000-01-01T00:02:00Z, n: 1, avgT: 10, lo: 10, hi: 10, sd: null}
        - {deviceId: d2, endAt: 2000-01-01T01:00:00Z, n: 1, avgT: 30, lo: 30, hi: 30, sd: null}
  - name: the last minute every 30 seconds
    query: |
      SELECT deviceId, System.Timestamp() AS endAt, AVG(power) AS p INTO rolling FROM tele TIMESTAMP BY t
      WHERE deviceId = 'd1' GROUP BY deviceId, HoppingWindow(second, 60, 30)
    expect:
      rolling:
        - {deviceId: d1, endAt: 2000-01-01T00:00:30Z, p: 4}
        - {deviceId: d1, endAt: 2000-01-01T00:01:00Z, p: 5}
        - {deviceId: d1, endAt: 2000-01-01T00:01:30Z, p: 4}
        - {deviceId: d1, endAt: 2000-01-01T00:02:00Z, p: 2}
  - name: an hour that includes its start
    query: |
      SELECT site, System.Timestamp() AS endAt, COUNT(*) AS n INTO hourly FROM tele TIMESTAMP BY t
      GROUP BY site, TumblingWindow(Duration(hour, 1), Offset(millisecond, -1))
    expect:
      hourly:
        - {site: a, endAt: 2000-01-01T00:59:59.999Z, n: 3}
        - {site: b, endAt: 2000-01-01T00:59:59.999Z, n: 1}
        - {site: b, endAt: 2000-01-01T01:59:59.999Z, n: 1}
  - name: a clock for each device
    query: SELECT deviceId, MAX(temp) AS hi INTO peaks FROM tele TIMESTAMP BY t OVER deviceId GROUP BY deviceId, TumblingWindow(minute, 5)
    expect:
      peaks: [{deviceId: d1, hi: 90}, {deviceId: d2, hi: 81}, {deviceId: d2, hi: 30}]
  - name: two layouts of firmware
    query: |
      SELECT deviceId, COUNT(*) AS n INTO both
      FROM tele TIMESTAMP BY CASE fw WHEN 1 THEN DATEADD(millisecond, ms, '1970-01-01T00:00:00Z') ELSE t END
      GROUP BY deviceId, Tumbling(hour, 1)
    expect:
      both: [{deviceId: d1, n: 3}, {deviceId: d2, n: 2}]
  - name: percentiles and the hottest readings of each site
    query: |
      SELECT site, PERCENTILE_CONT(0.95) OVER (ORDER BY temp) AS p95, CollectTop(2, temp) OVER (ORDER BY temp DESC) AS worst
      INTO site95 FROM tele TIMESTAMP BY t GROUP BY site, TumblingWindow(minute, 5)
    expect:
      site95:
        - {site: a, p95: 83, worst: [{rank: 1, value: 90}, {rank: 2, value: 20}]}
        - {site: b, p95: 81, worst: [{rank: 1, value: 81}]}
        - {site: b, p95: 30, worst: [{rank: 1, value: 30}]}
  - name: how many devices were active in each site
    query: SELECT site, COUNT(DISTINCT deviceId) AS d, APPROX_COUNT_DISTINCT(deviceId) AS ad INTO act FROM tele TIMESTAMP BY t GROUP BY site, Tumbling(hour, 1)
    expect:
      act: [{site: a, d: 1, ad: 1}, {site: b, d: 1, ad: 1}]
