# A dashboard for devices that send {"temperature": 21.5}. Create or update it with:
#   gemello dashboard apply examples/dashboards/climate.yaml
name: climate
title: Climate
range: 1h
variables:
  - name: device
    label: Device
    devices: SELECT deviceId FROM devices
panels:
  - title: Temperature
    kind: timeseries
    width: 9
    sql: |
      SELECT System.Timestamp() AS time,
        AVG(temperature) AS average, MAX(temperature) AS highest
      FROM devices
      WHERE deviceId = @device
      GROUP BY TumblingWindow(second, @bucket)
    unit: °C
  - title: Highest in 5 minutes
    kind: number
    height: 2
    range: 5m
    sql: |
      SELECT MAX(temperature) AS highest FROM devices WHERE deviceId = @device
    unit: °C
    decimals: 1
    thresholds:
      - {value: 25, color: orange}
      - {value: 30, color: red, label: too hot}
  - title: Busiest devices
    kind: bar
    sql: |
      SELECT TOP 10 deviceId, COUNT(*) AS messages
      FROM devices
      GROUP BY deviceId
      ORDER BY messages DESC
  - title: Alarms
    kind: alarms
    device: '@device'
