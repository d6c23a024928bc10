range: 7d
panels:
  - title: Energy per shift
    kind: timeseries
    unit: kWh
    sql: SELECT shiftEnd AS time, line, kWh FROM shifts
  - title: Production runs
    kind: table
    sql: SELECT TOP 20 deviceId, ended, minutes, kWh FROM runs ORDER BY ended DESC
  - title: Alarms
    kind: alarms
