# All managers share this dashboard, and each manager sees only the sensors of one site.
title: Cold rooms
audience: everyone
range: 1d
panels:
  - {title: Alarms, kind: alarms}
  - title: Now
    kind: table
    devices: SELECT deviceId, latest.temperature FROM devices WHERE tags.kind = 'probe'
  - title: Temperature
    kind: timeseries
    by: measured
    unit: °C
    sql: |
      SELECT time_bucket(@bucket, $time) AS time, deviceId, MAX(temperature) AS warmest
      FROM devices WHERE temperature IS NOT NULL GROUP BY 1, 2
  - title: Doors
    kind: states
    by: measured
    sql: SELECT $time, deviceId, open FROM devices WHERE open IS NOT NULL
