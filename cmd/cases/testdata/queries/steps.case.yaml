# Steps, arrays, long hops and corrections over the telemetry of a few devices.
partitions: 2
inputs: {tele: telemetry.jsonl}
cases:
  - name: the last 10 minutes every 15 seconds
    inputs:
      tele: [{deviceId: d1, t: 2000-01-01T00:00:10Z, power: 4}, {deviceId: d1, t: 2000-01-01T00:09:50Z, power: 6}]
    query: |
      WITH rolling AS (SELECT deviceId, AVG(power) AS p FROM tele TIMESTAMP BY t GROUP BY deviceId, HoppingWindow(second, 600, 15))
      SELECT p, COUNT(*) AS windows FROM rolling GROUP BY p, TumblingWindow(hour, 1)
    expect: [{p: 4, windows: 39}, {p: 5, windows: 1}, {p: 6, windows: 39}]
  - name: a hop that does not divide the size
    # A Monday begins with the end of a window, because 7 minutes divide a week.
    inputs:
      tele: [{site: a, t: 2000-01-03T00:01:00Z, power: 1}, {site: a, t: 2000-01-03T00:05:00Z, power: 2}, {site: a, t: 2000-01-03T00:08:00Z, power: 4}]
    query: SELECT site, SUM(power) AS p INTO odd FROM tele TIMESTAMP BY t GROUP BY site, Hopping(Duration(minute,10), Hop(minute,7))
    expect:
      odd: [{site: a, p: 3}, {site: a, p: 6}]
  - name: a snapshot of the rows of each minute
    inputs:
      tele:
        - {site: a, deviceId: d1, t: 2000-01-01T00:00:10Z}
        - {site: a, deviceId: d2, t: 2000-01-01T00:00:20Z}
        - {site: a, deviceId: d1, t: 2000-01-01T00:00:30Z}
        - {site: b, deviceId: d3, t: 2000-01-01T00:00:40Z}
        - {site: a, deviceId: d1, t: 2000-01-01T00:01:10Z}
    query: |
      WITH m AS (SELECT site, deviceId, COUNT(*) AS n FROM tele TIMESTAMP BY t GROUP BY site, deviceId, TumblingWindow(minute,1))
      SELECT site, COUNT(*) AS devices, SUM(n) AS readings INTO perSite FROM m GROUP BY site, System.Timestamp()
    expect:
      perSite: [{site: a, devices: 2, readings: 3}, {site: b, devices: 1, readings: 1}, {site: a, devices: 1, readings: 1}]
  - name: the hottest records of each site
    inputs:
      tele: [{site: a, t: 2000-01-01T00:00:10Z, temp: 10}, {site: a, t: 2000-01-01T00:00:20Z, temp: 30}]
    query: |
      SELECT site, PERCENTILE_CONT(0.95) OVER (ORDER BY temp) AS p95, CollectTop(3) OVER (ORDER BY temp DESC) AS worst
      INTO site95 FROM tele TIMESTAMP BY t GROUP BY site, TumblingWindow(minute,5)
    expect:
      site95:
        - site: a
          p95: 29
          worst: [{rank: 1, value: {site: a, t: 2000-01-01T00:00:20Z, temp: 30}}, {rank: 2, value: {site: a, t: 2000-01-01T00:00:10Z, temp: 10}}]
  - name: one row for each channel
    inputs:
      tele: [{deviceId: d1, t: 2000-01-01T00:00:10Z, channels: [{value: 7}, {value: 9}]}, {deviceId: d2, t: 2000-01-01T00:00:11Z, channels: []}]
    query: SELECT e.deviceId, c.ArrayIndex AS ch, c.ArrayValue.value AS v INTO chans FROM tele e TIMESTAMP BY t CROSS APPLY GetArrayElements(e.channels) AS c
    expect:
      chans: [{deviceId: d1, ch: 0, v: 7}, {deviceId: d1, ch: 1, v: 9}]
  - name: two outputs from one cleaned step
    inputs:
      tele: [{deviceId: d1, t: 2000-01-01T00:00:10Z, temp: "20"}, {deviceId: d1, t: 2000-01-01T00:00:11Z, temp: warm}, {deviceId: d1, t: 2000-01-01T00:00:12Z, temp: 23}]
    query: |
      WITH typed AS (SELECT *, TRY_CAST(temp AS float) AS tf FROM tele TIMESTAMP BY t)
      SELECT deviceId, AVG(tf) AS a INTO good FROM typed WHERE tf IS NOT NULL GROUP BY deviceId, Tumbling(minute,1)
      SELECT * INTO bad FROM typed WHERE tf IS NULL
    expect:
      good: [{deviceId: d1, a: 21.5}]
      bad: [{deviceId: d1, t: 2000-01-01T00:00:11Z, temp: warm, tf: null}]
  - name: late corrections for billing
    partitions: 1
    on_late: accept
    on_out_of_order: accept
    arrival_by: arrived
    inputs:
      tele:
        - {site: a, t: 2000-01-01T00:30:00Z, arrived: 2000-01-01T00:30:00Z, power: 1}
        - {site: b, t: 2000-01-01T02:00:00Z, arrived: 2000-01-01T02:00:00Z, power: 8}
        - {site: a, t: 2000-01-01T00:40:00Z, arrived: 2000-01-01T03:00:00Z, power: 2}
    query: SELECT site, SUM(power) AS kwh INTO bill FROM tele TIMESTAMP BY t GROUP BY site, Tumbling(hour,1) GRACE Duration(hour,6)
    expect:
      bill: [{site: a, kwh: 1}, {site: a, kwh: 3}, {site: b, kwh: 8}]
