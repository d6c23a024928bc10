# Device b moves south at second 30, c is deleted at second 40, and d has no twin.
twins: twins.jsonl
partitions: 3
arrival_by: t
inputs:
  - {deviceId: a, temperature: 21, t: 2026-03-01T08:00:10Z}
  - {deviceId: b, temperature: 25, t: 2026-03-01T08:00:11Z}
  - {deviceId: b, temperature: 31, t: 2026-03-01T08:00:29Z}
  - {deviceId: b, temperature: 5, t: 2026-03-01T08:00:30Z}
  - {deviceId: c, temperature: 11, t: 2026-03-01T08:00:31Z}
  - {deviceId: c, temperature: 50, t: 2026-03-01T08:00:41Z}
  - {deviceId: d, temperature: 60, t: 2026-03-01T08:00:42Z}
cases:
  - name: by site, above each device's limit
    query: |
      SELECT $twin.tags.site AS site, AVG(temperature) AS mean INTO sites FROM devices
      WHERE temperature > $twin.properties.desired.limit
      GROUP BY $twin.tags.site, TumblingWindow(minute, 1)
    expect: [{site: north, mean: 26}, {site: south, mean: 8}]
  - name: a threshold for each device
    query: |
      SELECT s.deviceId, s.temperature, s.$twin.properties.desired.limit INTO alarms FROM devices s TIMESTAMP BY t
      WHERE s.temperature > s.$twin.properties.desired.limit + 1
    expect: [{deviceId: b, temperature: 5, limit: 0}]
  - name: senders without a twin
    query: SELECT deviceId, temperature FROM devices WHERE $twin IS NULL
    expect: [{deviceId: c, temperature: 50}, {deviceId: d, temperature: 60}]
  - name: records, arrays and versions
    query: |
      SELECT $twin.tags.*, r.ArrayValue AS room, $twin.properties.desired.$version AS version
      FROM devices CROSS APPLY GetArrayElements($twin.tags.rooms) r
    ignore: [rooms]
    expect: [{site: north, room: hall, version: 7}, {site: north, room: lab, version: 7}]
  - name: the twin chooses the time
    query: |
      SELECT deviceId, System.Timestamp() AS at FROM devices
      TIMESTAMP BY CASE $twin.properties.reported.clock WHEN 'epoch' THEN DATEADD(second, -2, t) ELSE t END
      WHERE deviceId = 'a'
    expect: [{deviceId: a, at: 2026-03-01T08:00:08Z}]
  - name: a window over a window
    query: |
      WITH sites AS (
        SELECT $twin.tags.site, COUNT(*) AS n FROM devices GROUP BY $twin.tags.site, TumblingWindow(second, 30)
      )
      SELECT site, MAX(n) AS most FROM sites GROUP BY site, TumblingWindow(minute, 1)
    expect: [{site: north, most: 3}, {site: south, most: 1}, {site: null, most: 2}]
  - name: devices of one site meet in a join
    query: |
      SELECT x.deviceId AS first, y.deviceId AS second, y.$twin.tags.site AS site FROM devices x
      JOIN devices y ON x.$twin.tags.site = y.$twin.tags.site AND DATEDIFF(second, x, y) BETWEEN 1 AND 2
    expect: [{first: a, second: b, site: north}, {first: b, second: c, site: south}]
  - name: the previous reading of a site
    query: |
      SELECT deviceId, LAG(temperature) OVER (PARTITION BY $twin.tags.site LIMIT DURATION(minute, 1)) AS before
      FROM devices WHERE $twin.tags.site = 'south'
    expect: [{deviceId: b, before: null}, {deviceId: c, before: 5}]
  - name: sessions of a site
    query: |
      SELECT $twin.tags.site, COUNT(*) AS n FROM devices WHERE $twin.tags.site IS NOT NULL
      GROUP BY $twin.tags.site, SessionWindow(second, 5, 600)
    expect: [{site: north, n: 2}, {site: north, n: 1}, {site: south, n: 2}]
