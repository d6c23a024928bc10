title: Fleet
description: Temperature and humidity at the demo's five sites.
audience: everyone
range: 5m
variables:
  - name: site
    label: Site
    devices: SELECT tags.site FROM devices GROUP BY tags.site
  - name: device
    label: Device
    required: true
    devices: SELECT deviceId FROM devices WHERE IS_DEFINED(properties.desired.fan)
panels:
  - title: Devices online
    kind: number
    devices: |
      SELECT COUNT() AS online FROM devices
      WHERE connectionState = 'Connected' AND tags.site = @site
  - title: Messages in the last minute
    kind: number
    range: 1m
    sql: |
      SELECT COUNT(*) AS messages FROM devices WHERE site = @site
  - title: Average temperature
    kind: number
    range: 10s
    sql: |
      SELECT AVG(temperature) AS temperature FROM devices WHERE site = @site
    unit: °C
    decimals: 1
    thresholds:
      - {value: 0, color: green}
      - {value: 26, color: orange, label: warm}
      - {value: 30, color: red, label: hot}
  - title: Highest humidity
    kind: number
    range: 10s
    sql: |
      SELECT MAX(humidity) AS humidity FROM devices WHERE site = @site
    unit: '%'
    decimals: 0
    thresholds:
      - {value: 0, color: green}
      - {value: 85, color: red, label: damp}
  - title: Temperature by site
    kind: timeseries
    width: 8
    sql: |
      SELECT System.Timestamp() AS time, site, AVG(temperature) AS temperature
      FROM devices
      WHERE site = @site
      GROUP BY site, TumblingWindow(second, @bucket)
    unit: °C
    decimals: 1
  - title: Alarms
    kind: alarms
    width: 4
    devices: |
      SELECT deviceId FROM devices WHERE tags.site = @site
  - title: Map
    kind: map
    height: 4
    devices: |
      SELECT deviceId, tags.position, latest.temperature FROM devices WHERE tags.site = @site
    picture: italy
    bounds: [36, 6, 47.5, 19]
  - title: Temperature of the device
    kind: gauge
    devices: |
      SELECT latest.temperature FROM devices WHERE deviceId = @device
    unit: °C
    decimals: 1
    min: 0
    max: 40
    thresholds:
      - {value: 0, color: green}
      - {value: 26, color: orange, label: warm}
      - {value: 30, color: red, label: hot}
  - title: Fan of the device
    kind: control
    device: '@device'
    field: fan
  - title: Humidity by site
    kind: bar
    range: 1m
    sql: |
      SELECT site, AVG(humidity) AS humidity
      FROM devices
      WHERE site = @site
      GROUP BY site
      ORDER BY humidity DESC
    unit: '%'
    decimals: 0
  - title: Device's hourly mean
    kind: number
    height: 2
    sql: |
      SELECT TOP 1 temperature FROM hourly WHERE deviceId = @device ORDER BY hour DESC
    unit: °C
    decimals: 1
  - title: Warmest devices
    kind: table
    width: 9
    devices: |
      SELECT TOP 5 deviceId, tags.site, latest.temperature, latest.humidity
      FROM devices
      WHERE tags.site = @site
      ORDER BY latest.temperature DESC
    decimals: 1
