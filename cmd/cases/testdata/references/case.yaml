# Joins with reference data, and geospatial functions.
partitions: 3
references: {twin: limits.csv, fences: fences.json}
inputs:
  - {deviceId: d1, t: 2026-03-01T08:00:01Z, temp: 80, lat: 52.5, lon: 13.4}
  - {deviceId: d2, t: 2026-03-01T08:00:02Z, temp: 61, lat: 52.5, lon: 13.5}
  - {deviceId: d3, t: 2026-03-01T08:00:03Z, temp: 99, lat: 0, lon: 0}
  - {deviceId: d1, t: 2026-03-01T08:00:14Z, temp: 82, lat: 53, lon: 14}
cases:
  - name: Q19 a threshold for each device
    query: |
      SELECT s.deviceId, s.temp, w.maxTemp INTO alarms FROM tele s TIMESTAMP BY t JOIN twin w ON s.deviceId = w.deviceId WHERE s.temp > w.maxTemp
    expect: [{deviceId: d2, temp: 61, maxTemp: 60}, {deviceId: d1, temp: 82, maxTemp: 80.5}]
  - name: Q24 a device leaves its fence
    query: |
      SELECT s.deviceId, f.zone INTO left FROM gps s TIMESTAMP BY t JOIN fences f ON s.deviceId = f.deviceId WHERE ST_WITHIN(CreatePoint(s.lat, s.lon), f.shape) = 0
    expect: [{deviceId: d2, zone: harbor}]
  - name: groups by a column of the reference, with a default
    query: |
      SELECT ISNULL(site, 'unknown') AS site, COUNT(*) AS n FROM tele PARTITION BY PartitionId TIMESTAMP BY t LEFT JOIN twin ON tele.deviceId = twin.deviceId
      GROUP BY site, TumblingWindow(minute, 1) HAVING n > 0
    expect: [{site: north, n: 2}, {site: south, n: 1}, {site: unknown, n: 1}]
  - name: the rows of a window
    query: |
      WITH means AS (SELECT deviceId, AVG(temp) AS mean FROM tele TIMESTAMP BY t GROUP BY deviceId, TumblingWindow(minute, 1))
      SELECT * FROM means m JOIN twin w ON m.deviceId = w.deviceId AND mean > maxTemp
    expect: [{deviceId: d1, mean: 81, site: north, maxTemp: 80.5}, {deviceId: d2, mean: 61, site: south, maxTemp: 60}]
  - name: the devices in each fence
    query: |
      SELECT f.zone, COUNT(DISTINCT s.deviceId) AS n FROM gps s TIMESTAMP BY t JOIN fences f ON ST_WITHIN(CreatePoint(s.lat, s.lon), f.shape) = 1
      GROUP BY f.zone, TumblingWindow(minute, 1)
    expect: [{zone: yard, n: 2}]
  - name: before and after a join of streams
    query: |
      SELECT w.site, f.zone, b.temp - a.temp AS rise FROM tele a TIMESTAMP BY t JOIN twin w ON w.deviceId = a.deviceId
      JOIN tele b TIMESTAMP BY t ON a.deviceId = b.deviceId AND DATEDIFF(second, a, b) BETWEEN 1 AND 20
      JOIN fences f ON f.deviceId = b.deviceId
    expect: [{site: north, zone: yard, rise: 2}]
  - name: an analytic function sees the stream before the join
    query: |
      SELECT site, temp, LAG(temp) OVER (LIMIT DURATION(minute, 1)) AS before FROM tele s TIMESTAMP BY t JOIN twin w ON s.deviceId = w.deviceId AND site = 'north'
    expect: [{site: north, temp: 80, before: null}, {site: north, temp: 82, before: 99}]
  - name: a sliding window over a join
    query: |
      SELECT w.site, COUNT(*) AS n FROM tele s TIMESTAMP BY t JOIN twin w ON s.deviceId = w.deviceId GROUP BY w.site, SlidingWindow(second, 30) HAVING COUNT(*) > 1
    expect: [{site: north, n: 2}]
  - name: rules with a parameter each, over devices
    references:
      rules: [{metric: temp, above: 90, name: hot}, {metric: lat, above: 52.9, name: far}]
    inputs: {devices: [{deviceId: d1, temp: 95, lat: 53}, {deviceId: d2, temp: 20, lat: 1}]}
    query: |
      SELECT deviceId, r.name FROM devices d CROSS APPLY GetRecordProperties(d) p JOIN rules r ON p.PropertyName = r.metric WHERE p.PropertyValue > r.above
    expect: [{deviceId: d1, name: hot}, {deviceId: d1, name: far}]
  - name: keys are not cast
    references: {codes: [{code: 80, as: number}, {code: "61", as: text}, {code: 99.0, as: float}]}
    query: SELECT c.[as] FROM tele s JOIN codes c ON s.temp = c.code
    expect: [{as: number}, {as: float}]
