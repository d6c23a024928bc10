# Analytic functions over the telemetry of a few devices.
inputs: {tele: telemetry.jsonl}
cases:
  - name: rate of change
    query: SELECT deviceId, temp - LAG(temp) OVER (PARTITION BY deviceId LIMIT DURATION(minute,5)) AS delta INTO rate FROM tele TIMESTAMP BY t
    expect:
      rate: [{deviceId: d1, delta: null}, {deviceId: d1, delta: 70}, {deviceId: d2, delta: null}, {deviceId: d1, delta: -80}, {deviceId: d2, delta: null}]
  - name: only the edge of a threshold crossing
    inputs:
      tele:
        - {deviceId: d1, t: 2000-01-01T00:00:01Z, temp: 95}
        - {deviceId: d1, t: 2000-01-01T00:00:02Z, temp: 96}
        - {deviceId: d1, t: 2000-01-01T00:00:03Z, temp: 90}
        - {deviceId: d1, t: 2000-01-01T00:00:04Z, temp: 91}
        - {deviceId: d1, t: 2000-01-01T01:00:04Z, temp: 92}
    query: |
      SELECT deviceId, temp INTO crossed FROM tele TIMESTAMP BY t
      WHERE temp > 90 AND LAG(temp,1,0) OVER (PARTITION BY deviceId LIMIT DURATION(hour,1)) <= 90
    expect:
      crossed: [{deviceId: d1, temp: 95}, {deviceId: d1, temp: 91}, {deviceId: d1, temp: 92}]
  - name: the last known good value
    inputs:
      tele:
        - {deviceId: d1, t: 2000-01-01T00:00:01Z, temp: 20}
        - {deviceId: d2, t: 2000-01-01T00:00:02Z}
        - {deviceId: d1, t: 2000-01-01T00:00:03Z, temp: null}
    query: SELECT deviceId, LAST(temp) OVER (PARTITION BY deviceId LIMIT DURATION(hour,1) WHEN temp IS NOT NULL) AS t0 INTO lkg FROM tele TIMESTAMP BY t
    expect:
      lkg: [{deviceId: d1, t0: 20}, {deviceId: d2, t0: null}, {deviceId: d1, t0: 20}]
  - name: the first report of each 10 minutes
    query: SELECT deviceId, temp INTO firsts FROM tele TIMESTAMP BY t WHERE ISFIRST(minute,10) OVER (PARTITION BY deviceId) = 1
    expect:
      firsts: [{deviceId: d1, temp: 20}, {deviceId: d2, temp: 81}, {deviceId: d2, temp: 30}]
  - name: duplicates removed, in intervals that include their end
    inputs:
      tele:
        - {deviceId: d1, seq: 1, t: 2000-01-01T00:00:01Z}
        - {deviceId: d1, seq: 2, t: 2000-01-01T00:00:02Z}
        - {deviceId: d1, seq: 1, t: 2000-01-01T00:05:00Z}
        - {deviceId: d1, seq: 1, t: 2000-01-01T00:05:01Z}
    query: SELECT * INTO clean FROM tele TIMESTAMP BY t WHERE ISFIRST(minute,5) OVER (PARTITION BY deviceId, seq) = 1
    expect:
      clean:
        - {deviceId: d1, seq: 1, t: 2000-01-01T00:00:01Z}
        - {deviceId: d1, seq: 2, t: 2000-01-01T00:00:02Z}
        - {deviceId: d1, seq: 1, t: 2000-01-01T00:05:01Z}
  - name: a rolling maximum on every row
    query: SELECT deviceId, temp, MAX(temp) OVER (PARTITION BY deviceId LIMIT DURATION(minute,30)) AS peak INTO onrow FROM tele TIMESTAMP BY t
    expect:
      onrow:
        - {deviceId: d1, temp: 20, peak: 20}
        - {deviceId: d1, temp: 90, peak: 90}
        - {deviceId: d2, temp: 81, peak: 81}
        - {deviceId: d1, temp: 10, peak: 90}
        - {deviceId: d2, temp: 30, peak: 30}
  - name: spikes in a smoothed series
    inputs:
      tele:
        - {deviceId: d1, t: 2000-01-01T00:00:01Z, vib: 1}
        - {deviceId: d1, t: 2000-01-01T00:00:02Z, vib: 2}
        - {deviceId: d1, t: 2000-01-01T00:00:03Z, vib: 1}
        - {deviceId: d1, t: 2000-01-01T00:00:04Z, vib: 2}
        - {deviceId: d1, t: 2000-01-01T00:00:05Z, vib: 1}
        - {deviceId: d1, t: 2000-01-01T00:00:06Z, vib: 2}
        - {deviceId: d1, t: 2000-01-01T00:00:07Z, vib: 1}
        - {deviceId: d1, t: 2000-01-01T00:00:08Z, vib: 2}
        - {deviceId: d1, t: 2000-01-01T00:00:09Z, vib: 1}
        - {deviceId: d1, t: 2000-01-01T00:00:10Z, vib: 2}
        - {deviceId: d1, t: 2000-01-01T00:00:11Z, vib: 1}
        - {deviceId: d1, t: 2000-01-01T00:00:12Z, vib: 30}
        - {deviceId: d1, t: 2000-01-01T00:00:13Z, vib: -50}
    query: |
      WITH s AS (SELECT deviceId, AVG(vib) AS v FROM tele TIMESTAMP BY t GROUP BY deviceId, Tumbling(second,1)),
      scored AS (SELECT deviceId, v, AnomalyDetection_SpikeAndDip(v, 95, 120, 'spikes') OVER (PARTITION BY deviceId LIMIT DURATION(second,120)) AS r FROM s)
      SELECT v, CAST(GetRecordPropertyValue(r, 'IsAnomaly') AS bigint) AS spike INTO spikes FROM scored WHERE r.Score IS NOT NULL
    expect:
      spikes: [{v: 1, spike: 0}, {v: 30, spike: 1}, {v: -50, spike: 0}]
  - name: a call as a group key
    query: |
      SELECT CASE WHEN temp > lag(Temp) OVER (PARTITION BY deviceid LIMIT DURATION(minute, 5)) THEN 'up' ELSE 'other' END AS trend, COUNT(*) AS n
      FROM tele TIMESTAMP BY t
      GROUP BY CASE WHEN temp > LAG(temp) OVER (PARTITION BY deviceId LIMIT DURATION(minute, 5)) THEN 'up' ELSE 'other' END, Tumbling(hour, 1)
    expect: [{trend: other, n: 4}, {trend: up, n: 1}]
  - name: whole records and counts, with different partitions
    inputs:
      tele: [{deviceId: d1, site: a, v: 1}, {deviceId: d2, site: a, v: 2}, {deviceId: d1, site: a, v: 3}]
    query: |
      SELECT *, LAG(*, 2) OVER (LIMIT DURATION(hour, 1)) AS older, LAG(e) OVER (PARTITION BY site LIMIT DURATION(hour, 1)) AS newer,
             COUNT(e) OVER (PARTITION BY site LIMIT DURATION(hour, 1)) AS n, TopOne() OVER (ORDER BY v LIMIT DURATION(hour, 1)) AS least,
             Collect(v) OVER (PARTITION BY deviceId LIMIT DURATION(hour, 1)) AS own
      FROM tele e WHERE v = 3
    expect:
      - {deviceId: d1, site: a, v: 3, older: {deviceId: d1, site: a, v: 1}, newer: {deviceId: d2, site: a, v: 2}, n: 3, least: {deviceId: d1, site: a, v: 1}, own: [1, 3]}
  - name: whole records of a step that has analytic functions and selects *
    inputs:
      tele: [{v: 1}, {v: 2}, {v: 3}]
    query: |
      WITH s AS (SELECT *, LAG(v) OVER (LIMIT DURATION(hour, 1)) AS p FROM tele)
      SELECT *, LAG(*) OVER (LIMIT DURATION(hour, 1)) AS earlier INTO rows FROM s WHERE v = 3
      SELECT TopOne() OVER (ORDER BY v DESC) AS newest INTO tops FROM s GROUP BY Tumbling(hour, 1)
    expect:
      rows: [{v: 3, p: 2, earlier: {v: 2, p: 1}}]
      tops: [{newest: {v: 3, p: 2}}]
  - name: an argument is computed only for the rows that meet WHEN
    inputs:
      tele: [{type: temp, value: "20.5"}, {type: state, value: idle}]
    query: SELECT LAST(CAST(value AS float)) OVER (LIMIT DURATION(hour, 1) WHEN type = 'temp') AS temp FROM tele
    expect: [{temp: 20.5}, {temp: 20.5}]
  - name: a value that is not a number gives a row and a dead letter
    inputs:
      tele: [{v: 1}, {v: warm}, {v: "2"}]
    query: SELECT SUM(v) OVER (LIMIT DURATION(hour, 1)) AS total FROM tele
    refused: 1
    expect: [{total: 1}, {total: 1}, {total: 3}]
  - name: the elements of an array
    inputs:
      tele: [{channels: [1, 10]}, {channels: [3, 15]}]
    query: |
      SELECT c.ArrayIndex AS channel, c.ArrayValue - LAG(c.ArrayValue, 1, 0) OVER (PARTITION BY c.ArrayIndex LIMIT DURATION(hour, 1)) AS rise,
             LAG(c.ArrayValue) OVER (LIMIT DURATION(hour, 1)) AS previous
      FROM tele e CROSS APPLY GetArrayElements(e.channels) AS c
    expect: [{channel: 0, rise: 1, previous: null}, {channel: 1, rise: 10, previous: 1}, {channel: 0, rise: 2, previous: 10}, {channel: 1, rise: 5, previous: 3}]
  - name: a side of a join keeps the rows that find no partner
    query: |
      SELECT a.temp, LAG(a.temp) OVER (LIMIT DURATION(hour, 1)) AS previous, LAG(b.power) OVER (PARTITION BY b.deviceId LIMIT DURATION(hour, 1)) AS power
      FROM tele a TIMESTAMP BY t JOIN tele b TIMESTAMP BY t ON a.deviceId = b.deviceId AND DATEDIFF(second, a, b) BETWEEN 1 AND 25
    expect: [{temp: 90, previous: 20, power: 6}]
  - name: a clock for each device
    late: 1m
    inputs:
      tele:
        - {deviceId: d1, t: 2000-01-01T00:00:20Z, temp: 1}
        - {deviceId: d2, t: 2000-01-01T00:00:01Z, temp: 2}
        - {deviceId: d2, t: 2000-01-01T00:00:02Z, temp: 3}
    query: SELECT System.Timestamp() AS at, LAG(temp) OVER (PARTITION BY deviceId LIMIT DURATION(hour, 1)) AS p FROM tele TIMESTAMP BY t OVER deviceId
    expect: [{at: 2000-01-01T00:00:01Z, p: null}, {at: 2000-01-01T00:00:02Z, p: 2}, {at: 2000-01-01T00:00:20Z, p: null}]
  - name: before a join with reference data, unless the call uses its columns
    references: {limits: site-limits.csv}
    query: |
      SELECT temp, LAG(temp) OVER (LIMIT DURATION(hour, 1)) AS previous, LAG(temp - l.most) OVER (LIMIT DURATION(hour, 1)) AS excess
      FROM tele e TIMESTAMP BY t JOIN limits l ON e.site = l.site
    expect: [{temp: 20, previous: null, excess: null}, {temp: 90, previous: 20, excess: -30}, {temp: 10, previous: 81, excess: 40}]
